using Swarm.Chaos.Stacks;
using Swarm.Linux;

namespace Swarm.Chaos.Faults;

/// <summary>Ends the container. The cluster replaces the task, but if the fault has a duration, only after that.</summary>
/// <param name="request">The request to the container's engine.</param>
public sealed class TaskEndFault(string kind, string request, string result) : TaskFault
{
    public override string Kind => kind;

    public override bool Lasts => false;

    internal override HoldStage? Stage(FaultSpec spec) =>
        spec.For.High > TimeSpan.Zero || spec.Outlasts is not null ? HoldStage.Start : null;

    protected override string Describe(FaultSpec spec) => spec.For.High > TimeSpan.Zero ? $"{result} and kept down" : result;

    protected override async Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    )
    {
        await container.ActAsync(request, cancellation);
        return static _ => Task.CompletedTask;
    }
}
