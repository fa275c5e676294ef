using Swarm.Chaos.Stacks;
using Swarm.Lab.Containers;

namespace Swarm.Chaos.Faults;

/// <summary>Adds firewall rules to the container's own network.</summary>
public sealed class TaskRulesFault(
    string kind,
    FaultOptions options,
    Func<FaultSpec, string> describe,
    Func<FaultSpec, List<string>, string> rules
) : TaskFault
{
    /// <summary>Requests arrive, but their connections are reset instead of some responses. The caller cannot know more.</summary>
    public const string LostAnswer = "lost-answer";

    /// <summary>If all responses were lost, no session with a database would get as far as its commit.</summary>
    public const double UsualLoss = 0.3;

    private const string Refuse = "refuse";

    public static IReadOnlyList<TaskRulesFault> All { get; } =
    [
        new("cut", FaultOptions.To, spec => $"cut off from {spec.To}", (_, peers) => ContainerFirewall.Cut(peers)),
        new("dns", FaultOptions.Name, spec => $"cannot resolve {spec.Name}", (spec, _) => ContainerFirewall.HideName(spec.Name!)),
        new(
            Refuse,
            FaultOptions.Port | FaultOptions.To,
            spec => $"refused connections{(spec.Amount > 0 ? $" to port {spec.Amount}" : "")}{(spec.To is null ? "" : " from " + spec.To)}",
            (spec, peers) => ContainerFirewall.Refuse((int)spec.Amount, peers)
        ),
        new(
            LostAnswer,
            FaultOptions.Ratio | FaultOptions.To,
            spec => $"lost {spec.Ratio * 100:0.##} % of the answers{(spec.To is null ? "" : " to " + spec.To)}",
            (spec, peers) => ContainerFirewall.LoseAnswers(spec.Ratio, peers)
        ),
    ];

    public override string Kind => kind;
    public override FaultOptions Options => options;
    internal override bool AddsUp => true;

    protected override string Describe(FaultSpec spec) => describe(spec);

    protected override async Task<Func<CancellationToken, Task>> ChangeAsync(
        ContainerAccess container,
        FaultSpec spec,
        CancellationToken cancellation
    )
    {
        // A service that is both a target and a caller must still reach itself, as its health check may.
        var peers = kind == Refuse ? container.Foreign(Target.Names(spec.To)) : Target.Names(spec.To);
        var firewall = ContainerFirewall.Open(await container.ProcessAsync(cancellation), $"chaos_{Guid.NewGuid():N}");
        try
        {
            await firewall.SetAsync(rules(spec, [.. peers.SelectMany(container.AddressesOf)]), cancellation);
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
