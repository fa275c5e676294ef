using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Stores;

/// <summary>Reads, writes and swaps registers. Each must behave like a variable on a single machine.</summary>
/// <param name="canSwap">Whether the store has compare-and-set.</param>
internal sealed class RegisterModel(IReadOnlyList<string> keys, bool canSwap) : IStoreModel
{
    private const double SwapsAfterRead = 0.3;
    private const double ShareOfReads = 0.7;
    private const int DefaultRegisters = 3,
        MaxRegisters = 100;

    public IReadOnlyList<StoreRequest> Reads => [.. keys.Select(Read)];

    public static RegisterModel FromYaml(YamlMap map, int index, Dictionary<string, CallSpec> operations)
    {
        var hasKeys = operations.Values.All(call => call.Uses(StoreRequest.KeyMark));
        var count = map.Number("objects", 1, MaxRegisters, hasKeys ? DefaultRegisters : 1);
        if (!hasKeys && (count > 1 || operations.Values.Any(call => call.Uses(StoreRequest.KeyMark))))
        {
            throw map.Wrong(null, $"each operation needs {StoreRequest.KeyMark} to tell the registers apart");
        }

        return new RegisterModel(
            [.. Enumerable.Range(1, count).Select(key => $"r{index + 1}k{key}")],
            canSwap: operations.Count == 0 || operations.ContainsKey(StoreRequest.Swap)
        );
    }

    public Task<string?> TryAsync(StoreTrial trial, CancellationToken cancellation)
    {
        var written = trial.Earlier.Where(operation => operation.IsProgress).Select(write => write.Key);
        return trial.CallAsync(keys.Except(written).Select(key => Write(key, trial.Values)), cancellation);
    }

    /// <summary>An earlier attempt without an answer may have replaced the acknowledged value.</summary>
    public string? Misfit(Operation read, IReadOnlyList<Operation> trial)
    {
        var writes = trial.Where(operation => operation.IsWrite && operation.Key == read.Key).ToList();
        return writes.Exists(write => write.Value == read.Value) ? null : $"it lacks the value of {writes[^1]}";
    }

    public IEnumerable<StoreRequest> Requests(SeededRandom dice, StoreValues values, Func<Operation> last)
    {
        yield return Read(dice.Pick(keys));
        while (true)
        {
            if (canSwap && last() is { Kind: OperationKind.Read, Value: { } seen } read && dice.Chance(SwapsAfterRead))
            {
                yield return new StoreRequest(StoreRequest.Swap, read.Key, values.Next(), seen);
            }

            // After an outage, a write would hide what the store has lost.
            var key = dice.Pick(keys);
            yield return last().Outcome != Outcome.Ok || dice.Chance(ShareOfReads) ? Read(key) : Write(key, values);
        }
    }

    public Operation Understand(Operation operation, string answer, StoreValues values)
    {
        if (operation.IsWrite || string.IsNullOrWhiteSpace(answer))
        {
            return operation;
        }

        // A document may have its value in several fields.
        if (values.In(answer).Distinct().ToList() is [var value])
        {
            return operation with { Value = value };
        }

        return operation with
        {
            Answer = StoreClient.Shortened(answer),
        };
    }

    public Judgement Judge(string property, IReadOnlyList<Operation> history, IReadOnlyList<Operation> final, TimeProvider time) =>
        Judgement.Violated(property, [AnomalyKind.Garbled(history)])
        ?? JudgeOrder(property, [.. history.Where(operation => operation.Answer is null)], final, time);

    private static StoreRequest Write(string key, StoreValues values) => new(StoreRequest.Write, key, values.Next());

    private static StoreRequest Read(string key) => new(StoreRequest.Read, key);

    private static Judgement JudgeOrder(
        string property,
        IReadOnlyList<Operation> history,
        IReadOnlyList<Operation> final,
        TimeProvider time
    )
    {
        if (StaleRead.In(history) is [_, ..] stale)
        {
            var worst = stale.MaxBy(read => read.Age)!;
            var reads = history.Count(operation => operation is { Kind: OperationKind.Read, Outcome: Outcome.Ok });
            var summary = $"{stale.Count} of {reads} reads are stale, by up to {worst.Age.TotalSeconds:0.000} s";
            return new Judgement(Finding.Violated(property, summary, worst.Proof), stale.ToDictionary(read => read.Read, _ => "stale"));
        }

        var (finding, proof) = new LinearizableRegisters(SearchBound.Default, time).Prove(history);
        if (finding.Verdict != Verdict.Held)
        {
            return new Judgement(finding with { Property = property }, proof.ToDictionary(operation => operation, _ => "not linearizable"));
        }

        return Judgement.Unread(property, final) ?? Judgement.Of(Finding.Held(property, finding.Summary + " are linearizable"));
    }
}
