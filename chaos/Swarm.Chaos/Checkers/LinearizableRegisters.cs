using Swarm.Api.Client;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>
/// Checks that each register behaves like a variable on a single machine: a read returns the last value written before
/// it, and a compare-and-set succeeds only on the expected value. Registers are checked separately, which is equivalent
/// to checking them together, because linearizability is local (Herlihy and Wing, 1990).
/// </summary>
public sealed class LinearizableRegisters(SearchBound bound, TimeProvider time) : IChecker
{
    public const string Property = "registers are linearizable";

    /// <summary>The state of a register that does not exist yet.</summary>
    private const string Absent = "";

    public Finding Check(Evidence evidence) => Prove(evidence.Operations).Finding;

    /// <summary>Also returns the few operations that prove a violation.</summary>
    internal (Finding Finding, IReadOnlyList<Operation> Proof) Prove(IReadOnlyList<Operation> history)
    {
        var proof = new List<Operation>();
        var registers = history.Where(IsRegister).GroupBy(o => o.Key).OrderBy(g => g.Key, StringComparer.Ordinal).ToList();
        var checkedCount = 0;
        var violations = new List<string>();
        var inconclusive = new List<string>();
        foreach (var register in registers)
        {
            var operations = register.ToList();
            var calls = Calls(operations);
            checkedCount += calls.Count;
            var result = new Linearizability<string, Operation>(Step, bound, time).Check(Absent, calls);
            if (result.Verdict == Verdict.Violated)
            {
                violations.Add(
                    $"{register.Key}: after {result.Placed} of {calls.Count(c => c.Returned is not null)} completed "
                        + $"operations the register holds "
                        + $"'{result.State}', and no order of operations explains: {result.Stuck!.Operation}"
                );
                var few = Reduce(calls, operations);
                proof.AddRange(few);
                violations.AddRange(few.Select(operation => "  proof: " + operation));
            }
            else if (result.Verdict == Verdict.Unknown)
            {
                inconclusive.Add(
                    $"{register.Key}: {calls.Count} operations; the search reached its limit of {bound.Steps} steps or "
                        + $"{bound.Time.TotalSeconds:0} s: use fewer 'clients' or more 'objects'"
                );
            }
        }

        var finding = (violations.Count, inconclusive.Count, checkedCount) switch
        {
            (> 0, _, _) => Finding.Violated(Property, "no order of operations explains the responses", violations),
            (_, > 0, _) => Finding.Unknown(Property, "the search was inconclusive", inconclusive),
            (_, _, 0) => Finding.Unknown(Property, "no register was read or written"),
            _ => Finding.Held(Property, $"{Plural.Of(checkedCount, "operation")} on {Plural.Of(registers.Count, "register")}"),
        };
        return (finding, proof);
    }

    private static bool IsRegister(Operation operation) =>
        operation.Kind is OperationKind.Read or OperationKind.CompareAndSet or OperationKind.Write;

    /// <summary>
    /// Returns the calls that the search needs. Omits refused operations, and writes with an unknown outcome whose
    /// value was never observed: if such a write took effect at all, it can be placed last. Several writes may have the same
    /// value, and then all of them stay.
    /// </summary>
    internal static List<Call<Operation>> Calls(IReadOnlyList<Operation> operations)
    {
        var seen = operations
            .Where(o => o.Kind == OperationKind.Read && o.Outcome == Outcome.Ok)
            .Select(o => o.Value)
            .Concat(operations.Where(o => o.Kind == OperationKind.CompareAndSet && o.Outcome == Outcome.Ok).Select(o => o.Expected))
            .ToHashSet();
        bool changed;
        do
        {
            // If an unknown write was observed, the write of the value that it replaced was observed as well.
            changed = false;
            foreach (
                var write in operations.Where(o =>
                    o is { Kind: OperationKind.CompareAndSet, Outcome: Outcome.Unknown } && seen.Contains(o.Value)
                )
            )
            {
                changed |= seen.Add(write.Expected);
            }
        } while (changed);

        return
        [
            .. operations
                .Where(o => o.Outcome == Outcome.Ok || (o is { IsWrite: true, Outcome: Outcome.Unknown } && seen.Contains(o.Value)))
                .Select(o => new Call<Operation>(o, o.Invoked, o.Outcome == Outcome.Ok ? o.Completed : null)),
        ];
    }

    /// <summary>Applies an operation to a register. A compare-and-set without an expected value creates the register.</summary>
    internal static bool Step(string state, Operation operation, out string next)
    {
        next = state;
        if (operation.Kind == OperationKind.Read)
        {
            return state == (operation.Value ?? Absent);
        }

        next = operation.Value!;
        return operation.Kind == OperationKind.Write || state == (operation.Expected ?? Absent);
    }

    /// <summary>Returns the proof, with the refused writes whose values it contains.</summary>
    private List<Operation> Reduce(List<Call<Operation>> calls, List<Operation> operations)
    {
        var (search, start) = (new Linearizability<string, Operation>(Step, bound, time), time.GetTimestamp());
        var few = RegisterProof.Of(calls, part =>
            time.GetElapsedTime(start) < bound.Time && search.Check(Absent, part).Verdict == Verdict.Violated
        );
        var seen = few.SelectMany(operation => new[] { operation.Value, operation.Expected }).ToHashSet();
        return [.. operations.Where(o => o is { IsWrite: true, Outcome: Outcome.Failed } && seen.Contains(o.Value)), .. few];
    }
}
