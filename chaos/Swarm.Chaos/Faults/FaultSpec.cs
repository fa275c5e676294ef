using Swarm.Chaos.Histories;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Stacks;
using Swarm.Lab.Containers;

namespace Swarm.Chaos.Faults;

/// <summary>A source of faults of one kind. Each fault starts after the previous one has ended.</summary>
public sealed record FaultSpec
{
    /// <summary>The fault's name in <see cref="FaultCatalog"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>The target. <c>null</c> for the default of the kind.</summary>
    public string? Target { get; init; }

    /// <summary>The time of a single fault. <c>null</c> if the fault is repeated.</summary>
    public TimeSpan? At { get; init; }

    /// <summary>The pause before each fault, including the first.</summary>
    public required Span Every { get; init; }

    /// <summary>The duration of each fault.</summary>
    public required Span For { get; init; }

    /// <summary>No fault starts before this time.</summary>
    public TimeSpan From { get; init; }

    /// <summary>No fault starts after this time. <c>null</c> for the end of the scenario.</summary>
    public TimeSpan? Until { get; init; }

    /// <summary>The probability that a planned fault happens.</summary>
    public double Chance { get; init; } = 1;

    /// <summary>The share of packets to drop, from 0 to 1. Only for kinds that take a ratio.</summary>
    public double Ratio { get; init; }

    /// <summary>The clock offset or packet delay. Only for kinds that take one.</summary>
    public Span By { get; init; }

    /// <summary>The services to which affected packets go, separated by commas. <c>null</c> for all.</summary>
    public string? To { get; init; }

    /// <summary>The name that does not resolve.</summary>
    public string? Name { get; init; }

    /// <summary>
    /// A port, a rate in bits per second, a percentage of a processor or a size in bytes, depending on the kind. Zero for the
    /// default of the kind.
    /// </summary>
    public long Amount { get; init; }

    /// <summary>The end of the path of a file that is damaged. <c>null</c> for any.</summary>
    public string? File { get; init; }

    /// <summary>A command that prints which task of the target is hit.</summary>
    public CommandSpec? Which { get; init; }

    /// <summary>Whether the task of the target is hit that acknowledges writes.</summary>
    internal bool HitsWriter { get; init; }

    /// <summary>Whether a task of the target is hit that does not lead.</summary>
    internal bool HitsFollower { get; init; }

    /// <summary>Whether the fault is left out unless the run has seen a call that it would hit.</summary>
    internal bool IfCalled { get; init; }

    /// <summary>The services that are killed in the fault if they call its target, separated by commas.</summary>
    internal string? RestartsCallers { get; init; }

    /// <summary>The further time that the recovery may take, because clients wait longer between their attempts by then.</summary>
    internal TimeSpan? Backoff { get; init; }

    /// <summary>What a fault of HTTP gives the callers. <c>null</c> for any other fault.</summary>
    internal WrongAnswer? Answer { get; init; }

    /// <summary>How long the fault may go on after <see cref="For"/>, until another member takes writes.</summary>
    internal TimeSpan? Failover { get; init; }

    /// <summary>The services whose health checks must have had all their retries before the fault ends, separated by commas.</summary>
    internal string? Outlasts { get; init; }

    /// <summary>How long a pause of containers may go on after <see cref="For"/>, until each caller has given up a request.</summary>
    internal TimeSpan? Timeouts { get; init; }

    /// <summary>Whether <c>which</c> narrows the target when the fault happens.</summary>
    internal bool IsAimed => HitsWriter || HitsFollower || Which is not null;

    /// <summary>The version to which the stack is updated. <c>null</c> for any other fault.</summary>
    internal StackVersion? Version { get; init; }

    /// <summary>The command that is the fault.</summary>
    public CommandSpec? Command { get; init; }

    /// <summary>The command that ends it.</summary>
    public CommandSpec? Undo { get; init; }

    /// <summary>Returns the fault for the calls that exist, or <c>null</c> if it is left out.</summary>
    internal FaultSpec? FittedTo(CallGraph calls)
    {
        var called = TaskTarget.ServicesOf(Target);
        if (IfCalled && !calls.MayHave(Faults.Target.Names(To), called, needsHttp: Answer is not null))
        {
            return null;
        }

        var callers = Array.FindAll(Faults.Target.Names(RestartsCallers), service => calls.MayHave([service], called));
        return this with { RestartsCallers = callers.Length > 0 ? string.Join(", ", callers) : null };
    }
}

public readonly record struct Span(TimeSpan Low, TimeSpan High)
{
    public override string ToString() => Low == High ? $"{Low.TotalSeconds} s" : $"{Low.TotalSeconds} to {High.TotalSeconds} s";
}
