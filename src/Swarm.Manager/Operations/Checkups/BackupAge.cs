using Swarm.Model;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>Reports that the last backup is older than the user allows.</summary>
internal static class BackupAge
{
    internal const string Topic = "backup";

    internal static IEnumerable<Condition> Of(Cluster? cluster, DateTimeOffset now)
    {
        if (cluster is not { MaxBackupAge.Ticks: > 0 } || (now - cluster.CompleteBackupAt)?.Duration() <= cluster.MaxBackupAge)
        {
            return [];
        }

        var message = cluster.CompleteBackupAt is { } at
            ? $"the last complete backup is too old: it is from {at:u}"
            : "no complete backup is recorded";
        if (cluster.BackedUpAt > cluster.CompleteBackupAt.GetValueOrDefault())
        {
            message += $"; that of {cluster.BackedUpAt:u} lacks a volume, or was made by an older client";
        }

        return [Condition.Failure(Topic, "", message, "make one, and repair what should make it regularly: swarm backup LOCATION --all")];
    }
}
