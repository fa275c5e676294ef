using System.Net;
using Swarm.Chaos.Stacks;
using Swarm.Lab.Containers;
using Swarm.Lab.Network;

namespace Swarm.Chaos.Faults;

/// <summary>Degrades the packets that the container sends, to one service or to everyone.</summary>
public sealed class TaskLinkFault(string kind, FaultOptions option, Func<FaultSpec, LinkQuality> quality) : TaskFault
{
    public static IReadOnlyList<TaskLinkFault> All { get; } =
    [
        new("slow", FaultOptions.Delay, spec =>
            new() { Delay = (spec.By.Low + spec.By.High) / 2, Jitter = (spec.By.High - spec.By.Low) / 2 }
        ),
        new("loss", FaultOptions.Ratio, spec => new() { Loss = spec.Ratio }),
        new("rate", FaultOptions.Rate, spec => new() { Rate = spec.Amount }),
    ];

    public override string Kind => kind;
    public override FaultOptions Options => option | FaultOptions.To;
    internal override bool AddsUp => true;

    public override void RequireSupport() => ContainerLink.RequireSupport();

    internal LinkQuality Quality(FaultSpec spec) => quality(spec);

    protected override string Describe(FaultSpec spec) => $"sent with {Quality(spec)}{(spec.To is null ? "" : " to " + spec.To)}";

    protected override async Task<Func<CancellationToken, Task>> ChangeAsync(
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
