using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Stores;

namespace Swarm.Chaos.Tests.Stores;

/// <summary>Damages correct histories. Each damage must be noticed, and called by its name.</summary>
public sealed class MutationTests
{
    private const int Seeds = 6;
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(2);

    private static readonly Dictionary<string, IStoreModel> Models = new()
    {
        ["set"] = new SetModel("s"),
        ["prompt set"] = new SetModel("s") { Late = TimeSpan.Zero },
        ["queue"] = new SetModel("s") { AllowsDuplicates = true, Late = TimeSpan.FromMinutes(1) },
        ["register"] = new RegisterModel(["r"], canSwap: true),
        ["transfer"] = new TransferModel("t", ["1", "2"]),
        ["lock"] = new LockModel("l", null, hasUse: false),
        ["lease"] = new LockModel("l", Lease, hasUse: true),
    };

    private static readonly Dictionary<string, Action<History>> Damages = new()
    {
        ["a value is never stored"] = history => history.Hide(from: 0, to: 99),
        ["a value is dropped later"] = history => history.Hide(from: 20, to: 99),
        ["a value is away for long"] = history => history.Hide(from: 15, to: 39),
        ["a value arrives late"] = history => history.Hide(from: 0, to: 30),
        ["one list is empty"] = history => history.Change(history.Middle, list => list with { Values = [] }),
        ["one list has a value twice"] = history => history.Show(history.Middle, history.Early.Value!),
        ["the last list has a value twice"] = history => history.Show(history.All[^1], history.Early.Value!),
        ["one list has a stranger"] = history => history.Show(history.Middle, "70999999"),
        ["one list knows the future"] = history => history.Show(history.Middle, history.Latest.Value!),
        ["one list has a refused value"] = history => history.Show(history.Middle, history.Refused.Value!),
        ["a stored value is refused"] = history => history.Change(history.Early, add => add with { Outcome = Outcome.Failed }),
        ["a refusal is acknowledged"] = history => history.Change(history.Refused, call => call with { Outcome = Outcome.Ok }),
        ["a write is not recorded"] = history => history.All.Remove(history.Early),
        ["a read is old"] = history => history.Answer(history.Early.Value!),
        ["a read knows the future"] = history => history.Answer(history.Latest.Value!),
        ["a read has a refused value"] = history => history.Answer(history.Refused.Value!),
        ["a read has a stranger"] = history => history.Answer("70999999"),
        ["a read has two values"] = history => history.Answer("70000001 70000002"),
        ["a read is empty"] = history => history.Answer(""),
        ["a read is null"] = history => history.Answer("null"),
        ["a cent is missing"] = history => history.Answer("id 1: 49.99, id 2: 50"),
        ["money appears"] = history => history.Answer("id 1: 51, id 2: 50"),
        ["a sign flips"] = history => history.Answer("id 1: -50, id 2: 50"),
        ["an empty account is missing"] = history => history.Answer("id 2: 100"),
        ["a rival gets the lock"] = history => history.All.Add(history.Early with { Value = "rival" }),
        ["a release is not recorded"] = history =>
            history.All.RemoveAll(call => call.Kind == OperationKind.Release && call.Value == history.Early.Value),
        ["an old holder works"] = history => history.All.Add(history.Latest with { Kind = OperationKind.Use, Value = history.Early.Value }),
    };

    [Fact]
    public void Correct_histories_hold() =>
        Assert.All(Models.Keys.SelectMany(Histories), history => Assert.Equal(Verdict.Held, history.Judge().Finding.Verdict));

    [Fact]
    public void Lock_without_a_lease_is_not_left_to_an_owner_without_an_answer() =>
        Assert.All(Histories("lock"), history => Assert.InRange(history.Latest.Invoked.TotalSeconds, 20, 41));

    [Fact]
    public void First_holder_outstays_its_lease_whatever_the_seed()
    {
        var granted = Histories("lease").First().Early;
        var holds = Enumerable
            .Range(1, 20)
            .Select(seed => Models["lease"].Requests(new SeededRandom((ulong)seed), new StoreValues(0), () => granted).ElementAt(2).After);
        Assert.All(holds, hold => Assert.True(hold > Lease && hold <= Models["lease"].FirstRound));
    }

    [Fact]
    public void Holder_keeps_its_lock_until_the_store_is_back()
    {
        var last = Histories("lock").First().Early;
        using var requests = Models["lock"].Requests(new SeededRandom(1), new StoreValues(0), () => last).GetEnumerator();
        foreach (
            var (outcome, isUnsent) in new[]
            {
                (Outcome.Ok, false),
                (Outcome.Unknown, false),
                (Outcome.Failed, true),
                (Outcome.Failed, false),
            }
        )
        {
            Assert.True(requests.MoveNext() && requests.Current.Verb == StoreRequest.Acquire);
            last = last with { Outcome = outcome, IsUnsent = isUnsent };
        }

        Assert.True(requests.MoveNext() && requests.Current.Verb == StoreRequest.Release);
    }

