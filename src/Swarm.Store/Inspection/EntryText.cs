using Swarm.Model;
using Swarm.Store.Consensus.Raft;
using Swarm.Store.Consensus.Raft.Disk;
using Swarm.Store.Replication;

namespace Swarm.Store.Inspection;

/// <summary>Says in words what an entry of the log does. It has the names and states of records, and never their content.</summary>
internal static class EntryText
{
    private const int MaxChanges = 2;

    internal static string Of(LogItem entry, StoreView view) =>
        entry.Kind switch
        {
            LogItemKind.Data => OfChanges(
                [.. Codec.Deserialize<LogBatch>(entry.Content).Transactions.SelectMany(one => one.Changes)],
                view
            ),
            LogItemKind.Members => OfVoters(MemberSet.Parse(entry.Content.Span), view),
            _ => "an empty entry, with which a leader commits its log",
        };

    private static string OfVoters(MemberSet voters, StoreView view) =>
        "the voters are " + string.Join(", ", voters.NodeIds.Select(id => NodeNames.Of(view, id)).Order(StringComparer.Ordinal));

    private static string OfChanges(List<StoredChange> changes, StoreView view)
    {
        if (changes.Count == 0)
        {
            return "the store's time advances";
        }

        var first = string.Join("; ", changes.Take(MaxChanges).Select(change => $"{Word(change.Kind)} {SubjectOf(change, view)}"));
        return changes.Count > MaxChanges ? $"{first}; and {changes.Count - MaxChanges} more" : first;
    }

    /// <summary>The log has only the id of what is deleted.</summary>
    private static string SubjectOf(StoredChange change, StoreView view)
    {
        var row = new StoredRow
        {
            Table = change.Table,
            Id = change.Id,
            Body = change.Body,
        };
        return (change.Kind == ChangeKind.Delete ? null : Records.Decode(row).Record) switch
        {
            SwarmTask { NodeId: "" } task => $"task {NameOf(task)}: {Word(task.Status.State)}",
            SwarmTask task => $"task {NameOf(task)}: {Word(task.Status.State)} on {NodeNames.Of(view, task.NodeId)}",
            Node node => $"node {NodeNames.Of(view, node.Id)}: {Word(node.Role)}, {Word(node.Status.State)}",
            (Service or Network or Secret or Config or ServiceVolume) and var record => $"{Word(change.Table)} {record.UniqueName}",
            _ => KindOf(change.Table),
        };
    }

    private static string KindOf(TableKind table) =>
        table switch
        {
            TableKind.Cluster => "the cluster's record",
            TableKind.RegistryBlob => "the record of a layer or file",
            TableKind.RegistryManifest => "the record of an image",
            TableKind.RegistryTag => "an image's tag",
            TableKind.Alerting => "the alerts",
            TableKind.ClockHistory => "the record of the leaders' clocks",
            _ => $"a {Word(table)}",
        };

    private static string NameOf(SwarmTask task) => task.Slot == 0 ? task.ServiceName : $"{task.ServiceName}.{task.Slot}";

    private static string Word<T>(T value)
        where T : struct, Enum => value.ToString().ToLowerInvariant();
}
