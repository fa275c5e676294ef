using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Scheduling.Explanations;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Forecasts;

/// <param name="IsWarning">Whether it tells of a task that waits, of data that stays behind, or of an outage.</param>
public sealed record ForecastLine(string Text, bool IsWarning);

/// <summary>Puts a forecast into the sentences that the command, the API and the page show.</summary>
/// <param name="before">The state before the change, which still has the names of removed nodes.</param>
public sealed class ForecastText(StoreView before)
{
    /// <summary>Beyond this number, tasks and nodes are counted instead of named, and the sentences for a service become one.</summary>
    private const int MaxNamed = NameList.MaxNamed;

    private readonly VolumeMap _map = new(before);

    /// <summary>Returns at least one line. The warnings come last, where a terminal still shows them after a long list.</summary>
    public IReadOnlyList<ForecastLine> LinesOf(Forecast forecast)
    {
        var slots = forecast.Slots.OrderBy(slot => slot.Service, StringComparer.Ordinal).ThenBy(slot => slot.Slot);
        var data = forecast.Data.OrderBy(item => item.Service, StringComparer.Ordinal).ThenBy(item => item.Name, StringComparer.Ordinal);
        var ofSlots = slots
            .GroupBy(slot => (slot.Service, slot.Action, slot.Reason, slot.KeepsRunning, slot.IsCertain, slot.FromNodeId.Length > 0))
            .SelectMany(alike => ByNodes(alike, slot => (slot.FromNodeId, slot.ToNodeId)))
            .Select(LineOf);
        var ofData = data.GroupBy(item => (item.Service, item.Fate, item.IsCertain))
            .SelectMany(alike => ByNodes(alike, item => (item.FromNodeId, item.ToNodeId)))
            .Select(LineOf);
        var ofOutages = forecast.Outages.OrderBy(outage => outage.Service, StringComparer.Ordinal).Select(LineOf);
        return
        [
            .. ofSlots
                .Concat(ofData)
                .Concat(ofOutages)
                .OrderBy(line => line.IsWarning)
                .Select(line => line with { Text = TerminalText.Printable(line.Text) })
                .DefaultIfEmpty(new ForecastLine("No task would start, move or stop", IsWarning: false)),
        ];
    }

    /// <summary>Splits changes into those that have the same nodes, unless that would take too many sentences.</summary>
    private List<List<T>> ByNodes<T>(IEnumerable<T> alike, Func<T, (string From, string To)> nodesOf)
    {
        var parts = alike
            .GroupBy(nodesOf)
            .OrderBy(part => _map.NameOfNode(part.Key.From), StringComparer.Ordinal)
            .ThenBy(part => _map.NameOfNode(part.Key.To), StringComparer.Ordinal)
            .Select(part => part.ToList())
            .ToList();
        return parts.Count <= MaxNamed ? parts : [alike.ToList()];
    }

    private ForecastLine LineOf(List<SlotChange> slots)
    {
        var first = slots[0];
        var (source, target) = (NodesOf(slots.Select(slot => slot.FromNodeId)), NodesOf(slots.Select(slot => slot.ToNodeId)));
        var deed = first switch
        {
            { Action: SlotAction.Start } => $"start on {target}",
            { Action: SlotAction.Replace } => $"be replaced on {target}",
            { Action: SlotAction.Move } => $"move from {source} to {target}",
            { Action: SlotAction.Stop, FromNodeId: "" } => "no longer wait for a node",
            { Action: SlotAction.Stop } => $"stop on {source}",
            { FromNodeId: "" } => "wait for a node",
            { KeepsRunning: true } => $"keep running on {source} and wait for a replacement",
            _ => $"stop on {source} and wait for a node",
        };
        var reason = first.Reason.Length > 0 ? $": {first.Reason}" : "";
        return new($"{TasksOf(slots)} {Would(first.IsCertain)} {deed}{reason}", IsWarning: first.Action == SlotAction.Wait);
    }

    private ForecastLine LineOf(List<DataChange> data)
    {
        var (source, target) = (NodesOf(data.Select(item => item.FromNodeId)), NodesOf(data.Select(item => item.ToNodeId)));
        var names = data.Select(item => item.Name).Distinct().ToList();
        var named = NameList.Of(names.Count > MaxNamed ? [.. names.Take(MaxNamed), $"{names.Count - MaxNamed} more"] : names);
        var subject = $"Data of {data[0].Service} {Would(data[0].IsCertain)}";
        return data[0].Fate == DataFate.Moves
            ? new($"{subject} move from {source} to {target}: {named}", IsWarning: false)
            : new($"{subject} stay behind on {source}, and no new task would get it: {named}", IsWarning: true);
    }

    private static ForecastLine LineOf(Outage outage)
    {
        var fate = outage.Lasts ? "be left without a running task" : "have no running task for a while";
        return new($"Service {outage.Service} {Would(outage.IsCertain)} {fate}", IsWarning: true);
    }

    private static string Would(bool isCertain) => isCertain ? "would" : "would probably";

    private static string TasksOf(List<SlotChange> slots) =>
        slots switch
        {
            [{ Slot: 0 } only] => $"A task of {only.Service}",
            [{ Slot: 0 }, ..] or { Count: > MaxNamed } => $"{slots.Count} tasks of {slots[0].Service}",
            _ => NameList.Of([.. slots.Select(slot => $"{slot.Service}.{slot.Slot}")]),
        };

    private string NodesOf(IEnumerable<string> ids)
    {
        var names = ids.Distinct().Select(_map.NameOfNode).Order(StringComparer.Ordinal).ToList();
        return names.Count > MaxNamed ? $"{names.Count} nodes" : NameList.Of(names);
    }
}
