using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/revisions.snapshot.</summary>
internal static class GoldenRevisions
{
    private static readonly DateTimeOffset Time = GoldenRecords.Time;

    internal static IStoreObject[] All =>
        [
            new Service
            {
                Id = "service1",
                Spec = new() { Annotations = new() { Name = "web" } },
                History = new()
                {
                    Current = 3,
                    Previous = 2,
                    SpecVersion = 7,
                    BaseVersion = 8,
                    Revisions =
                    [
                        new()
                        {
                            Number = 2,
                            State = RevisionState.Stable,
                            CreatedAt = Time,
                            Author = "user root",
                            Changes = "image env",
                            Spec = [0x90],
                            Exits = true,
                        },
                    ],
                },
                Update = new()
                {
                    Kind = UpdateKind.Rollback,
                    Phase = UpdatePhase.Paused,
                    From = 2,
                    To = 3,
                    StartedAt = Time,
                    ProgressAt = Time.AddSeconds(1),
                    CompletedAt = Time.AddSeconds(2),
                    HasPassedTrial = true,
                    FailedSlots = ["1"],
                    Wait = UpdateObstacle.Retry,
                    WaitText = "waiting",
                    Cause = UpdateCause.Deadline,
                    CauseText = "late",
                    Slots = 5,
                    UnavailableSlots = 4,
                },
            },
            new SwarmTask
            {
                Id = "task1",
                Revision = 3,
                DelayedSince = Time,
                IsFallback = true,
                Status = new() { Obstacle = TaskObstacle.DiskFull },
            },
            new Node
            {
                Id = "node1",
                Status = new() { IsFlapping = true, EndedContainers = ["container1"] },
            },
        ];
}
