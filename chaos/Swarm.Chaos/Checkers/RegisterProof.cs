using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Checkers;

/// <summary>Reduces a history that is not linearizable to a few operations that no order explains, whatever the others did.</summary>
internal static class RegisterProof
{
    /// <param name="isViolated">Checks a part of the history. It may say false when time is up.</param>
    public static IReadOnlyList<Operation> Of(List<Call<Operation>> calls, Func<IReadOnlyList<Call<Operation>>, bool> isViolated)
    {
        var written = Written(calls);
        for (var size = calls.Count / 2; size > 0; size /= 2)
        {
            for (var end = calls.Count; end > 0; end -= size)
            {
                List<Call<Operation>> fewer = [.. calls.Take(end - size), .. calls.Skip(end)];
                if (isViolated(Excused(fewer, written)))
                {
                    calls = fewer;
                }
            }
        }

        return [.. calls.Select(call => call.Operation)];
    }

    /// <summary>
    /// Keeps an omitted write from causing a violation: its reads are omitted too, and a swap that expects it becomes a plain write.
    /// </summary>
    private static List<Call<Operation>> Excused(List<Call<Operation>> part, HashSet<string?> written)
    {
        var kept = Written(part);
        return
        [
            .. part.Where(call => !IsOmitted(call.Operation.Value))
                .Select(call => IsOmitted(call.Operation.Expected) ? AsWrite(call) : call),
        ];

        bool IsOmitted(string? value) => written.Contains(value) && !kept.Contains(value);
    }

    private static Call<Operation> AsWrite(Call<Operation> swap) =>
        swap with
        {
            Operation = swap.Operation with { Kind = OperationKind.Write },
        };

    private static HashSet<string?> Written(List<Call<Operation>> calls) =>
        [.. calls.Where(call => call.Operation.IsWrite).Select(call => call.Operation.Value)];
}
