using System.Text.Json.Nodes;
using Swarm.Chaos.Stacks;
using Swarm.Lab.Processes;

namespace Swarm.Chaos.Faults;

/// <summary>Limits the container's memory. The kernel takes back caches, and kills a process that needs more.</summary>
internal sealed class TaskMemoryFault : TaskFault
{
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
        await container.UpdateAsync(Limit(spec.Amount), cancellation);

        // Zero would change nothing, so a container without a limit gets one that it cannot reach.
        return token => container.UpdateAsync(Limit(before > 0 ? before : GC.GetGCMemoryInfo().TotalAvailableMemoryBytes), token);
    }

    private static JsonObject Limit(long bytes) => new() { ["Memory"] = bytes, ["MemorySwap"] = bytes };
}
