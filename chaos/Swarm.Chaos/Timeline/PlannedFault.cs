using Swarm.Chaos.Faults;

namespace Swarm.Chaos.Timeline;

/// <summary>A planned fault. Its target is resolved to nodes when it happens.</summary>
/// <param name="Number">The position in the timeline, from 1.</param>
/// <param name="At">The start, relative to the start of fault injection.</param>
/// <param name="Seed">The seed for the fault's random choices.</param>
public sealed record PlannedFault(int Number, FaultSpec Spec, TimeSpan At, TimeSpan For, long Seed)
{
    public TimeSpan End => At + For;

    /// <summary>Indicates that it has no time of its own.</summary>
    internal bool IsCycle { get; init; }

    /// <summary>Indicates the kill of the callers in a fault with <c>restart-callers</c>.</summary>
    internal bool IsRestart { get; init; }

    /// <summary>A name that is the same in every run, such as "kill task of db".</summary>
    internal string Name =>
        Spec switch
        {
            { Kind: UpdateFault.Name, Version: { } version } => $"{Spec.Kind} to {version}",
            _ => $"{Spec.Kind} {Spec.Target}".TrimEnd(),
        };

    public override string ToString() =>
        $"{Number, 3}. {(IsCycle ? "" : $"{At.TotalSeconds, 6:0.00} s  ")}{Name}"
        + (Spec.To is null ? "" : $", to {Spec.To}")
        + (Spec.Name is null ? "" : $", name {Spec.Name}")
        + (For > TimeSpan.Zero ? $" for {For.TotalSeconds:0.00} s" : "")
        + (Spec.Ratio > 0 ? $", {Spec.Ratio:0%}" : "")
        + (Spec.By.High > TimeSpan.Zero ? $", by {Spec.By}" : "")
        + (Spec.Answer is null ? "" : $", {Spec.Answer}")
        + (Spec.HitsFollower ? ", a follower" : "")
        + (Spec.RestartsCallers is null ? "" : ", while any callers restart")
        + (Spec.IfCalled ? ", if it is called" : "");
}
