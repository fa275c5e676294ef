using System.Text.Json.Nodes;
using Swarm.Chaos.Stacks;
using Swarm.Lab.Processes;

namespace Swarm.Chaos.Faults;

/// <summary>Limits the container's memory. The kernel takes back caches, and kills a process that needs more.</summary>
public sealed class TaskMemoryFault : TaskFault
{
    /// <summary>The kernel frees only what is needed, so a container that has met its limit stays above this share of it.</summary>
    private const double Full = 0.9;

    public override string Kind => "memory";

    public override FaultOptions Options => FaultOptions.Limit;

    public override void RequireSupport() => UserSession.Refuse($"the fault {Kind} for containers");

    protected override string Describe(FaultSpec spec) => $"limited to {spec.Amount >> 20} MiB of memory";

    protected override async Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    )
    {
        var before = (await container.InspectAsync(cancellation)).GetProperty("HostConfig").GetProperty("Memory").GetInt64();
        var used = await container.MemoryAsync(cancellation);
        await container.UpdateAsync(Limit(spec.Amount), cancellation);
        return async token =>
        {
            // Zero would change nothing, so a container without a limit gets one that it cannot reach.
            await container.UpdateAsync(Limit(before > 0 ? before : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes), token);
            var isFull = Math.Max(used, await container.MemoryAsync(token)) >= Full * spec.Amount;
            var isKilled = (await container.InspectAsync(token)).GetProperty("State").GetProperty("OOMKilled").GetBoolean();
            container.Unfelt = isFull || isKilled ? null : "the container stayed below the limit";
        };
    }

    private static JsonObject Limit(long bytes) => new() { ["Memory"] = bytes, ["MemorySwap"] = bytes };
}
