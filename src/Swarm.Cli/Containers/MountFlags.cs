using Swarm.Engine.Containers.Wire;
using Swarm.Linux;

namespace Swarm.Cli.Containers;

/// <summary>Reads --volume, --tmpfs and --mount.</summary>
internal static class MountFlags
{
    /// <summary>Fields of --mount that need no value.</summary>
    private static readonly string[] Switches = ["readonly", "ro", "volume-nocopy", "bind-nonrecursive", "bind-create-src"];

    /// <summary>Types of mounts that have fields of their own, which start with the type's name.</summary>
    private static readonly string[] Kinds = ["volume", "image", "bind", "tmpfs"];

    /// <summary>Splits --volume values into binds with a source, and paths of anonymous volumes. Equal ones count once.</summary>
    /// <exception cref="CommandException">A value is malformed.</exception>
    public static (List<string> Binds, List<string> Anonymous) Volumes(IEnumerable<string> volumes)
    {
        var (binds, anonymous) = (new List<string>(), new List<string>());
        foreach (var volume in volumes.Distinct())
        {
            switch (volume.Split(':'))
            {
                case [""]:
                    throw new CommandException("invalid empty volume spec");
                case [_]:
                    anonymous.Add(volume);
                    break;
                case var parts when parts.Contains(""):
                    throw new CommandException($"invalid spec: {volume}: empty section between colons");
                case { Length: > 3 }:
                    throw new CommandException($"invalid spec: {volume}: too many colons");
                case [var source, ..]:
                    binds.Add(Absolute(source) + volume[source.Length..]);
                    break;
            }
        }

        return (binds, anonymous);
    }

    /// <summary>Returns the options of each PATH[:OPTIONS]. The last of a path counts.</summary>
    public static Dictionary<string, string> Tmpfs(IEnumerable<string> mounts) =>
        mounts
            .Select(mount => mount.Split(':', 2))
            .GroupBy(parts => parts[0])
            .ToDictionary(path => path.Key, path => path.Last().ElementAtOrDefault(1) ?? "");

    /// <summary>Reads type=bind,source=/a,target=/b,readonly.</summary>
    /// <exception cref="FormatException">A field is unknown or has a wrong value.</exception>
    public static MountRequest Parse(string text)
    {
        var (bind, volume, tmpfs) = (new BindOptions(), new VolumeOptions(), new TmpfsOptions());
        var (driver, labels, options) = (new VolumeDriverConfig(), new Dictionary<string, string>(), new Dictionary<string, string>());
        var mount = new MountRequest { Type = "volume" };
        var fields = Csv.Pairs(text);
        foreach (var (key, given) in fields)
        {
            Checks.Require(given is not null || Switches.Contains(key), $"invalid field '{key}' must be a key=value pair");
            var value = given ?? "";
            bool On() => given is null || Values.Boolean(value);
            switch (key)
            {
                case "type":
                    mount = mount with { Type = value.ToLowerInvariant() };
                    break;
                case "source" or "src":
                    mount = mount with { Source = Absolute(value) };
                    break;
                case "target" or "dst" or "destination":
                    mount = mount with { Target = value };
                    break;
                case "readonly" or "ro":
                    mount = mount with { ReadOnly = On() };
                    break;
                case "consistency":
                    mount = mount with { Consistency = value.ToLowerInvariant() };
                    break;
                case "bind-propagation":
                    bind = bind with { Propagation = value.ToLowerInvariant() };
                    break;
                case "bind-nonrecursive":
                    bind = bind with { NonRecursive = On() };
                    break;
                case "bind-create-src":
                    bind = bind with { CreateMountpoint = On() };
                    break;
                case "bind-recursive":
                    bind = value switch
                    {
                        "enabled" => bind,
                        "disabled" => bind with { NonRecursive = true },
                        "writable" => bind with { ReadOnlyNonRecursive = true },
                        "readonly" => bind with { ReadOnlyForceRecursive = true },
                        _ => throw new FormatException(
                            $"invalid value for {key}: {value} (must be \"enabled\", \"disabled\", \"writable\", or \"readonly\")"
                        ),
                    };
                    break;
                case "volume-subpath":
                    volume = volume with { Subpath = value };
                    break;
                case "volume-nocopy":
                    volume = volume with { NoCopy = On() };
                    break;
                case "volume-label":
                    Add(labels, value);
                    break;
                case "volume-driver":
                    driver = driver with { Name = value };
                    break;
                case "volume-opt":
                    Add(options, value);
                    break;
                case "image-subpath":
                    mount = mount with { ImageOptions = new ImageOptions { Subpath = value } };
                    break;
                case "tmpfs-size":
                    tmpfs = tmpfs with { SizeBytes = Values.Size(value) };
                    break;
                case "tmpfs-mode":
                    tmpfs = tmpfs with { Mode = Values.Mode(value, $"invalid value for {key}: {value}") };
                    break;
                default:
                    throw new FormatException($"unexpected key '{key}' in '{key}={value}'");
            }
        }

        if (options.Count > 0)
        {
            driver = driver with { Options = options };
        }

        Checks.Require(mount.Type.Length > 0, "type is required");
        Checks.Require(mount.Target is { Length: > 0 }, "target is required");
        foreach (var kind in Kinds.Where(kind => kind != mount.Type))
        {
            var isMixed = fields.Exists(field => field.Name.StartsWith(kind + "-", StringComparison.Ordinal));
            Checks.Require(!isMixed, $"cannot mix '{kind}-*' options with mount type '{mount.Type}'");
        }

        Checks.Require(
            mount.ReadOnly || !(bind.ReadOnlyNonRecursive || bind.ReadOnlyForceRecursive),
            "option 'bind-recursive' with 'writable' or 'readonly' requires 'readonly' to be specified in conjunction"
        );
        return mount with
        {
            BindOptions = bind == new BindOptions() ? null : bind,
            TmpfsOptions = tmpfs == new TmpfsOptions() ? null : tmpfs,
            VolumeOptions =
                volume == new VolumeOptions() && labels.Count == 0 && driver == new VolumeDriverConfig()
                    ? null
                    : volume with
                    {
                        Labels = labels.Count > 0 ? labels : null,
                        DriverConfig = driver == new VolumeDriverConfig() ? null : driver,
                    },
        };
    }

    private static void Add(Dictionary<string, string> map, string pair)
    {
        foreach (var (key, value) in Values.Map([pair]))
        {
            map[key] = value;
        }
    }

    /// <summary>The engine cannot resolve paths relative to this process.</summary>
    private static string Absolute(string source) =>
        source.StartsWith('.') ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(source, WorkingFolder())) : source;

    /// <summary>Keeps the links by which the shell came here, such as one to the current release.</summary>
    private static string WorkingFolder() =>
        Environment.GetEnvironmentVariable("PWD") is ['/', ..] named
        && Directory.Exists(named)
        && FileIdentity.Of(named) == FileIdentity.Of(".")
            ? named
            : Directory.GetCurrentDirectory();
}
