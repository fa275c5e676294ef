using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Swarm.Manager.Forecasts;

namespace Swarm.Simulation.Forecasts;

/// <summary>Law 31. It also counts the statements that it has checked, over all seeds.</summary>
internal sealed partial class ForecastLaw
{
    internal const string Certain = "certain",
        Uncertain = "uncertain";

    internal ConcurrentDictionary<string, int> Counts { get; } = [];

    /// <summary>Each certain statement must come true. About a service that is not uncertain, the forecast must say everything.</summary>
    internal static List<string> Violations(Forecast said, Forecast happened)
    {
        var slots = said.Slots.Where(slot => slot.IsCertain).Select(WithoutFactsOfCopies);
        return
        [
            .. Compare(slots, happened.Slots.Select(WithoutFactsOfCopies), slot => IsCertain(slot.Service)),
            .. Compare(said.Data.Where(data => data.IsCertain), happened.Data, data => IsCertain(data.Service)),
            .. Compare(said.Outages.Where(outage => outage.IsCertain), happened.Outages, MustBeSaid),
        ];

        bool IsCertain(string service) => !said.UncertainServices.Contains(service);

        bool MustBeSaid(Outage outage) => IsCertain(outage.Service) && !said.Outages.Contains(outage with { IsCertain = false });
    }

    internal void Check(string command, Forecast said, Forecast happened)
    {
        if (Violations(said, happened) is [_, ..] violations)
        {
            Assert.Fail($"law 31:\n  {string.Join("\n  ", violations)}");
        }

        foreach (var slot in said.Slots)
        {
            Count(slot.IsCertain ? Certain : Uncertain);
            Count($"{command}: {(slot.IsCertain ? Certain : Uncertain)}");
            Count(
                slot.IsCertain
                    ? $"{slot.Action}"
                    : $"uncertain and {(happened.Slots.Contains(slot with { IsCertain = true }) ? "right" : "wrong")}"
            );
        }

        Count(said.UncertainServices.Count == 0 ? "exact dry runs" : "dry runs with an uncertain service");
        said.Data.Intersect(happened.Data).ToList().ForEach(data => Count($"{data.Fate}"));
        said.Outages.Where(outage => outage.IsCertain)
            .ToList()
            .ForEach(outage => Count(outage.Lasts ? "lasting outage" : "passing outage"));
    }

    /// <summary>Only a node knows the size and age of a spare copy that a reason names, and a dry run asks none.</summary>
    private static SlotChange WithoutFactsOfCopies(SlotChange slot) => slot with { Reason = FactsOfCopy().Replace(slot.Reason, "") };

    [GeneratedRegex(@" \([^()]*, last written [^()]*\)")]
    private static partial Regex FactsOfCopy();

    private static IEnumerable<string> Compare<T>(IEnumerable<T> said, IEnumerable<T> happened, Func<T, bool> mustBeSaid) =>
        [
            .. said.Except(happened).Select(statement => $"did not happen: {statement}"),
            .. happened.Where(mustBeSaid).Except(said).Select(statement => $"was not said: {statement}"),
        ];

    private void Count(string what) => Counts.AddOrUpdate(what, 1, (_, count) => count + 1);
}
