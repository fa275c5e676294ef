using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>A kind of workload: what its clients do, and what a correct store answers. It has no state.</summary>
public interface IStoreModel
{
    /// <summary>The requests that read everything.</summary>
    IReadOnlyList<StoreRequest> Reads { get; }

    /// <summary>The time in which its clients go through their requests once. Faults could otherwise cut every round short.</summary>
    TimeSpan FirstRound => TimeSpan.Zero;

    /// <summary>Performs the writes of the trial that are still missing. Returns what failed, or <c>null</c>.</summary>
    Task<string?> TryAsync(StoreTrial trial, CancellationToken cancellation);

    /// <summary>Returns why a successful read does not fit the writes of the trial, or <c>null</c>.</summary>
    string? Misfit(Operation read, IReadOnlyList<Operation> trial);

    /// <summary>Returns the endless requests of one client.</summary>
    /// <param name="last">Returns the result of the previous request.</param>
    IEnumerable<StoreRequest> Requests(SeededRandom dice, StoreValues values, Func<Operation> last);

    /// <summary>Adds what a successful answer says to its operation.</summary>
    Operation Understand(Operation operation, string answer, StoreValues values);

    /// <param name="history">All operations, in the order of their starts.</param>
    /// <param name="final">The last reads, of each key through each member, after all acknowledged writes.</param>
    Judgement Judge(string property, IReadOnlyList<Operation> history, IReadOnlyList<Operation> final, TimeProvider time);
}

/// <param name="Anomalies">The operations that prove a violation, each with a word such as "lost".</param>
public sealed record Judgement(Finding Finding, IReadOnlyDictionary<Operation, string> Anomalies)
{
    /// <summary>What is certain as long as a member or a queue may still catch up. <c>null</c> if the finding is final.</summary>
    public Judgement? Meanwhile { get; init; }

    /// <summary>Indicates that every member was read, and that all lack an acknowledged write.</summary>
    internal bool IsLostEverywhere { get; init; }

    public Judgement Certain => Meanwhile ?? this;

    /// <summary>Returns an unknown verdict that later reads may decide.</summary>
    public static Judgement Open(Finding finding) => Of(finding) with { Meanwhile = Of(finding) };

    public static Judgement Of(Finding finding) => new(finding, new Dictionary<Operation, string>());

    /// <summary>Returns the violation with a few operations of each kind as its proof, or <c>null</c> if no kind has any.</summary>
    public static Judgement? Violated(string property, IEnumerable<AnomalyKind> kinds, params IEnumerable<string> notes)
    {
        var found = kinds.Where(kind => kind.Operations.Count > 0).ToList();
        if (found.Count == 0)
        {
            return null;
        }

        return new Judgement(
            Finding.Violated(
                property,
                string.Join(", ", found.Select(kind => kind.Summary)),
                found.SelectMany(kind => kind.Proof).Concat(notes)
            ),
            found
                .SelectMany(kind => kind.Operations, (kind, operation) => (operation, kind.Word))
                .DistinctBy(pair => pair.operation)
                .ToDictionary()
        );
    }

    /// <summary>Returns <c>null</c> if all final reads were answered.</summary>
    public static Judgement? Unread(string property, IReadOnlyList<Operation> final)
    {
        var unread = final.Where(read => read.Outcome != Outcome.Ok).Select(read => $"{read}: {read.Error}").ToList();
        if (unread.Count == 0)
        {
            return null;
        }

        return Open(Finding.Unknown(property, "the store could not be read in the end", unread));
    }
}
