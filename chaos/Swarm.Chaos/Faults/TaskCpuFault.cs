using System.Text.Json.Nodes;
using Swarm.Chaos.Stacks;
using Swarm.Lab.Processes;

namespace Swarm.Chaos.Faults;

/// <summary>Leaves the container only a share of one processor, as on a crowded machine.</summary>
public sealed class TaskCpuFault : TaskFault
{
    private const int DefaultPercent = 10;
    private const int Period = 100_000; // microseconds, the kernel's default

    public override string Kind => "cpu";

    public override FaultOptions Options => FaultOptions.Percent;

    public override void RequireSupport() => UserSession.Refuse($"the fault {Kind} for containers");

    protected override string Describe(FaultSpec spec) => $"limited to {Percent(spec)} % of a processor";

    protected override async Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    )
    {
        // An engine accepts either NanoCpus or CpuQuota, depending on which one the container was created with.
        var nano = (await container.InspectAsync(cancellation)).GetProperty("HostConfig").GetProperty("NanoCpus").GetInt64();
        var throttled = await container.ThrottledAsync(cancellation);
        await container.UpdateAsync(
            nano > 0
                ? new JsonObject { ["NanoCpus"] = Percent(spec) * 10_000_000L }
                : new JsonObject { ["CpuPeriod"] = Period, ["CpuQuota"] = Percent(spec) * Period / 100 },
            cancellation
        );
        return async token =>
        {
            await container.UpdateAsync(nano > 0 ? new JsonObject { ["NanoCpus"] = nano } : new JsonObject { ["CpuQuota"] = -1 }, token);
            container.Unfelt = await container.ThrottledAsync(token) == throttled ? "the limit was never reached" : null;
        };
    }

    private static int Percent(FaultSpec spec) => spec.Amount == 0 ? DefaultPercent : (int)spec.Amount;
}
