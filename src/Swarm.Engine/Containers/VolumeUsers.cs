using System.Collections.Concurrent;
using System.Globalization;
using Swarm.Engine.Records;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Events;

namespace Swarm.Engine.Containers;

/// <summary>Tracks which containers use which volumes, and removes only unused volumes.</summary>
public sealed class VolumeUsers
{
    private readonly VolumeStore _volumes;
    private readonly ContainerIndex _index;
    private readonly EventBus _events;

    /// <summary>Containers that are being created, by id. Their volumes are already in use.</summary>
    private readonly ConcurrentDictionary<string, ContainerRecord> _creating = new();

    internal VolumeUsers(VolumeStore volumes, ContainerIndex index, EventBus events) =>
        (_volumes, _index, _events) = (volumes, index, events);

    /// <summary>Returns the containers that use a volume, running or not.</summary>
    public IEnumerable<Container> Of(string volume) => _index.All.Where(c => Uses(c.Record, volume));

    /// <exception cref="EngineException">404: no such volume; 409: it is in use.</exception>
    public void Remove(string name, bool force)
    {
        if (_volumes.Find(name) is null)
        {
            if (!force)
            {
                throw EngineException.NotFound($"get {name}: no such volume");
            }

            return;
        }

        if (!force && _volumes.Ledger.Current.IsMember && IdsOf(name).Count == 0 && ServiceOf(name) is { } service)
        {
            throw EngineException.Conflict(
                $"remove {name}: the volume has data of service {service}: remove the service first, or use --force"
            );
        }

        if (!force && IdsOf(name).Count == 0 && MayBeNeeded(name))
        {
            throw EngineException.Conflict(
                $"remove {name}: a task has used the volume, and no leader can say whether it is still needed: use --force"
            );
        }

        Remove(name, isFormerUser: _ => false);
    }

    /// <summary>Removes a volume without asking whether a service needs it.</summary>
    /// <exception cref="EngineException">409: it is in use.</exception>
    public void Remove(string name, Func<Container, bool> isFormerUser)
    {
        List<string> users = [];
        if (!_volumes.TryRemove(name, IsUnused))
        {
            var by = users.Count > 0 ? $"- [{string.Join(", ", users)}]" : "by an export or import";
            throw EngineException.Conflict($"remove {name}: volume is in use {by}");
        }

        bool IsUnused()
        {
            users = [.. IdsOf(name).Except(Of(name).Where(isFormerUser).Select(container => container.Id))];
            return users.Count == 0;
        }
    }

    /// <summary>Describes a volume with its size and the number of its users.</summary>
    public VolumeView Measure(VolumeRecord volume) =>
        _volumes.View(volume) with
        {
            UsageData = new VolumeUsage(
                volume.Options.Count > 0 ? -1 : TreeSize.Of(_volumes.DataPath(volume.Name)),
                Of(volume.Name).Count()
            ),
        };

    /// <summary>Removes the selected volumes that no container or service uses. Returns their names and the bytes freed.</summary>
    public (IReadOnlyList<string> Removed, long Freed) Prune(Func<VolumeRecord, bool> isSelected)
    {
        List<string> removed = [];
        long freed = 0;
        foreach (
            var volume in _volumes.All.Where(v => isSelected(v) && !Of(v.Name).Any() && ServiceOf(v.Name) is null && !MayBeNeeded(v.Name))
        )
        {
            var size = Math.Max(0, Measure(volume).UsageData!.Size);
            if (_volumes.TryRemove(volume.Name, () => IdsOf(volume.Name).Count == 0))
            {
                freed += size;
                removed.Add(volume.Name);
            }
        }

        _events.Publish(
            "volume",
            "prune",
            "",
            new Dictionary<string, string> { ["reclaimed"] = freed.ToString(CultureInfo.InvariantCulture) }
        );
        return (removed, freed);
    }

    /// <summary>Protects the volumes of a container from the moment its creation begins.</summary>
    internal void BeginCreation(ContainerRecord record) => _creating[record.Id] = record;

    internal void EndCreation(string id) => _creating.TryRemove(id, out _);

    /// <summary>
    /// Removes a container's anonymous volumes, except those that another container also has (`--volumes-from`), or a service keeps.
    /// </summary>
    internal void RemoveAnonymous(ContainerRecord record)
    {
        foreach (var mount in record.Mounts.Where(m => m is { Kind: MountKind.Volume, Anonymous: true }))
        {
            _volumes.TryRemove(mount.Name, () => !IsKept(mount.Name) && IdsOf(mount.Name).TrueForAll(id => id == record.Id));
        }

        bool IsKept(string name) => _volumes.Find(name) is { Anonymous: false } || ServiceOf(name) is not null;
    }

    /// <summary>Returns the service whose data a volume may have, whether it has a task now or not.</summary>
    private string? ServiceOf(string name) =>
        _volumes.Ledger.Current.Services?.GetValueOrDefault(name) is { } service
        && (_volumes.Ledger.Current.Expected.ContainsKey(name) || VolumeStore.HasFiles(_volumes.DataPath(name)))
            ? service
            : null;

    private bool MayBeNeeded(string name) => _volumes.Ledger.IsInDoubt && _volumes.Ledger.Current.Used?.Contains(name) == true;

    private static bool Uses(ContainerRecord record, string volume) =>
        record.Mounts.Any(m => m.Kind == MountKind.Volume && m.Name == volume);

    /// <summary>Returns the ids of the containers that have a volume, including containers that are being created.</summary>
    private List<string> IdsOf(string volume) =>
        [.. _creating.Values.Where(record => Uses(record, volume)).Select(record => record.Id).Union(Of(volume).Select(c => c.Id))];
}
