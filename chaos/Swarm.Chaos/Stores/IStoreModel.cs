using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>A kind of workload: what its clients do, and what a correct store answers. Implementations are pure.</summary>
internal interface IStoreModel
{
    IReadOnlyList<string> Keys { get; }

    StoreRequest Write(string key, string value);

    StoreRequest Read(string key);

    /// <summary>Chooses a client's next operation.</summary>
    /// <param name="last">Its previous operation.</param>
    StoreRequest Next(SeededRandom dice, StoreValues values, Operation? last);

    /// <param name="history">All operations, in the order of their starts.</param>
    /// <param name="final">The last reads, of each key through each member, after all writes have ended.</param>
    Judgement Judge(string property, IReadOnlyList<Operation> history, IReadOnlyList<Operation> final, TimeProvider time);
}

/// <param name="Anomalies">The operations that prove a violation, each with a word such as "lost".</param>
internal sealed record Judgement(Finding Finding, IReadOnlyDictionary<Operation, string> Anomalies)
{
    /// <summary>How long the finding must stay the same before it is final. A member may still be catching up.</summary>
    public TimeSpan Patience { get; init; }

    public static Judgement Of(Finding finding) => new(finding, new Dictionary<Operation, string>());

    /// <summary>Returns <c>null</c> if all final reads were answered.</summary>
    public static Judgement? Unread(string property, IReadOnlyList<Operation> final)
    {
        var unread = final.Where(read => read.Outcome != Outcome.Ok).Select(read => $"{read}: {read.Error}").ToList();
        if (unread.Count == 0)
        {
            return null;
        }

        return Of(Finding.Unknown(property, "the store could not be read in the end", unread)) with
        {
            Patience = TimeSpan.MaxValue,
        };
    }
}
