using Swarm.Api.Wire;
using Swarm.Cli.Containers;

namespace Swarm.Cli.Services;

internal static class ServiceMounts
{
    /// <summary>Reads --mount, whose fields are those of containers.</summary>
    /// <exception cref="FormatException">A field is unknown or has a wrong value.</exception>
    public static Mount Parse(string text)
    {
        var mount = MountFlags.Parse(text);
        Checks.Require(mount.ImageOptions is null, "services cannot mount images");
        var (bind, volume, tmpfs) = (mount.BindOptions, mount.VolumeOptions, mount.TmpfsOptions);
        return new Mount
        {
            Type = mount.Type,
            Source = mount.Source,
            Target = mount.Target,
            ReadOnly = mount.ReadOnly ? true : null,
            Consistency = mount.Consistency,
            BindOptions = bind is null
                ? null
                : new BindOptions
                {
                    Propagation = bind.Propagation,
                    NonRecursive = bind.NonRecursive ? true : null,
                    CreateMountpoint = bind.CreateMountpoint ? true : null,
                    ReadOnlyNonRecursive = bind.ReadOnlyNonRecursive ? true : null,
                    ReadOnlyForceRecursive = bind.ReadOnlyForceRecursive ? true : null,
                },
            VolumeOptions = volume is null
                ? null
                : new VolumeOptions
                {
                    NoCopy = volume.NoCopy ? true : null,
                    Labels = volume.Labels?.ToDictionary(label => label.Key, label => (string?)label.Value),
                    Subpath = volume.Subpath,
                    DriverConfig = volume.DriverConfig is null
                        ? null
                        : new Driver
                        {
                            Name = volume.DriverConfig.Name,
                            Options = volume.DriverConfig.Options?.ToDictionary(option => option.Key, option => (string?)option.Value),
                        },
                },
            TmpfsOptions = tmpfs is null
                ? null
                : new TmpfsOptions { SizeBytes = tmpfs.SizeBytes > 0 ? tmpfs.SizeBytes : null, Mode = tmpfs.Mode > 0 ? tmpfs.Mode : null },
        };
    }
}
