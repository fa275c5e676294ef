using Swarm.Model;

namespace Swarm.Manager.Features.Volumes;

/// <summary>Volumes and slots that must be on one node, because slots share a volume or have several.</summary>
/// <param name="Users">A prototype of each slot's task.</param>
internal sealed record VolumeGroup(IReadOnlyList<ServiceVolume> Volumes, IReadOnlyList<SwarmTask> Users)
{
    internal bool IsMoving => Volumes.Any(volume => volume.IsSwitching());

    /// <summary>The nodes that have data of the group.</summary>
    internal IEnumerable<string> NodeIds => Volumes.Select(volume => volume.NodeId).Where(id => id.Length > 0).Distinct();

    internal static VolumeGroup Of(VolumeMap map, params IEnumerable<ServiceVolume> members) => Of(map, members, map.Ties);

    /// <param name="ties">Returns whether a volume and one of its users belong together.</param>
    internal static VolumeGroup Of(VolumeMap map, IEnumerable<ServiceVolume> members, Func<ServiceVolume, SwarmTask, bool> ties)
    {
        List<ServiceVolume> volumes = [.. members];
        List<SwarmTask> users = [];
        HashSet<(string, ulong)> slots = [];
        var ids = volumes.Select(volume => volume.Id).ToHashSet();
        for (var i = 0; i < volumes.Count; i++)
        {
            var member = volumes[i];
            foreach (var user in map.UsersOf(member).Where(user => ties(member, user) && slots.Add((user.ServiceId, user.Slot))))
            {
                users.Add(user);
                volumes.AddRange(map.ClaimedBy(user).Where(volume => ties(volume, user) && ids.Add(volume.Id)));
            }
        }

        return new VolumeGroup(volumes, users);
    }

    internal static IEnumerable<VolumeGroup> All(VolumeMap map)
    {
        HashSet<string> seen = [];
        foreach (var volume in map.View.Volumes.Where(volume => !volume.IsUnbound && !seen.Contains(volume.Id)))
        {
            var group = Of(map, volume);
            if (!group.Volumes.Any(member => seen.Contains(member.Id)))
            {
                seen.UnionWith(group.Volumes.Select(member => member.Id));
                yield return group;
            }
        }
    }
}
