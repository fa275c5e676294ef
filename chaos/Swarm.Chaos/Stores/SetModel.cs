using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>Adds values to a set. In the end, every member has all that were acknowledged, and none that was refused.</summary>
internal sealed class SetModel(string name) : IStoreModel
{
    private const int Shown = 2;

    /// <summary>A store may answer before it has replayed its log.</summary>
    private static readonly TimeSpan Replay = TimeSpan.FromSeconds(5);

    public IReadOnlyList<string> Keys => [name];

    public StoreRequest Write(string key, string value) => new(StoreRequest.Add, key, value);

    public StoreRequest Read(string key) => new(StoreRequest.List, key);

    public StoreRequest Next(SeededRandom dice, StoreValues values, Operation? last) => Write(name, values.Next());

    public Judgement Judge(string property, IReadOnlyList<Operation> history, IReadOnlyList<Operation> final, TimeProvider time)
    {
        var adds = history.Where(operation => operation.Kind == OperationKind.Add).ToLookup(add => add.Outcome);
        var lists = final.Where(list => list.Outcome == Outcome.Ok).ToList();
        var copies = lists.SelectMany(list => list.Values!).CountBy(value => value).ToDictionary();
        var acknowledged = adds[Outcome.Ok].ToList();
        var missing = acknowledged.FindAll(add => copies.GetValueOrDefault(add.Value!) < lists.Count);
        var lost = missing.FindAll(add => !copies.ContainsKey(add.Value!));
        var appeared = adds[Outcome.Failed].Where(add => copies.ContainsKey(add.Value!)).ToList();
        (List<Operation> Adds, string Anomaly, string Summary)[] kinds =
        [
            (lost, "lost", $"{lost.Count} of {acknowledged.Count} acknowledged writes are lost"),
            (
                [.. missing.Except(lost)],
                "missing on a member",
                $"{missing.Count - lost.Count} acknowledged writes are missing on some members"
            ),
            (appeared, "refused but stored", $"{appeared.Count} refused writes are stored"),
        ];
        var found = kinds.Where(kind => kind.Adds.Count > 0).ToList();
        if (found.Count == 0)
        {
            var summary =
                $"none of {acknowledged.Count} acknowledged writes is lost; "
                + $"{adds[Outcome.Failed].Count()} refused, {adds[Outcome.Unknown].Count()} unknown";
            return Judgement.Unread(property, final) ?? Judgement.Of(Finding.Held(property, summary));
        }

        var proof = found
            .SelectMany(kind => kind.Adds.Take(Shown).Union(kind.Adds.TakeLast(1)).Select(add => $"{kind.Anomaly}: {add}"))
            .Concat(lists.Select(list => $"{list}: {list.Values!.Count} values"));
        var finding = Finding.Violated(property, string.Join(", ", found.Select(kind => kind.Summary)), proof);
        return new Judgement(finding, found.SelectMany(kind => kind.Adds.Select(add => (add, kind.Anomaly))).ToDictionary())
        {
            Patience = lists.Count == final.Count && lost.Count + appeared.Count > 0 ? Replay : TimeSpan.MaxValue,
        };
    }
}