    /// <param name="anomaly">Empty if the model allows the damage.</param>
    [Theory]
    [InlineData("set", "a value is never stored", "lost")]
    [InlineData("set", "a value is dropped later", "lost")]
    [InlineData("set", "a value is away for long", "invisible")]
    [InlineData("set", "a value arrives late", "")]
    [InlineData("set", "one list has a value twice", "duplicated")]
    [InlineData("set", "the last list has a value twice", "duplicated")]
    [InlineData("set", "one list has a stranger", "invented")]
    [InlineData("set", "one list knows the future", "invented")]
    [InlineData("set", "one list has a refused value", "refused but stored")]
    [InlineData("set", "a stored value is refused", "refused but stored")]
    [InlineData("set", "a refusal is acknowledged", "lost")]
    [InlineData("set", "a write is not recorded", "invented")]
    [InlineData("prompt set", "a value arrives late", "invisible")]
    [InlineData("prompt set", "one list is empty", "invisible")]
    [InlineData("queue", "a value is away for long", "")]
    [InlineData("queue", "one list has a value twice", "")]
    [InlineData("queue", "a value is dropped later", "lost")]
    [InlineData("register", "a read is old", "stale")]
    [InlineData("register", "a read is empty", "stale")]
    [InlineData("register", "a read knows the future", "not linearizable")]
    [InlineData("register", "a read has a refused value", "not linearizable")]
    [InlineData("register", "a read has a stranger", "not linearizable")]
    [InlineData("register", "a read has two values", "wrong answer")]
    [InlineData("register", "a read is null", "wrong answer")]
    [InlineData("transfer", "a cent is missing", "wrong total")]
    [InlineData("transfer", "money appears", "wrong total")]
    [InlineData("transfer", "a sign flips", "wrong total")]
    [InlineData("transfer", "an empty account is missing", "wrong total")]
    [InlineData("transfer", "a read is empty", "wrong answer")]
    [InlineData("transfer", "a read is null", "wrong answer")]
    [InlineData("lock", "a rival gets the lock", "second holder")]
    [InlineData("lock", "a release is not recorded", "second holder")]
    [InlineData("lease", "a rival gets the lock", "second holder")]
    [InlineData("lease", "an old holder works", "old holder")]
    public void Damage_is_noticed(string model, string damage, string anomaly)
    {
        foreach (var history in Histories(model))
        {
            var before = history.Judge().Finding.Summary;
            Damages[damage](history);
            var (finding, anomalies) = history.Judge();
            Assert.NotEqual(before, finding.Summary);
            Assert.Equal(anomaly.Length == 0 ? Verdict.Held : Verdict.Violated, finding.Verdict);
            Assert.Contains(anomaly, anomalies.Values.DefaultIfEmpty(""));
        }
    }

    private static IEnumerable<History> Histories(string model) =>
        Enumerable
            .Range(1, Seeds)
            .Select(seed => new History(Models[model], new CorrectStore(Models[model], seed, model == "lease" ? Lease : null).Run()));

    private sealed record History(IStoreModel Model, List<Operation> All)
    {
        public Operation Early { get; } = All.First(call => call.IsProgress);
        public Operation Latest => All.Last(call => call.IsProgress);
        public Operation Refused => All.First(call => call is { IsWrite: true, Outcome: Outcome.Failed });
        public Operation Middle => All.First(call => call is { IsWrite: false, Outcome: Outcome.Ok, Invoked.TotalSeconds: > 20 });

        public Judgement Judge() => Model.Judge("", All, All[^Model.Reads.Count..], TimeProvider.System);

        public void Change(Operation operation, Func<Operation, Operation> change) => All[All.IndexOf(operation)] = change(operation);

        public void Show(Operation list, string value) => Change(list, _ => list with { Values = [.. list.Values!, value] });

        public void Answer(string text) => Change(Middle, read => Model.Understand(read with { Value = null }, text, new StoreValues(0)));

        public void Hide(int from, int to)
        {
            foreach (var list in All.FindAll(call => !call.IsWrite && call.Invoked.TotalSeconds > from && call.Invoked.TotalSeconds < to))
            {
                Change(list, _ => list with { Values = [.. list.Values!.Where(value => value != Early.Value)] });
            }
        }
    }
}
