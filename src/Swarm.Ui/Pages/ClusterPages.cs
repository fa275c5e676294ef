using Swarm.Api.Sites;
using Swarm.Api.Volumes;
using Swarm.Api.Wire;
using Swarm.Manager.Features.Volumes;
using static Swarm.Ui.Pages.Parts;

namespace Swarm.Ui.Pages;

/// <summary>The picture of the cluster, and the lists of its nodes, volumes and sites.</summary>
internal static class ClusterPages
{
    /// <summary>Maximum number of tasks in the picture of one node.</summary>
    private const int MaxTasks = 200;

    internal static Page Picture { get; } = new("Cluster", "", RenderPicture);

    internal static Page Volumes { get; } = new("Volumes", "volumes", RenderVolumes) { ShowsCopies = true };

    internal static Page Data { get; } = new("Data", "data", RenderData);

    internal static Page Sites { get; } = new("Sites", "sites", RenderSites);

    internal static Page Nodes(bool isReadOnly) => new("Nodes", "nodes", snapshot => RenderNodes(snapshot, isReadOnly));

    private static Html RenderPicture(Snapshot snapshot)
    {
        // Host names need not be unique.
        var tasks = snapshot.Overview.Tasks.ToLookup(task => snapshot.View.Tasks.Find(task.ID)?.NodeId ?? "");
        var nodes = snapshot.Overview.Nodes.Select(node =>
            Html.Of(
                $"""
                <section class="node {node.State}" data-node="{node.Hostname}">
                <h2>{node.Hostname}</h2>
                <p>{node.Role} · {State(node.State)}{(node.Availability == "active" ? "" : " · " + node.Availability)}</p>
                <p class="meters">{Meter("CPU", node.Cpus, node.TotalCpus)}{Meter("Memory", node.Memory, node.TotalMemory)}</p>
                {Tasks(snapshot, [.. tasks[node.ID]])}
                </section>
                """
            )
        );
        var waiting = tasks.Contains("")
            ? Html.Of($"""<section class="node waiting"><h2>Without a node</h2>{Tasks(snapshot, [.. tasks[""]])}</section>""")
            : Html.Empty;
        var notes = snapshot
            .Overview.Services.Where(service => service.Note.Length > 0)
            .Select(service => Html.Of($"<p>{ServiceLink(service.Name)}: {service.Note}</p>"));
        var problems = snapshot
            .Overview.Nodes.Where(node => node.Note.Length > 0)
            .Select(node => Html.Of($"<p>{node.Hostname}: {node.Note}</p>"));
        return $"""
            <div class="bad">{Paragraphs(snapshot.Overview.Notes)}</div>
            <div class="nodes">{nodes}{waiting}</div>{problems}{notes}
            """;
    }

    private static Html Tasks(Snapshot snapshot, List<TaskOverview> tasks)
    {
        var chips =
            from task in tasks.Take(MaxTasks)
            let state = snapshot.View.Tasks.Find(task.ID) is { } stored ? ServicePages.StateOf(snapshot, stored) : task.State
            select Html.Of(
                $"""
                <a class="task {(state == "ready" ? "busy" : ToneOf(state))}" data-task="{task.Name}" title="{state}: {task.Note}"
                href="services/{snapshot.View.Services.Find(task.ServiceID)?.UniqueName}">{task.Name}</a>
                """
            );
        return $"""<div class="tasks">{chips}</div>{More(tasks.Count - MaxTasks)}""";
    }

    private static Html RenderNodes(Snapshot snapshot, bool isReadOnly) =>
        Table(
            snapshot.Overview.Nodes,
            $"This manager knows no nodes yet.",
            Replace(
                Shared.Nodes,
                new()
                {
                    ["State"] =
                    [
                        ("State", node => State(node.State)),
                        ("Availability", node => Text(node.Availability)),
                        ("", node =>
                            !isReadOnly && snapshot.View.Nodes.Find(node.ID) is { } found ? ClusterActions.LinksOf(found) : Html.Empty
                        ),
                        ("Address", node => Text(snapshot.View.Nodes.Find(node.ID)?.Status.Address)),
                        ("Version", node => Text(snapshot.View.Nodes.Find(node.ID)?.Description.EngineVersion)),
                    ],
                    ["CPU"] = [("CPU", node => Text(Shared.Percent(node.Cpus / node.TotalCpus)))],
                    ["Memory"] =
                    [
                        ("Memory", node =>
                            node.Memory is null ? Html.Empty : Html.Of($"{Bytes(node.Memory)} of {Bytes(node.TotalMemory)}")
                        ),
                    ],
                }
            )
        );

    private static Html RenderVolumes(Snapshot snapshot)
    {
        var (volumes, missing) = (snapshot.Copies ?? VolumeSurvey.None).ListIn(snapshot.View);
        var table = Table<ClusterVolume>(
            [.. volumes.Select(volume => ClusterVolumeEndpoints.Write(volume, snapshot.Now))],
            $"No volume is known.",
            Replace(
                Shared.Volumes,
                new()
                {
                    ["State"] = [("State", volume => State(volume.State))],
                    ["Users"] = [("Users", volume => Text(string.Join(", ", volume.Users)))],
                }
            )
        );
        return $"{table}{Paragraphs(snapshot.Copies is null ? ["The nodes have not listed their own volumes yet."] : missing)}";
    }

    private static Html RenderData(Snapshot snapshot) =>
        Table(
            InventoryEndpoints.EntriesOf(snapshot.View, nodeId: null),
            $"No service has data.",
            ("Node", entry => Text(entry.Node)),
            ("Kind", entry => Text(entry.Kind)),
            ("Name", entry => Text(entry.Name)),
            ("Needed by", entry => Text(entry.UsersText())),
            ("Backup", entry => entry.BackedUpAt is null ? Text("never") : Time(entry.BackedUpAt)),
            ("Remains without the node", entry =>
                Html.Of($"""<span class="{ToneOf(entry.Remains)}">{entry.RemainsText(at => $"{at:u}")}</span>""")
            )
        );

    private static Html RenderSites(Snapshot snapshot)
    {
        var addresses = ProxyEndpoints.AddressesOf(snapshot.View, snapshot.Now);
        var table = Table(
            addresses,
            $"No service has the label <code>swarm.http</code>.",
            Replace(SiteColumns.At(snapshot.Now), new() { ["Service"] = [("Service", address => ServiceLink(address.Service))] })
        );
        return $"{table}{Paragraphs(SiteColumns.ProblemsOf(addresses))}";
    }

    private static Html Paragraphs(IEnumerable<string>? sentences) => $"{(sentences ?? []).Select(one => Html.Of($"<p>{one}</p>"))}";
}
