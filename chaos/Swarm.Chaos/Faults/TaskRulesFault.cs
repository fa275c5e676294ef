using Swarm.Chaos.Stacks;
using Swarm.Lab.Containers;

namespace Swarm.Chaos.Faults;

/// <summary>Adds firewall rules to the container's own network.</summary>
internal abstract class TaskRulesFault : TaskFault
{
    internal sealed override bool AddsUp => true;

    protected abstract string Rules(FaultSpec spec, ContainerAccess container);

    protected sealed override async Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    )
    {
        var firewall = ContainerFirewall.Open(await container.ProcessAsync(cancellation), $"chaos_{Guid.NewGuid():N}");
        try
        {
            await firewall.SetAsync(Rules(spec, container), cancellation);
        }
        catch
        {
            firewall.Dispose();
            throw;
        }

        return async token =>
        {
            using (firewall)
            {
                try
                {
                    container.Unfelt = firewall.CountPackets() == 0 ? NoPacket : null;
                }
                finally
                {
                    await firewall.ClearAsync(token);
                }
            }
        };
    }
}

/// <summary>Drops everything between the container and the tasks of another service.</summary>
internal sealed class TaskCutFault : TaskRulesFault
{
    public override string Kind => "cut";

    public override FaultOptions Options => FaultOptions.To;

    protected override string Describe(FaultSpec spec) => $"cut off from {spec.To}";

    protected override string Rules(FaultSpec spec, ContainerAccess container) =>
        ContainerFirewall.Cut([.. Target.Names(spec.To).SelectMany(container.AddressesOf)]);
}

/// <summary>Lets requests arrive, and resets their connections instead of some answers. The caller cannot know what happened.</summary>
internal sealed class TaskLostAnswerFault : TaskRulesFault
{
    /// <summary>If all answers were lost, no session with a database would get as far as its commit.</summary>
    public const double DefaultRatio = 0.3;

    public override string Kind => "lost-answer";

    public override FaultOptions Options => FaultOptions.Ratio | FaultOptions.To;

    protected override string Describe(FaultSpec spec) =>
        $"lost {spec.Ratio * 100:0.##} % of the answers{(spec.To is null ? "" : " to " + spec.To)}";

    protected override string Rules(FaultSpec spec, ContainerAccess container) =>
        ContainerFirewall.LoseAnswers(spec.Ratio, [.. Target.Names(spec.To).SelectMany(container.AddressesOf)]);
}

/// <summary>Makes the container's lookups of one name time out.</summary>
internal sealed class TaskDnsFault : TaskRulesFault
{
    public override string Kind => "dns";

    public override FaultOptions Options => FaultOptions.Name;

    protected override string Describe(FaultSpec spec) => $"cannot resolve {spec.Name}";

    protected override string Rules(FaultSpec spec, ContainerAccess container) => ContainerFirewall.HideName(spec.Name!);
}

/// <summary>Makes a port of the container refuse connections, and resets open ones.</summary>
internal sealed class TaskRefuseFault : TaskRulesFault
{
    public override string Kind => "refuse";

    public override FaultOptions Options => FaultOptions.Port;

    protected override string Describe(FaultSpec spec) => $"refused connections to port {spec.Amount}";

    protected override string Rules(FaultSpec spec, ContainerAccess container) => ContainerFirewall.Refuse((int)spec.Amount);
}
