using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>The records of Golden/clock.snapshot.</summary>
internal static class GoldenClock
{
    internal static readonly IStoreObject[] All =
    [
        new Node
        {
            Id = "node1",
            Description = new() { HasStoreTime = true },
        },
        new ClockHistory { Steps = [new() { After = GoldenRecords.Time, Offset = TimeSpan.FromHours(-3) }] },
        new SwarmTask
        {
            Id = "task1",
            Status = new() { ReportedAt = GoldenRecords.Time, Uptime = TimeSpan.FromSeconds(5) },
        },
    ];
}
