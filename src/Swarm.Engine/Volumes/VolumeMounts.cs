using System.Collections.Immutable;
using Swarm.Images;
using Swarm.Images.Layers;
using Swarm.Linux;

namespace Swarm.Engine.Volumes;

/// <summary>
/// Mounts volumes with driver options while they are in use: the first user mounts a volume, the last one unmounts it.
/// After a crash, the next daemon detects mounted volumes and unmounts unused ones. Thread-safe.
/// </summary>
public sealed class VolumeMounts(VolumeStore volumes)
{
    private readonly Lock _lock = new();
    private ImmutableDictionary<string, ImmutableHashSet<string>> _users = ImmutableDictionary<string, ImmutableHashSet<string>>.Empty;

    /// <summary>Finds the path that a volume binds, as for a bind mount.</summary>
    internal Func<string, string> PathOf { get; init; } = path => path;

    /// <param name="user">Id for <see cref="Release"/>: a container, or a copy of its files. Acquiring twice is harmless.</param>
    /// <exception cref="EngineException">
    /// 400, 500: the kernel failed to mount a volume because of its options or for another reason.
    /// </exception>
    public void Acquire(string user, IEnumerable<string> names)
    {
        lock (_lock)
        {
            foreach (var volume in names.Select(volumes.Find).OfType<VolumeRecord>())
            {
                volumes.CountUse(volume.Name);
                if (volume.Options.Count > 0)
                {
                    Mount(volume);
                    _users = _users.SetItem(volume.Name, _users.GetValueOrDefault(volume.Name, []).Add(user));
                }
            }
        }
    }

    /// <exception cref="EngineException">409: a volume of the container was set aside.</exception>
    internal void Require(IEnumerable<string> names)
    {
        if (names.FirstOrDefault(name => volumes.Find(name) is null) is { } missing)
        {
            throw EngineException.Conflict($"volume {missing} is not on this node any more: `swarm volume ls --cluster` shows where it is");
        }
    }

    /// <summary>Releases all volumes of a user. Idempotent.</summary>
    public void Release(string user)
    {
        lock (_lock)
        {
            foreach (var (name, users) in _users.Where(pair => pair.Value.Contains(user)))
            {
                var left = users.Remove(user);
                _users = left.IsEmpty ? _users.Remove(name) : _users.SetItem(name, left);
            }

            ReleaseUnused();
        }
    }

    /// <summary>Unmounts volumes without users.</summary>
    public void ReleaseUnused()
    {
        lock (_lock)
        {
            foreach (var volume in volumes.All.Where(v => v.Options.Count > 0 && !_users.ContainsKey(v.Name)))
            {
                OverlayMount.Unmount(volumes.DataPath(volume.Name));
            }
        }
    }

    private void Mount(VolumeRecord volume)
    {
        var target = volumes.DataPath(volume.Name);
        if (OverlayMount.IsMountPoint(target))
        {
            return;
        }

        var (type, device, options) = (
            volume.Options[LocalVolumeOptions.Type],
            volume.Options[LocalVolumeOptions.Device],
            volume.Options.GetValueOrDefault(LocalVolumeOptions.Options, "")
        );
        try
        {
            MountNamespace.MountWith(
                type,
                new Model.VolumeDevice(volume.Options).BoundPath is { } path ? PathOf(path) : device,
                target,
                FileServers.Resolve(type, device, options.Split(',', StringSplitOptions.RemoveEmptyEntries))
            );
        }
        catch (IOException e)
        {
            var status = e.HResult is LinuxError.NoEntry or LinuxError.NoDevice or LinuxError.Invalid ? 400 : 500;
            throw new EngineException(
                status,
                $"error while mounting volume '{target}': failed to mount local volume: mount {MountSecrets.Mask(device)}:{target}, data: "
                    + $"{MountSecrets.Mask(options)}: {e.Message}",
                e
            );
        }
    }
}
