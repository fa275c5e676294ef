using Swarm.Api.Wire;
using Swarm.Compose.Loading;
using Swarm.Compose.Tree;
using Swarm.Engine;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Conversion;

/// <summary>Converts the volumes and tmpfs mounts of a service.</summary>
internal static class MountConversion
{
    internal static IReadOnlyList<Mount>? Convert(Section service, ConversionContext context)
    {
        List<Mount> mounts = [];
        foreach (var volume in service.Maps("volumes"))
        {
            context.Attempt(() => mounts.Add(One(volume, context)));
        }

        // Under Compose, the last mount of a target counts.
        mounts = context.Meaning is null ? mounts : [.. mounts.GroupBy(mount => mount.Target, (_, same) => same.Last())];
        foreach (var text in service.Texts("tmpfs") ?? [])
        {
            context.Attempt(() => mounts.Add(Tmpfs(text, service)));
        }

        if (service.Bytes("shm_size") is { } size)
        {
            mounts.Add(
                new Mount
                {
                    Type = "tmpfs",
                    Target = "/dev/shm",
                    TmpfsOptions = new TmpfsOptions { SizeBytes = size },
                }
            );
        }

        return mounts.Count == 0 ? null : mounts;
    }

    internal static IEnumerable<StackMount> DetailsOf(Section service) =>
        from volume in service.Maps("volumes")
        let isRelative = volume.Value("source") is ComposeScalar { WasRelative: true }
        select new StackMount(volume.Text("target") ?? "", isRelative, KindOf(volume), volume.Place);

    /// <summary>Validates a volume, including those that no service uses.</summary>
    internal static void Check(string key, Section section, ConversionContext context)
    {
        Volume(key, section, context);
        ConversionContext.WarnIfExternal(section);
    }

    private static Mount One(Section volume, ConversionContext context)
    {
        var type = volume.Word("type", "bind", "volume", "tmpfs", "npipe", "cluster", "image") ?? throw volume.Error("type is missing");
        if (type is "npipe" or "cluster" or "image")
        {
            throw volume.Error($"unsupported mount type {type}: use volume, bind or tmpfs");
        }

        volume.Reject("image", "mounts of images are not supported: copy the files into the service's image");
        var source = volume.Text("source");
        var mount = new Mount
        {
            Type = type,
            Target = volume.Text("target") ?? throw volume.Error("target is missing"),
            ReadOnly = volume.Flag("read_only"),
            Consistency = volume.Text("consistency"),
            BindOptions = volume.Map("bind") is { } bind ? Bind(bind) : null,
            TmpfsOptions = volume.Map("tmpfs") is { } tmpfs ? TmpfsOptions(tmpfs) : null,
            VolumeOptions = volume.Map("volume") is { } own ? VolumeOptions(own) : null,
        };
        var kind = volume.Word(ShortVolume.KindKey, "files", "data", "node");
        volume.End();
        return type switch
        {
            "volume" when (kind, source) is ("files", null or "") => Disposable(mount),
            not "bind" when kind is not null && (kind, source) is not ("data", [_, ..]) => throw volume.Error(
                $"only a path can be declared as {kind}"
            ),
            "bind" when source is null => throw volume.Error("a bind mount requires a source"),
            "bind" => mount with { Source = source, BindOptions = WithFolder(mount.BindOptions ?? new BindOptions()) },
            "volume" when source is { Length: > 0 } => Named(mount, source, volume, context),
            _ => mount with { Source = source },
        };
    }

    private static SourceKind? KindOf(Section volume) =>
        Enum.TryParse<SourceKind>(volume.Text(ShortVolume.KindKey), ignoreCase: true, out var kind) ? kind : null;

    private static Mount Disposable(Mount mount)
    {
        var options = mount.VolumeOptions ?? new VolumeOptions();
        var labels = options.Labels?.ToDictionary() ?? [];
        labels[Model.VolumeLabel.Name] = Model.VolumeLabel.Disposable;
        return mount with { VolumeOptions = options with { Labels = labels } };
    }

    /// <summary>Creates a missing folder on the host unless the file forbids it, as the compose specification says.</summary>
    private static BindOptions WithFolder(BindOptions options) => options with { CreateMountpoint = options.CreateMountpoint ?? true };

