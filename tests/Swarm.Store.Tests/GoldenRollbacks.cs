using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/rollbacks.snapshot.</summary>
internal static class GoldenRollbacks
{
    internal static readonly IStoreObject[] All =
    [
        new Service
        {
            Id = "service1",
            Spec = new() { Annotations = new() { Name = "web" } },
            History = new()
            {
                Revisions =
                [
                    new()
                    {
                        Number = 1,
                        IsRejected = true,
                        FollowsSettings = true,
                    },
                    new()
                    {
                        Number = 2,
                        Restarted = new() { Revision = 1, ForceUpdate = 7 },
                    },
                ],
            },
            Cron = new()
            {
                Unmet = new() { DueAt = GoldenRecords.Time, State = CronRunState.Skipped },
            },
        },
        new Alerting { Alerts = [new() { Notice = new() { Severity = "critical" } }] },
        new SwarmTask
        {
            Id = "task1",
            EarlierEnd = new()
            {
                NodeId = "node1",
                Status = new() { State = TaskState.Failed },
                Uptime = TimeSpan.FromSeconds(5),
            },
        },
    ];
}
