using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Linux;
using Swarm.Model;
using ContainerStatus = Swarm.Model.ContainerStatus;

namespace Swarm.Daemon.Projects;

/// <summary>Says what is behind a mount on this node. It never touches a file server, which may hang.</summary>
internal sealed class MountStorage(ContainerEngine engine, DockerPaths docker)
{
    private const string Label = "swarm.task.storage";

    /// <summary>The kernel's limit for the links in one path.</summary>
    private const int MaxLinks = 40;

    /// <summary>A volume keeps the options with which it was created. Those that do not choose its files make no difference.</summary>
    internal static bool IsSameDevice(IReadOnlyDictionary<string, string> asked, IReadOnlyDictionary<string, string> present) =>
        asked.GetValueOrDefault("device") == present.GetValueOrDefault("device");

    /// <summary>Follows the links in a normalized path, and returns where writes to it end up.</summary>
    internal static MountPlace PlaceOf(string path, IReadOnlyList<MountInfo> table)
    {
        var (current, links, rest) = ("/", 0, new Stack<string>(Enumerable.Reverse(path.Split('/'))));
        while (rest.TryPop(out var name))
        {
            var next = BindFolder.Normal(Path.Join(current, name));
            var isOnServer = FileSystems.PlaceOf(MountOf(next).Type) == MountPlace.Server;
            if (isOnServer || links == MaxLinks || new FileInfo(next).LinkTarget is not { } target)
            {
                current = next;
                continue;
            }

            (current, links) = (Path.IsPathRooted(target) ? "/" : current, links + 1);
            Array.ForEach([.. Enumerable.Reverse(target.Split('/'))], rest.Push);
        }

        var place = MountOf(current).IsReadOnly ? MountPlace.Nowhere : FileSystems.PlaceOf(MountOf(current).Type);
        return place == MountPlace.Device && DeviceNode.SpecialKindOf(current) is not null ? MountPlace.Nowhere : place;

        // Of several mounts at one place, the last covers the others. A changed root may have no line at all.
        MountInfo MountOf(string place) =>
            table.Where(mount => MountPaths.Contains(mount.Target, place)).OrderBy(mount => mount.Target.Length).LastOrDefault()
            ?? new("/", "/", "", IsReadOnly: false, IsShared: false);
    }

    /// <summary>Notes in a request what is behind its mounts now. After a reboot, a file server may be missing.</summary>
    internal ContainerCreateRequest Labelled(ContainerCreateRequest request) =>
        StorageList.Format(request.HostConfig!.Mounts!.Select(Of)) is [_, ..] list
            ? request with
            {
                Labels = new(request.Labels!) { [Label] = list },
            }
            : request;

    /// <summary>Returns a status with the storage of a container that has started. Its first mounts are those of the spec.</summary>
    internal ContainerStatus Describe(Container container)
    {
        var mounts = container.Record.HostConfig.Mounts ?? [];

        // An older daemon has noted nothing.
        var list = container.Record.Config.Labels?.GetValueOrDefault(Label)
            ?? StorageList.Format(container.State.IsRunning ? mounts.Select(Of) : []);
        var local = mounts.Zip(list).Where(pair => pair.First.Type == "bind" && pair.Second - '0' == (int)Storage.Path);
        return container.State.StartedAt is null
            ? new()
            : new() { Storage = list, LocalBinds = string.Join('\n', local.Select(pair => pair.First.Target)) };
    }

    /// <summary>Returns whether replicas on different nodes can use a path or a volume without getting different data.</summary>
    internal bool HasNoCopyOf(string source)
    {
        var found = Of(new MountRequest { Type = source.StartsWith('/') ? "bind" : "volume", Source = source });
        return found == Storage.None || found.IsOnServer();
    }

    internal Storage Of(MountRequest mount) =>
        mount switch
        {
            { ReadOnly: true } => Storage.None,
            { Type: "bind", Source: { } path } => OfPath(path),
            { Type: "volume" } => OfVolume(mount),
            _ => Storage.None,
        };

    private Storage OfVolume(MountRequest mount)
    {
        var (asked, volume) = (mount.VolumeOptions?.DriverConfig?.Options ?? [], engine.Volumes.Find(mount.Source ?? ""));
        var device = new VolumeDevice(volume?.Options ?? asked);
        if (device.IsReadOnly || (volume is not null && VolumeLabel.IsDisposable(volume.Labels)))
        {
            return Storage.None;
        }

        var isAsAsked = IsSameDevice(asked, device.Options);
        var isAnonymous = mount.Source is null or "" || mount.VolumeOptions?.Labels?.ContainsKey(ProjectLabels.Anonymous) == true;
        return device.Place switch
        {
            MountPlace.Volume when isAnonymous => Storage.None,
            MountPlace.Volume => isAsAsked ? Storage.Plain : Storage.Volume,
            MountPlace.Path => OfPath(device.BoundPath!) switch
            {
                Storage.Path when !isAsAsked => Storage.Volume,
                Storage.ServerPath when !isAsAsked => Storage.ServerVolume,
                var same => same,
            },
            MountPlace.Device => Storage.Volume,
            MountPlace.Server => Storage.ServerVolume,
            _ => Storage.None,
        };
    }

    private Storage OfPath(string source)
    {
        if (!Path.IsPathRooted(source) || source.Contains('\0', StringComparison.Ordinal))
        {
            return Storage.None;
        }

        // A task that gets the whole machine or engine manages it, and has no data of its own there.
        var path = BindFolder.Normal(source);
        if (path == "/" || docker.IsEngineState(path) || engine.BindSources.IsReadOnly(path))
        {
            return Storage.None;
        }

        return (engine.BindSources.IsShared(path) ? MountPlace.Server : PlaceOf(engine.BindSources.PathOf(path), MountInfo.Read())) switch
        {
            MountPlace.Nowhere => Storage.None,
            MountPlace.Server => Storage.ServerPath,
            _ => Storage.Path,
        };
    }
}
