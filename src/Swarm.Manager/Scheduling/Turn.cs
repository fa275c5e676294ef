using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>The order in which tasks get room. A task is tied if it has only one possible node.</summary>
internal enum Turn
{
    /// <summary>Tasks return to the places that their slots have kept.</summary>
    Return,
    FirstTied,
    OtherTied,

    /// <summary>Each service without a replica gets one.</summary>
    First,
    Other,
}

/// <summary>
/// The keys with which the scheduler marks a group for a turn. A loop decides on its keys in their order, so that order also holds across
/// batches. Within a turn, tasks with data go first, then those of global services, those with few nodes, and large ones.
/// </summary>
internal static class TurnKeys
{
    /// <summary>Sorts after the groups' own marks, so all groups have queued before the first turn.</summary>
    private const char Prefix = '~';

    internal static IEnumerable<string> Of(StoreView view, WaitingGroup group, Turn from)
    {
        var size = group.Tasks.First().Spec.Reservations ?? new();
        var nodes = group.Key.NodeId.Length > 0 ? 0 : group.Nodes!.Count;
        var data = PossibleNodes.OfData(view, group.Tasks.First()) is null ? 1 : 0;
        var rest = $"{data}{nodes}{~size.MemoryBytes:x16}{~size.NanoCpus:x16} {group.Mark}";
        return Enum.GetValues<Turn>().Where(turn => turn >= from).Select(turn => $"{Prefix}{(int)turn}{rest}");
    }

    /// <summary>A group's own mark has no turn.</summary>
    internal static (Turn? Turn, string Mark) Parse(string key) =>
        key[0] == Prefix ? ((Turn)(key[1] - '0'), key[(key.IndexOf(' ') + 1)..]) : (null, key);
}
