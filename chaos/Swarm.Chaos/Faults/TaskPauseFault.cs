using Swarm.Chaos.Stacks;
using Swarm.Lab.Processes;

namespace Swarm.Chaos.Faults;

/// <summary>Freezes the container's processes. They accept connections and answer nothing.</summary>
public sealed class TaskPauseFault : TaskFault
{
    public override string Kind => "pause";

    public override void RequireSupport() => UserSession.Refuse($"the fault {Kind} for containers");

    protected override string Describe(FaultSpec spec) => "paused";

    protected override async Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    )
    {
        await container.ActAsync("pause", cancellation);
        return token => container.ActAsync("unpause", token);
    }
}
