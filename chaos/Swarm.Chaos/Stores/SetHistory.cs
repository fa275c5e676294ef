using Swarm.Chaos.Histories;

namespace Swarm.Chaos.Stores;

/// <summary>Compares the adds of a set with all its lists.</summary>
internal sealed class SetHistory
{
    public const int SmallPage = 30;

    /// <summary>The size of a page is a multiple of 50, and that of a small one a multiple of 5.</summary>
    private const int RoundSize = 50,
        SmallRoundSize = 5;

    /// <summary>The number of lists of one member that show that it no longer grows, although writes go on.</summary>
    private const int EqualLists = 2;

    private readonly List<Operation> _adds;
    private readonly List<Operation> _lists;

    /// <summary>For each listed value, its most copies in one list, and the first list that ended with it.</summary>
    private readonly Dictionary<string, (int Copies, Operation First)> _listed = [];

    /// <param name="history">In the order of the operations' starts.</param>
    /// <param name="final">The last list of each member that answered.</param>
    public SetHistory(IReadOnlyList<Operation> history, IReadOnlyList<Operation> final)
    {
        _adds = [.. history.Where(operation => operation.Kind == OperationKind.Add)];
        _lists = [.. history.Where(operation => operation.Values is not null).OrderBy(list => list.Completed)];
        foreach (var list in _lists)
        {
            foreach (var (value, copies) in list.Values!.CountBy(value => value))
            {
                var known = _listed.GetValueOrDefault(value, (Copies: 0, First: list));
                _listed[value] = (Math.Max(copies, known.Copies), known.First);
            }
        }

        Acknowledged = _adds.FindAll(add => add.Outcome == Outcome.Ok);
        var members = final.SelectMany(list => list.Values!.Distinct()).CountBy(value => value).ToDictionary();
        var missing = Acknowledged.Where(add => members.GetValueOrDefault(add.Value!) < final.Count).ToList();
        Lost = missing.FindAll(add => !members.ContainsKey(add.Value!));
        Partial = missing.FindAll(add => members.ContainsKey(add.Value!));
        Appeared = _adds.FindAll(add => add.Outcome == Outcome.Failed && WasListed(add));
        UsualCopies = CopiesInTrial();
        Duplicated = _adds.FindAll(add => _listed.GetValueOrDefault(add.Value!).Copies > UsualCopies);
    }

    public IReadOnlyList<Operation> Acknowledged { get; }

    /// <summary>The acknowledged adds that no member has in the end.</summary>
    public IReadOnlyList<Operation> Lost { get; }

    /// <summary>Those that only some members have.</summary>
    public IReadOnlyList<Operation> Partial { get; }

    /// <summary>The refused adds that a list has shown.</summary>
    public IReadOnlyList<Operation> Appeared { get; }

    public IReadOnlyList<Operation> Duplicated { get; }

    /// <summary>How often each value was listed before the faults.</summary>
    public int UsualCopies { get; }

    public int Count(Outcome outcome) => _adds.Count(add => add.Outcome == outcome && !add.IsTrial);

    public bool WasListed(Operation add) => _listed.ContainsKey(add.Value!);

    /// <summary>Returns the values that were listed before any client sent them. The application may have had some at its start.</summary>
    public IReadOnlyList<(string Value, Operation List)> Invented()
    {
        var sent = _adds.ToDictionary(add => add.Value!, add => add.Invoked);
        return
        [
            .. _listed
                .Select(pair => (Value: pair.Key, List: pair.Value.First))
                .Where(seen => !seen.List.IsTrial && sent.GetValueOrDefault(seen.Value, TimeSpan.MaxValue) > seen.List.Completed),
        ];
    }

    /// <summary>Returns the round size that the lists reached and never exceeded while values went missing, or <c>null</c>.</summary>
    public int? FullPage()
    {
        if (Lost.Count == 0)
        {
            return null;
        }

        var size = _lists.Max(list => list.Values!.Count);
        var first = _lists.First(list => list.Values!.Count == size);
        var later = _lists.FindAll(list => list.Node == first.Node && list.Completed >= first.Completed);
        var isStuck =
            later[^1].Values!.Count == size
            && later.Count(list => list.Values!.Count == size && list.Invoked < Acknowledged[^1].Invoked) >= EqualLists;
        var unit = size <= SmallPage ? SmallRoundSize : RoundSize;
        return isStuck && size > 0 && size % unit == 0 ? size : null;
    }

    /// <summary>Returns the times for which a member certainly lacked the value of one of some acknowledged adds.</summary>
    public IReadOnlyList<Absence> Absences(IReadOnlyList<Operation> adds) =>
        [.. _lists.GroupBy(list => list.Node).SelectMany(lists => Absences([.. adds], lists))];

    private static List<Absence> Absences(List<Operation> adds, IEnumerable<Operation> lists)
    {
        var found = new Dictionary<(int, TimeSpan), Absence>();
        var states = adds.ConvertAll(add => (Since: (TimeSpan?)add.Completed, WasShown: false));
        foreach (var list in lists)
        {
            var values = list.Values!.ToHashSet();
            foreach (var (i, add) in adds.Index())
            {
                if (values.Contains(add.Value!))
                {
                    states[i] = (null, true);
                }
                else if (add.Completed < list.Invoked && !list.IsTrial)
                {
                    // A single list that lacks a value shows an absence, but not its length.
                    var since = states[i].Since ?? list.Completed;
                    var length = TimeSpan.FromTicks(Math.Max(1, (list.Invoked - since).Ticks));
                    states[i] = (since, states[i].WasShown);
                    found[(i, since)] = new Absence(add, length, states[i].WasShown);
                }
            }
        }

        return [.. found.Values];
    }

    /// <summary>A list may show each value several times, as in `{"id": 70000001, "link": "/orders/70000001"}`.</summary>
    private int CopiesInTrial()
    {
        var sent = _adds.Select(add => add.Value!).ToHashSet();
        var values = _lists.FindLast(list => list.IsTrial)?.Values ?? [];
        return values.Where(sent.Contains).CountBy(value => value).Select(count => count.Value).DefaultIfEmpty(1).Min();
    }
}

/// <param name="WasShown">Whether that member had listed the value before.</param>
internal sealed record Absence(Operation Add, TimeSpan Length, bool WasShown);
