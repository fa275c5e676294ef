using Swarm.Images;
using Swarm.Model;
using static Swarm.Api.Wire.WireValues;

namespace Swarm.Api.Services;

/// <summary>Converts a mount of a service between the API and the store.</summary>
internal static class MountMapping
{
    internal static Mount Read(Wire.Mount mount) =>
        new()
        {
            Type = mount.Type switch
            {
                null or "" or "bind" => MountType.Bind,
                "volume" => MountType.Volume,
                "tmpfs" => MountType.Tmpfs,
                "npipe" => MountType.NamedPipe,
                "cluster" => MountType.Cluster,
                "image" => MountType.Image,
                var other => throw EngineException.BadRequest($"invalid MountType: \"{other}\""),
            },
            Source = mount.Source ?? "",
            Target = mount.Target ?? "",
            ReadOnly = mount.ReadOnly ?? false,
            Consistency = mount.Consistency ?? "",
            Propagation = mount.BindOptions?.Propagation switch
            {
                null or "" => "",
                "private" or "rprivate" or "shared" or "rshared" or "slave" or "rslave" => mount.BindOptions.Propagation,
                var other => throw EngineException.BadRequest($"invalid MountPropagation: \"{other}\""),
            },
            NonRecursive = mount.BindOptions?.NonRecursive ?? false,
            CreateMountpoint = mount.BindOptions?.CreateMountpoint ?? false,
            ReadOnlyNonRecursive = mount.BindOptions?.ReadOnlyNonRecursive ?? false,
            ReadOnlyForceRecursive = mount.BindOptions?.ReadOnlyForceRecursive ?? false,
            VolumeNoCopy = mount.VolumeOptions?.NoCopy ?? false,
            VolumeSubpath = mount.VolumeOptions?.Subpath ?? "",
            VolumeLabels = Map(mount.VolumeOptions?.Labels),
            VolumeDriver = TaskSpecReader.Driver(mount.VolumeOptions?.DriverConfig),
            TmpfsSizeBytes = mount.TmpfsOptions?.SizeBytes ?? 0,
            TmpfsMode = mount.TmpfsOptions?.Mode ?? 0,
            TmpfsOptions = List(mount.TmpfsOptions?.Options, List),
        };

    internal static Wire.Mount Write(Mount mount) =>
        new()
        {
            Type = mount.Type switch
            {
                MountType.Volume => "volume",
                MountType.Tmpfs => "tmpfs",
                MountType.NamedPipe => "npipe",
                MountType.Cluster => "cluster",
                MountType.Image => "image",
                _ => "bind",
            },
            Source = NullIfEmpty(mount.Source),
            Target = mount.Target,
            ReadOnly = NullIfDefault(mount.ReadOnly),
            Consistency = NullIfEmpty(mount.Consistency),
            BindOptions =
                mount.Propagation.Length > 0
                || mount.NonRecursive
                || mount.CreateMountpoint
                || mount.ReadOnlyNonRecursive
                || mount.ReadOnlyForceRecursive
                    ? new Wire.BindOptions
                    {
                        Propagation = NullIfEmpty(mount.Propagation),
                        NonRecursive = NullIfDefault(mount.NonRecursive),
                        CreateMountpoint = NullIfDefault(mount.CreateMountpoint),
                        ReadOnlyNonRecursive = NullIfDefault(mount.ReadOnlyNonRecursive),
                        ReadOnlyForceRecursive = NullIfDefault(mount.ReadOnlyForceRecursive),
                    }
                    : null,
            VolumeOptions =
                mount.VolumeNoCopy || mount.VolumeSubpath.Length > 0 || !mount.VolumeLabels.IsEmpty || mount.VolumeDriver is not null
                    ? new Wire.VolumeOptions
                    {
                        NoCopy = NullIfDefault(mount.VolumeNoCopy),
                        Subpath = NullIfEmpty(mount.VolumeSubpath),
                        Labels = NullIfEmpty(mount.VolumeLabels),
                        DriverConfig = TaskSpecWriter.Driver(mount.VolumeDriver),
                    }
                    : null,
            TmpfsOptions =
                mount.TmpfsSizeBytes != 0 || mount.TmpfsMode != 0 || !mount.TmpfsOptions.IsEmpty
                    ? new Wire.TmpfsOptions
                    {
                        SizeBytes = NullIfDefault(mount.TmpfsSizeBytes),
                        Mode = NullIfDefault(mount.TmpfsMode),
                        Options = mount.TmpfsOptions.IsEmpty
                            ? null
                            : [.. mount.TmpfsOptions.Select(IReadOnlyList<string> (option) => option)],
                    }
                    : null,
        };
}
