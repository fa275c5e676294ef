using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Stores;

/// <summary>
/// Moves amounts between accounts, whose total never changes. The total is the sum of all numbers in an answer, so that it may have any
/// format: the numbers of the accounts only add a constant.
/// </summary>
internal sealed partial class TransferModel(string name, IReadOnlyList<string> accounts) : IStoreModel
{
    private const int MaxAmount = 5;
    private const double ShareOfReads = 0.3;

    public IReadOnlyList<StoreRequest> Reads { get; } = [new(StoreRequest.Balances, name)];

    public static TransferModel FromYaml(YamlMap map, int index)
    {
        List<string> accounts = [.. (map.TextsOrNull("accounts") ?? ["1", "2"]).Distinct()];
        if (accounts.Count < 2 || !accounts.TrueForAll(Account().IsMatch))
        {
            throw map.Wrong("accounts", "'accounts' must list at least two names of letters, digits, '-' and '_'");
        }

        return new TransferModel($"t{index + 1}", accounts);
    }

    public Task<string?> TryAsync(StoreTrial trial, CancellationToken cancellation) =>
        trial.CallAsync([Reads[0], Transfer(accounts, 1, trial.Values)], cancellation);

    public string? Misfit(Operation read, IReadOnlyList<Operation> trial)
    {
        var total = Total(trial);
        return read.Value == total ? null : $"the sum of its numbers was {total} before a transfer: only the balances may change";
    }

    public IEnumerable<StoreRequest> Requests(SeededRandom dice, StoreValues values, Func<Operation> last)
    {
        while (true)
        {
            yield return dice.Chance(ShareOfReads) ? Reads[0] : Transfer(dice.Shuffled(accounts), 1 + dice.Next(MaxAmount), values);
        }
    }

    public Operation Understand(Operation operation, string answer, StoreValues values)
    {
        if (operation.IsWrite)
        {
            return operation;
        }

        var numbers = Number().Matches(answer).Select(number => decimal.Parse(number.ValueSpan, CultureInfo.InvariantCulture)).ToList();
        if (numbers.Count == 0)
        {
            return operation with { Answer = StoreClient.Shortened(answer) };
        }

        // Further digits are the rounding errors of balances in floating point.
        return operation with
        {
            Value = numbers.Sum().ToString("0.######", CultureInfo.InvariantCulture),
        };
    }

    public Judgement Judge(string property, IReadOnlyList<Operation> history, IReadOnlyList<Operation> final, TimeProvider time)
    {
        var total = Total(history);
        var reads = history.Where(operation => operation is { Kind: OperationKind.Read, Value: not null, IsTrial: false }).ToList();
        var wrong = reads.FindAll(read => read.Value != total);
        var changed = new AnomalyKind(wrong, "wrong total", $"{wrong.Count} of {reads.Count} reads have another total than {total}");
        var summary = $"the total is {total} in all {reads.Count} reads, between {history.Count(call => call.IsProgress)} transfers";
        return Judgement.Violated(property, [changed, AnomalyKind.Garbled(history)])
            ?? Judgement.Unread(property, final)
            ?? Judgement.Of(Finding.Held(property, summary));
    }

    /// <summary>Returns the total that the trial read just before its acknowledged transfer.</summary>
    private static string? Total(IEnumerable<Operation> history) =>
        history
            .TakeWhile(operation => !operation.IsProgress)
            .Last(operation => operation is { Kind: OperationKind.Read, Value: not null })
            .Value;

    private StoreRequest Transfer(IReadOnlyList<string> pair, int amount, StoreValues values) =>
        new(StoreRequest.Transfer, name, values.Next()) { More = [("{from}", pair[0]), ("{to}", pair[1]), ("{amount}", $"{amount}")] };

    [GeneratedRegex(@"(?<![\w.])-?[0-9]{1,18}(\.[0-9]+)?(?![0-9])")]
    private static partial Regex Number();

    [GeneratedRegex(@"^[A-Za-z0-9_-]+\z")]
    private static partial Regex Account();
}
