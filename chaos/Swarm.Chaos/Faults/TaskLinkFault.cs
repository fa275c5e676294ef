using System.Net;
using Swarm.Chaos.Stacks;
using Swarm.Lab.Containers;
using Swarm.Lab.Network;

namespace Swarm.Chaos.Faults;

/// <summary>Degrades the packets that the container sends, to one service or to everyone.</summary>
internal abstract class TaskLinkFault : TaskFault
{
    internal sealed override bool AddsUp => true;

    public override void RequireSupport() => ContainerLink.RequireSupport();

    internal abstract LinkQuality Quality(FaultSpec spec);

    protected sealed override string Describe(FaultSpec spec) => $"sent with {Quality(spec)}{(spec.To is null ? "" : " to " + spec.To)}";

    protected sealed override async Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    )
    {
        var peers = Target.Names(spec.To).SelectMany(container.AddressesOf).Select(IPAddress.Parse).ToList();
        var link = ContainerLink.Open(
            await container.ProcessAsync(cancellation),
            Quality(spec),
            spec.To is null ? null : peers,
            container.Time
        );
        return _ =>
        {
            using (link)
            {
                container.Unfelt = link.CountPackets() == 0 ? NoPacket : null;
            }

            return Task.CompletedTask;
        };
    }
}

internal sealed class TaskSlowFault : TaskLinkFault
{
    public override string Kind => "slow";

    public override FaultOptions Options => FaultOptions.Delay | FaultOptions.To;

    internal override LinkQuality Quality(FaultSpec spec) =>
        new() { Delay = (spec.By.Low + spec.By.High) / 2, Jitter = (spec.By.High - spec.By.Low) / 2 };
}

internal sealed class TaskLossFault : TaskLinkFault
{
    public override string Kind => "loss";

    public override FaultOptions Options => FaultOptions.Ratio | FaultOptions.To;

    internal override LinkQuality Quality(FaultSpec spec) => new() { Loss = spec.Ratio };
}

internal sealed class TaskRateFault : TaskLinkFault
{
    public override string Kind => "rate";

    public override FaultOptions Options => FaultOptions.Rate | FaultOptions.To;

    internal override LinkQuality Quality(FaultSpec spec) => new() { Rate = spec.Amount };
}
