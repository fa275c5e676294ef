using Swarm.Api.Client;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Stores;

/// <summary>Adds values to a set. In the end, every member has all that were acknowledged. No list has what was not added.</summary>
internal sealed class SetModel(string name) : IStoreModel
{
    /// <summary>The trial writes more values than most pages of a list have, unless that takes long.</summary>
    private const int TrialValues = 101;

    private static readonly TimeSpan TrialTime = TimeSpan.FromSeconds(3);

    /// <summary>A slow workload takes up to this time to exceed the small pages, so that a stuck queue is not taken for one.</summary>
    private static readonly TimeSpan SlowTrialTime = TimeSpan.FromSeconds(30);

    /// <summary>A store may answer before it has replayed its log.</summary>
    public static readonly TimeSpan Replay = TimeSpan.FromSeconds(5);

    public bool AllowsDuplicates { get; init; }

    /// <summary>How long a list may lack an acknowledged value. Without it, only values that a member has shown must stay.</summary>
    public TimeSpan? Late { get; init; }

    public IReadOnlyList<StoreRequest> Reads => [new(StoreRequest.List, name)];

    public static SetModel FromYaml(YamlMap map, int index) =>
        new($"s{index + 1}")
        {
            AllowsDuplicates = map.Says("duplicates", "allow"),
            Late = map.ReadOrNull("late", Units.Duration, Units.ADuration),
        };

    public Task<string?> TryAsync(StoreTrial trial, CancellationToken cancellation)
    {
        var start = trial.Time.GetTimestamp();
        var adds = Enumerable
            .Range(0, TrialValues)
            .Skip(trial.Earlier.Count(operation => operation.IsProgress))
            .TakeWhile(done => done == 0 || Fits(done, done > SetHistory.SmallPage ? TrialTime : SlowTrialTime));
        return trial.CallAsync(adds.Select(_ => Add(trial.Values)), cancellation);

        bool Fits(int done, TimeSpan limit) =>
            trial.Spec.Every * (done + 1) <= limit * trial.Spec.Clients && trial.Time.GetElapsedTime(start) < limit;
    }

    public string? Misfit(Operation read, IReadOnlyList<Operation> trial)
    {
        var adds = trial.Where(operation => operation.IsProgress).ToList();
        var missing = adds.ExceptBy(read.Values!, add => add.Value).ToList();
        if (missing.Count == 0)
        {
            return null;
        }

        return $"it lacks the value of {missing[0]}, and has {adds.Count - missing.Count} of {adds.Count}: 'list' must return all pages";
    }

    public IEnumerable<StoreRequest> Requests(SeededRandom dice, StoreValues values, Func<Operation> last)
    {
        while (true)
        {
            yield return Add(values);
        }
    }

    public Operation Understand(Operation operation, string answer, StoreValues values) =>
        operation.IsWrite ? operation : operation with { Values = values.In(answer) };

    public Judgement Judge(string property, IReadOnlyList<Operation> history, IReadOnlyList<Operation> final, TimeProvider time)
    {
        var lists = final.Where(list => list.Outcome == Outcome.Ok).ToList();
        var set = new SetHistory([.. history.Union(lists)], lists);
        var absences = set.Absences([.. set.Acknowledged.Except(set.Lost).Except(set.Partial)]);
        var lasting = Lasting(set, absences);
        if (lasting.All(kind => kind.Operations.Count == 0) && set.FullPage() is { } size)
        {
            var reason = $"the lists stopped growing at exactly {size} values: the application is stuck, or 'list' returns only one page";
            return Judgement.Open(Finding.Unknown(property, reason));
        }

        AnomalyKind[] pending =
        [
            new(set.Lost, "lost", $"{set.Lost.Count} of {set.Acknowledged.Count} acknowledged writes are lost"),
            new(set.Partial, "missing on a member", $"{Writes(set.Partial.Count, "acknowledged ")} missing on some members"),
        ];
        var sizes = lists.Select(list => $"{list}: {Plural.Of(list.Values!.Count, "value")}");
        if (Judgement.Violated(property, [.. pending, .. lasting], sizes) is { } violated)
        {
            var missing = set.Lost.Count + set.Partial.Count;
            if (missing == 0 || (lists.Count == final.Count && IsOverdue(set)))
            {
                return violated;
            }

            var waiting = Finding.Unknown(
                property,
                $"{missing} of {set.Acknowledged.Count} acknowledged writes are missing, and may still appear"
            );
            return violated with
            {
                Meanwhile = Judgement.Violated(property, lasting) ?? Judgement.Of(waiting),
                IsLostEverywhere = Late is null && set.Lost.Count > 0 && lists.Count == final.Count,
            };
        }

        string[] excused = set.Duplicated.Count == 0 ? [] : [$"{Plural.Of(set.Duplicated.Count, "duplicate")} in {property}"];
        return Judgement.Unread(property, final) ?? Judgement.Of(Finding.Held(property, Summary(set, absences)) with { Excused = excused });
    }

    private static string Writes(int count, string kind = "") => Plural.Of(count, $"{kind}write is", $"{kind}writes are");

    private static string Invisible(IReadOnlyList<Absence> absences) =>
        $"{Plural.Of(absences.DistinctBy(absence => absence.Add.Value).Count(), "value was", "values were")} invisible for up to "
        + $"{absences.Select(absence => absence.Length).DefaultIfEmpty().Max().TotalSeconds:0.00} s";

    private static string Summary(SetHistory set, IReadOnlyList<Absence> absences) =>
        $"none of {set.Acknowledged.Count} acknowledged writes is lost; "
        + $"{set.Count(Outcome.Failed)} refused, {set.Count(Outcome.Unknown)} unknown"
        + (set.Duplicated.Count == 0 ? "" : $", {set.Duplicated.Count} stored more than once")
        + (set.UsualCopies == 1 ? "" : $"; each value is listed {set.UsualCopies} times, also before the faults")
        + (absences.Count == 0 ? "" : "; " + Invisible(absences));

    private StoreRequest Add(StoreValues values) => new(StoreRequest.Add, name, values.Next());

    /// <summary>Returns the anomalies that no later list can undo.</summary>
    private AnomalyKind[] Lasting(SetHistory set, IReadOnlyList<Absence> absences)
    {
        var late = absences.Where(absence => Late is null ? absence.WasShown && absence.Length > Replay : absence.Length > Late).ToList();
        var invented = set.Invented();
        return
        [
            new(set.Appeared, "refused but stored", $"{Writes(set.Appeared.Count, "refused ")} stored"),
            new(
                AllowsDuplicates ? [] : set.Duplicated,
                "duplicated",
                $"{Writes(set.Duplicated.Count)} stored more than once",
                "Each was sent once. Give repeated requests an idempotency key, or set 'duplicates: allow'."
            ),
            new(
                [.. invented.Select(value => value.List)],
                "invented",
                $"{Plural.Of(invented.Count, "listed value")} had not been sent, such as {invented.FirstOrDefault().Value}"
            ),
            new(
                [.. late.Select(absence => absence.Add)],
                "invisible",
                $"{Invisible(late)} (limit {(Late ?? Replay).TotalSeconds:0.##} s)",
                "They were there in the end. 'late' sets how long a list may lack an acknowledged value."
            ),
        ];
    }

    /// <summary>A value that no list has shown may still wait in a queue.</summary>
    private bool IsOverdue(SetHistory set) =>
        Late is null
            ? set.Absences(set.Lost).Any(absence => absence.WasShown && absence.Length > Replay)
            : set.Absences([.. set.Lost, .. set.Partial]).Any(absence => absence.Length > Late + Replay);
}
