using Swarm.Engine.Configuration;
using Swarm.Engine.Records;
using Swarm.Engine.Volumes;

namespace Swarm.Engine.Containers;

/// <summary>Finds the containers that can change a volume or a path of the machine. The name of a path starts with a slash.</summary>
public sealed class DataWriters(EngineOptions options, VolumeStore volumes, ContainerIndex index)
{
    private readonly BindSources _sources = new(options.BindFolders, options.DockerPaths);

    internal HostPath PathOf(string name) =>
        new(name, _sources.PathOf(BindFolder.Normal(name)), [options.DataRoot, options.VolumesPath, options.ExecRoot]);

    /// <summary>Returns them whether they run or not.</summary>
    internal List<Container> Of(string name)
    {
        var isWriter = Test(name);
        return [.. index.All.Where(container => isWriter(container.Record))];
    }

    /// <summary>Returns a test for containers that asks no disk, so that a file server which hangs cannot block it.</summary>
    internal Func<ContainerRecord, bool> Test(string name)
    {
        if (!HostPath.IsPath(name))
        {
            return record => record.Mounts.Any(mount => mount.Kind == MountKind.Volume && mount.Name == name);
        }

        var path = PathOf(name);
        return record => BoundBy(record).Any(path.Overlaps);
    }

    /// <summary>Returns the paths of the machine to which a container can write.</summary>
    internal IEnumerable<string> BoundBy(ContainerRecord record) =>
        record.Mounts.Where(mount => !mount.ReadOnly).Select(BoundBy).OfType<string>();

    private string? BoundBy(MountPoint mount) =>
        mount.Kind switch
        {
            MountKind.Bind => BindFolder.Normal(mount.Source),
            MountKind.Volume
                when volumes.Find(mount.Name) is { } volume && new Model.VolumeDevice(volume.Options).BoundPath is ['/', ..] device =>
                _sources.PathOf(BindFolder.Normal(device)),
            _ => null,
        };
}
