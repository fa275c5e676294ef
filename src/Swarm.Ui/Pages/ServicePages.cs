using Swarm.Api.Services;
using Swarm.Api.Wire;
using Swarm.Manager.Control;
using Swarm.Manager.Forecasts;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Ui.Pages.Parts;
using static Swarm.Ui.Pages.ServiceSettings;
using Service = Swarm.Model.Service;

namespace Swarm.Ui.Pages;

/// <summary>The list of services, one service with its updates, tasks and log, and the shell of a task.</summary>
internal static class ServicePages
{
    /// <summary>Number of earlier lines of each task that are shown, and that are searched.</summary>
    internal const int Tail = 100,
        SearchedTail = 10_000;

    private const string Section = "services";

    internal static Page List { get; } = new("Services", Section, RenderList);

    internal static Page Of(Service service, PlanQueue plans, bool isReadOnly)
    {
        var placement = new PlacementPart(plans);
        return new(service.Spec.Annotations.Name, Section, snapshot => Render(snapshot, service.Id, placement, isReadOnly))
        {
            ServiceId = service.Id,
            Fixed = $"""
                <h2>Log</h2>
                <form id="search" class="line">
                <input type="search" aria-label="Text in the log" autocapitalize="off"><button>Search</button>
                <label><input id="hold" type="checkbox">Hold</label>
                </form>
                <pre id="log" data-source="logs/{service.Id}" tabindex="0" role="region" aria-label="Log"></pre>
                <p id="dropped" class="busy"></p>
                <p class="muted">
                The log begins with the last {Tail} lines of each task, and a search covers the last {SearchedTail}.
                </p>
                """,
        };
    }

    internal static Page ShellOf(SwarmTask task) =>
        new($"Shell in {NameOf(task)}", Section, snapshot => Where(snapshot, task))
        {
            ServiceId = task.ServiceId,
            Fixed = $"""
                <link rel="stylesheet" href="/xterm.css">
                <p class="actions"><button id="interrupt">Ctrl-C</button><span class="muted">Shift-Tab leaves the terminal.</span></p>
                <div id="terminal"></div>
                """,
        };

    private static Html RenderList(Snapshot snapshot)
    {
        var stacks = snapshot.Overview.Services.ToLookup(service =>
            snapshot.View.Services.Find(service.ID)?.Spec.Annotations.Labels.GetValueOrDefault(StackName.Label)
        );
        if (stacks.All(stack => stack.Key is null))
        {
            return TableOf(snapshot, snapshot.Overview.Services);
        }

        var sections = stacks
            .OrderBy(stack => stack.Key is null)
            .ThenBy(stack => stack.Key, StringComparer.Ordinal)
            .Select(stack => Html.Of($"{HeadingOf(stack.Key)}{TableOf(snapshot, [.. stack])}"));
        return $"{sections}";

        Html HeadingOf(string? stack) => stack is null ? Html.Of($"<h2>In no stack</h2>") : StackPages.HeadingOf(snapshot.View, stack);
    }

    private static Html TableOf(Snapshot snapshot, IReadOnlyCollection<ServiceOverview> services) =>
        Table(
            services,
            $"There are no services. Create one with <code>swarm service create</code>.",
            Replace(
                Shared.Services,
                new()
                {
                    ["Service"] = [("Service", service => ServiceLink(service.Name))],
                    ["Replicas"] =
                    [
                        ("Replicas", Replicas),
                        ("Image", service => Text(ImageOf(snapshot.View.Services.Find(service.ID)?.Spec).Split('@')[0])),
                    ],
                    ["Req/s"] = [("Requests/s", service => Html.Of($"{service.Requests:0.0}"))],
                }
            )
        );

    private static Html Render(Snapshot snapshot, string id, PlacementPart placement, bool isReadOnly)
    {
        if (
            snapshot.View.Services.Find(id) is not { } service
            || snapshot.Overview.Services.FirstOrDefault(one => one.ID == id) is not { } row
        )
        {
            return $"""<p class="banner">This service was removed.</p>""";
        }

        var (image, previous) = (ImageOf(service.Spec), ImageOf(service.PreviousSpec));

        // The rest of such a note stands in the table of tasks.
        var isRepeated = service.UpdateStatus is { Message: [_, ..] message } && row.Note.StartsWith(message, StringComparison.Ordinal);
        var facts = Facts(
            ("Replicas", Replicas(row)),
            ("Note", Text(isRepeated ? "" : row.Note)),
            ("Image", Text(image)),
            ("Previous image", Text(previous == image ? "" : previous)),
            ("Addresses", Text(SiteLabels.Find(service.Spec) is { } site ? string.Join(", ", site.Addresses) : "")),
            ("Ports", Lines(PortsOf(service.Endpoint.Ports))),
            ("Last update", service.UpdateStatus is { } update ? UpdateOf(snapshot.View, update, service.Update) : Html.Empty)
        );
        return $"""
            {facts}
            <p class="actions">{(isReadOnly ? Html.Empty : ClusterActions.LinksOf(service))}</p>
            <h2>Tasks</h2>{TasksOf(snapshot, service, isReadOnly)}
            <h2>Placement</h2>{placement.Render(snapshot, service)}
            <h2>History</h2>{HistoryOf(snapshot.View, service, isReadOnly)}
            <div class="halves">
            <section><h2>Timeline</h2>{Timeline.Of(snapshot.View, service)}</section>
            <section><h2>Settings</h2>{ServiceSettings.Of(snapshot.View, service.Spec, isReadOnly)}</section>
            </div>
            """;
    }

