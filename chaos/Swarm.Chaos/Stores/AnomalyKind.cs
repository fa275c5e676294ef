using Swarm.Api.Client;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>The operations of a history that are wrong in one way.</summary>
/// <param name="Word">Marks them in the history, such as "lost".</param>
/// <param name="Advice">Follows their proof.</param>
public sealed record AnomalyKind(IReadOnlyList<Operation> Operations, string Word, string Summary, string? Advice = null)
{
    private const int Shown = 2;

    public IEnumerable<string> Proof =>
        Operations
            .Take(Shown)
            .Union(Operations.TakeLast(1))
            .Select(operation => $"{Word}: {operation}{(operation.Answer is null ? "" : $": '{operation.Answer}'")}")
            .Append(Advice)
            .OfType<string>();

    /// <summary>Finds the reads that succeeded with an answer that has nothing to read, after the trial had good answers.</summary>
    public static AnomalyKind Garbled(IEnumerable<Operation> history)
    {
        var reads = history.Where(operation => operation is { Kind: OperationKind.Read, Answer: not null, IsTrial: false }).ToList();
        return new AnomalyKind(
            reads,
            "wrong answer",
            $"{Plural.Of(reads.Count, "read")} succeeded with a wrong answer",
            "If that text is an error message, name it with 'refused'."
        );
    }
}
