using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <summary>The sentences on what the lists of a forecast do not show.</summary>
internal static class Caveats
{
    internal const string Unfinished = "The change has too many steps for a dry run, so the list shows only the first ones.";

    private const int MaxNamed = 3;

    internal static IEnumerable<string> OfChanging(IEnumerable<string> services) =>
        About(services, named => $"The cluster is changing already ({named}). The list includes those changes, and the result may differ.");

    /// <summary>Names the uncertain services that no line shows as such, like one whose waiting task may win a race for room.</summary>
    internal static IEnumerable<string> OfRaces(Forecast forecast) =>
        About(forecast.UncertainServices.Except(forecast.Slots.Where(slot => !slot.IsCertain).Select(slot => slot.Service)), named =>
            $"Depending on timing, further tasks of {named} may start or move."
        );

    /// <summary>An update that is given up may leave every task where it was, which must not look like a success.</summary>
    internal static IEnumerable<string> OfEnds(StoreView before, StoreView after)
    {
        var ofServices =
            from service in after.Services
            where service.Update is { } update && !IsSame(update, before.Services.Find(service.Id)?.Update)
            orderby service.UniqueName
            select EndOf(service);
        var ofStacks =
            from deployment in after.Deployments
            where deployment.FailedAt is not null && before.Deployments.Find(deployment.Id)?.FailedAt is null
            select $"The deployment of {deployment.Stack} would fail: {deployment.Cause}";
        return ofServices.OfType<string>().Concat(ofStacks);
    }

    /// <summary>Returns one sentence, or none if there are no services.</summary>
    private static IEnumerable<string> About(IEnumerable<string> services, Func<string, string> sentence)
    {
        var names = services.Distinct().Order(StringComparer.Ordinal).ToList();
        var others = names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "";
        return names.Count > 0 ? [sentence(string.Join(", ", names.Take(MaxNamed)) + others)] : [];
    }

    private static bool IsSame(ServiceUpdate update, ServiceUpdate? earlier) =>
        (update.StartedAt, update.Phase) == (earlier?.StartedAt, earlier?.Phase);

    private static string? EndOf(Service service) =>
        service.Update switch
        {
            { Phase: UpdatePhase.Completed, Cause: UpdateCause.None } => null,
            { Phase: UpdatePhase.Holding } => $"The update of {service.UniqueName} would hold at its canaries until it is promoted.",
            _ => $"The update of {service.UniqueName} would not complete: {service.UpdateStatus!.Message}",
        };
}