    private static Html HistoryOf(StoreView view, Service service, bool isReadOnly) =>
        Table<Api.Wire.ServiceRevision>(
            [.. RevisionEndpoints.HistoryOf(view, service).Reverse()],
            Html.Empty,
            ("Revision", revision => Text(revision.Current ? $"{revision.Revision} (current)" : $"{revision.Revision}")),
            ("Created", revision => Time(revision.CreatedAt)),
            ("Author", revision => Text(revision.Author)),
            ("Image", revision => Text(revision.Image?.Split('@')[0])),
            ("Changes", revision => Text(string.Join(", ", revision.Changes))),
            ("Outcome", revision => State(revision.Rejected ? "rejected" : revision.Outcome)),
            ("", revision => isReadOnly ? Html.Empty : ClusterActions.LinkOf(service, revision.Revision))
        );

    /// <summary>Lists the tasks by slot, newest first. Those that have ended and were replaced are left to the timeline.</summary>
    private static Html TasksOf(Snapshot snapshot, Service service, bool isReadOnly)
    {
        var freshness = new TaskFreshness(service, snapshot.View);
        var rows = snapshot.Overview.Tasks.Where(task => task.ServiceID == service.Id).ToDictionary(task => task.ID);
        var shared = Shared.Tasks.Select(column => new OverviewColumn<SwarmTask>(column.Name, task =>
            rows.TryGetValue(task.Id, out var row) ? column.Text(row) : ""
        ));
        return Table<SwarmTask>(
            [
                .. snapshot
                    .View.TasksOfService(service.Id)
                    .Where(task => rows.ContainsKey(task.Id) || !task.Status.State.IsTerminal())
                    .OrderBy(task => task.Slot)
                    .ThenByDescending(task => task.Meta.CreatedAt),
            ],
            $"This service has no tasks.",
            Replace(
                shared,
                new()
                {
                    ["Task"] = [("Task", task => Text(NameOf(task) + (freshness.IsUpToDate(task) ? "" : " (old)")))],
                    ["Node"] = [("Node", task => Text(snapshot.View.Nodes.Find(task.NodeId)?.Description.Hostname))],
                    ["State"] = [("State", task => State(StateOf(snapshot, task))), ("Since", task => Time(task.Status.Timestamp))],
                    ["Restarts"] = [],
                    ["Note"] =
                    [
                        ("Note", task => Text(rows.GetValueOrDefault(task.Id)?.Note ?? task.Status.Cause)),
                        ("", task => HasShell(task) ? Html.Of($"""<a href="shell/{task.Id}">Shell</a>""") : Html.Empty),
                    ],
                }
            )
        );

        bool HasShell(SwarmTask task) => !isReadOnly && task.DesiredState == TaskState.Running && StateOf(snapshot, task) == "running";
    }

    /// <summary>What a node has reported before it went down may no longer be true.</summary>
    internal static string StateOf(Snapshot snapshot, SwarmTask task) =>
        task switch
        {
            _ when !task.Status.State.IsTerminal() && snapshot.View.Nodes.Find(task.NodeId)?.Status.State == NodeState.Down => "unknown",
            { Restarts: > 0, Status.State: TaskState.Ready } => "restarting",
            _ => Word(task.Status.State),
        };

    private static Html Where(Snapshot snapshot, SwarmTask task) =>
        $"<p>Service {ServiceLink(task.ServiceName)} on {snapshot.View.Nodes.Find(task.NodeId)?.Description.Hostname}</p>";

    private static Html Replicas(ServiceOverview service)
    {
        var isWhole = service.Completions is { } total ? total > 0 && service.Completed >= total : service.Running >= service.Desired;
        return $"""<span class="{(isWhole ? "good" : "busy")}">{service.Replicas}</span>""";
    }

    private static Html UpdateOf(StoreView view, Model.UpdateStatus update, ServiceUpdate? record)
    {
        var tone = update.State switch
        {
            UpdateState.Completed => "good",
            UpdateState.Updating or UpdateState.RollbackStarted => "busy",
            UpdateState.RollbackCompleted when record is { Cause: UpdateCause.None, FailedSlots.IsEmpty: true } => "good",
            _ => "bad",
        };
        return $"""<span class="{tone}">{update.Message}</span> {Time(view.TimeOfDay(update.CompletedAt ?? update.StartedAt))}""";
    }

    internal static string NameOf(SwarmTask task) => task.Slot > 0 ? $"{task.ServiceName}.{task.Slot}" : task.ServiceName;
}
