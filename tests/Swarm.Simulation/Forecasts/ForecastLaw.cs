using System.Collections.Concurrent;
using Swarm.Manager.Forecasts;

namespace Swarm.Simulation.Forecasts;

/// <summary>Law 31. It also counts the statements that it has checked, over all seeds.</summary>
internal sealed class ForecastLaw
{
    internal const string Certain = "certain",
        Uncertain = "uncertain";

    internal ConcurrentDictionary<string, int> Counts { get; } = [];

    /// <summary>Each certain statement must come true. About a service without an uncertain one, the forecast must say everything.</summary>
    internal static List<string> Violations(Forecast said, Forecast happened)
    {
        var unsure = said.Slots.Where(slot => !slot.IsCertain).Select(slot => slot.Service).ToHashSet();
        var mayFail = unsure.Union(said.Outages.Where(outage => !outage.IsCertain).Select(outage => outage.Service)).ToHashSet();
        return
        [
            .. Compare(said.Slots.Where(slot => slot.IsCertain), happened.Slots, slot => !unsure.Contains(slot.Service)),
            .. Compare(said.Data.Where(data => !unsure.Contains(data.Service)), happened.Data, data => !unsure.Contains(data.Service)),
            .. Compare(said.Outages.Where(outage => outage.IsCertain), happened.Outages, outage => !mayFail.Contains(outage.Service)),
        ];
    }

    internal void Check(Forecast said, Forecast happened)
    {
        if (Violations(said, happened) is [_, ..] violations)
        {
            Assert.Fail($"law 31:\n  {string.Join("\n  ", violations)}");
        }

        foreach (var slot in said.Slots)
        {
            Count(slot.IsCertain ? Certain : Uncertain);
            Count(
                slot.IsCertain
                    ? $"{slot.Action}"
                    : $"uncertain and {(happened.Slots.Contains(slot with { IsCertain = true }) ? "right" : "wrong")}"
            );
        }

        said.Data.Intersect(happened.Data).ToList().ForEach(data => Count($"{data.Fate}"));
        said.Outages.Where(outage => outage.IsCertain)
            .ToList()
            .ForEach(outage => Count(outage.Lasts ? "lasting outage" : "passing outage"));
    }

    private static IEnumerable<string> Compare<T>(IEnumerable<T> said, IEnumerable<T> happened, Func<T, bool> mustBeSaid) =>
        [
            .. said.Except(happened).Select(statement => $"did not happen: {statement}"),
            .. happened.Where(mustBeSaid).Except(said).Select(statement => $"was not said: {statement}"),
        ];

    private void Count(string what) => Counts.AddOrUpdate(what, 1, (_, count) => count + 1);
}