    private static Mount Named(Mount mount, string key, Section from, ConversionContext context)
    {
        var section = context.Copy("volumes", key)
            ?? throw from.Error($"undefined volume '{key}': declare it under volumes, or write ./{key} for a path");
        var (name, options) = Volume(key, section, context);
        return mount with
        {
            Source = name,
            VolumeOptions = options is null
                ? mount.VolumeOptions
                : (mount.VolumeOptions ?? new VolumeOptions()) with
                {
                    Labels = options
                        .Labels!.Concat(mount.VolumeOptions?.Labels ?? new Dictionary<string, string?>())
                        .DistinctBy(pair => pair.Key)
                        .ToDictionary(),
                    DriverConfig = options.DriverConfig,
                },
        };
    }

    /// <summary>Returns the volume's name and its options, which are <c>null</c> for an external volume.</summary>
    private static (string Name, VolumeOptions? Options) Volume(string key, Section section, ConversionContext context)
    {
        var (name, isExternal) = context.NameOf(key, section);
        var (driver, options) = (section.Text("driver"), section.Pairs("driver_opts"));
        var labels = StackLabels.With(context.Stack, NetworkConversion.LabelsOf(section));
        section.End();
        return (
            name,
            isExternal
                ? null
                : new VolumeOptions
                {
                    Labels = labels,
                    DriverConfig = driver is null && options is null ? null : new Driver { Name = driver, Options = options },
                }
        );
    }

    private static BindOptions Bind(Section bind)
    {
        var options = new BindOptions
        {
            Propagation = bind.Text("propagation"),
            CreateMountpoint = bind.Flag("create_host_path"),
            NonRecursive = bind.Word("recursive", "enabled", "disabled", "writable", "readonly") == "disabled" ? true : null,
        };
        bind.Ignore(["selinux"], "containers have no SELinux labels, so the files need none");
        bind.Ignore(
            bind.Text("recursive") is "writable" or "readonly" ? ["recursive"] : [],
            "submounts follow read_only on nodes that support it, and stay writable on others"
        );
        bind.End();
        return options;
    }

    private static TmpfsOptions TmpfsOptions(Section tmpfs)
    {
        var options = new TmpfsOptions { SizeBytes = tmpfs.Bytes("size"), Mode = tmpfs.Mode("mode") };
        tmpfs.End();
        return options;
    }

    private static VolumeOptions VolumeOptions(Section volume)
    {
        var options = new VolumeOptions
        {
            NoCopy = volume.Flag("nocopy"),
            Subpath = volume.Text("subpath"),
            Labels = NetworkConversion.LabelsOf(volume),
        };
        volume.End();
        return options;
    }

    /// <summary>Parses `/target[:size=64m,mode=1777]`.</summary>
    private static Mount Tmpfs(string text, Section service)
    {
        var parts = text.Split(':', 2);
        TmpfsOptions? options = null;
        foreach (var option in parts.Length > 1 ? parts[1].Split(',') : [])
        {
            options = option.Split('=', 2) switch
            {
                ["size", var size] when ByteSize.TryParse(size, out var bytes) => (options ?? new TmpfsOptions()) with
                {
                    SizeBytes = bytes,
                },
                ["mode", var mode] when mode.Length is > 0 and < 9 && mode.All(c => c is >= '0' and <= '7') => (
                    options ?? new TmpfsOptions()
                ) with
                {
                    Mode = System.Convert.ToUInt32(mode, 8),
                },
                ["rw" or "noexec" or "nosuid" or "nodev"] => options, // the defaults
                ["exec" or "suid" or "dev" or "noatime" or "nodiratime" or "relatime"] or ["nr_inodes" or "uid" or "gid", _] => (
                    options ?? new TmpfsOptions()
                ) with
                {
                    Options = [.. options?.Options ?? [], option.Split('=', 2)],
                },
                _ => throw service.Error("tmpfs", $"unsupported option '{option}': use size, mode, uid, gid and exec"),
            };
        }

        return new Mount
        {
            Type = "tmpfs",
            Target = parts[0],
            TmpfsOptions = options,
        };
    }
}
