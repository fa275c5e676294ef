using Swarm.Api.Wire;
using Swarm.Model;
using static Swarm.Ui.Pages.Parts;
using Service = Swarm.Model.Service;

namespace Swarm.Ui.Pages;

/// <summary>The list of services, one service with its updates, tasks and log, and the shell of a task.</summary>
internal static class ServicePages
{
    private const string Section = "services";

    /// <summary>Characters of a digest that are shown, as in `docker images`.</summary>
    private const int ShortDigest = 12;

    internal static Page List { get; } = new("Services", Section, RenderList);

    internal static Page Of(Service service) =>
        new(service.Spec.Annotations.Name, Section, snapshot => Render(snapshot, service.Id))
        {
            Fixed = $"""<h2>Log</h2><pre id="log" data-source="logs/{service.Id}" tabindex="0"></pre>""",
        };

    internal static Page ShellOf(SwarmTask task) =>
        new($"Shell in {NameOf(task)}", Section, snapshot => Where(snapshot, task))
        {
            Fixed = $"""
                <pre id="terminal" tabindex="0"></pre>
                <form id="shell" class="line">
                <input aria-label="Command" autocomplete="off" autocapitalize="off" spellcheck="false" autofocus>
                <button>Run</button><button type="button" id="interrupt">Ctrl-C</button>
                </form>
                """,
        };

    private static Html RenderList(Snapshot snapshot) =>
        Table(
            snapshot.Overview.Services,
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

    /// <summary>Returns a line for each mount. The options of volumes may hold passwords, and are left out.</summary>
    internal static Html MountsOf(IEnumerable<Model.Mount> mounts) => $"{mounts.Select(mount => Html.Of($"<div>{Describe(mount)}</div>"))}";

    private static string Describe(Model.Mount mount)
    {
        var what = $"{mount.Type.ToString().ToLowerInvariant()} {mount.Source}".TrimEnd();
        return $"{what} at {mount.Target}{(mount.ReadOnly ? ", read-only" : "")}";
    }

    private static Html Render(Snapshot snapshot, string id)
    {
        if (
            snapshot.View.Services.Find(id) is not { } service
            || snapshot.Overview.Services.FirstOrDefault(one => one.ID == id) is not { } row
        )
        {
            return $"""<p class="banner">This service was removed.</p>""";
        }

        var (image, previous) = (ImageOf(service.Spec), ImageOf(service.PreviousSpec));
        (string Name, Html? Value)[] facts =
        [
            ("Replicas", Replicas(row)),
            ("Image", Text(image)),
            ("Previous image", previous is "" || previous == image ? null : Text(previous)),
            ("Addresses", SiteLabels.Find(service.Spec) is { } site ? Text(string.Join(", ", site.Addresses)) : null),
            ("Mounts", service.Spec.Task.Container.Mounts is { IsEmpty: false } mounts ? MountsOf(mounts) : null),
            ("Last update", service.UpdateStatus is { } update ? UpdateOf(update) : null),
            ("Note", row.Note.Length > 0 ? Text(row.Note) : null),
        ];
        var terms = facts.Where(fact => fact.Value is not null).Select(fact => Html.Of($"<dt>{fact.Name}</dt><dd>{fact.Value!}</dd>"));
        return $"<dl>{terms}</dl><h2>Tasks</h2>{TasksOf(snapshot, id)}";
    }

    /// <summary>Lists the tasks by slot, newest first, including those that have ended.</summary>
    private static Html TasksOf(Snapshot snapshot, string serviceId)
    {
        var rows = snapshot.Overview.Tasks.Where(task => task.ServiceID == serviceId).ToDictionary(task => task.ID);
        var shared = Shared.Tasks.Select(column => new OverviewColumn<SwarmTask>(column.Name, task =>
            rows.TryGetValue(task.Id, out var row) ? column.Text(row) : ""
        ));
        return Table<SwarmTask>(
            [.. snapshot.View.TasksOfService(serviceId).OrderBy(task => task.Slot).ThenByDescending(task => task.Meta.CreatedAt)],
            $"This service has no tasks.",
            Replace(
                shared,
                new()
                {
                    ["Task"] = [("Task", task => Text(NameOf(task)))],
                    ["Node"] = [("Node", task => Text(snapshot.View.Nodes.Find(task.NodeId)?.Description.Hostname))],
                    ["State"] =
                    [
                        ("State", task =>
                            State(
                                task is { Restarts: > 0, Status.State: TaskState.Ready }
                                    ? "restarting"
                                    : task.Status.State.ToString().ToLowerInvariant()
                            )
                        ),
                        ("Since", task => Time(task.Status.Timestamp)),
                    ],
                    ["Restarts"] = [],
                    ["Note"] =
                    [
                        ("Note", task => Text(rows.GetValueOrDefault(task.Id)?.Note ?? task.Status.Cause)),
                        ("", task => HasShell(task) ? Html.Of($"""<a href="shell/{task.Id}">Shell</a>""") : Html.Empty),
                    ],
                }
            )
        );

        static bool HasShell(SwarmTask task) => task is { Status.State: TaskState.Running, DesiredState: TaskState.Running };
    }

    private static Html Where(Snapshot snapshot, SwarmTask task) =>
        $"<p>Service {ServiceLink(task.ServiceName)} on {snapshot.View.Nodes.Find(task.NodeId)?.Description.Hostname}</p>";

    private static Html Replicas(ServiceOverview service) =>
        $"""<span class="{(service.Running < service.Desired ? "busy" : "good")}">{service.Running}/{service.Desired}</span>""";

    private static Html UpdateOf(Model.UpdateStatus update)
    {
        var tone = update.State switch
        {
            UpdateState.Completed => "good",
            UpdateState.Updating => "busy",
            _ => "bad",
        };
        return $"""<span class="{tone}">{update.Message}</span> {Time(update.CompletedAt ?? update.StartedAt)}""";
    }

    internal static string NameOf(SwarmTask task) => task.Slot > 0 ? $"{task.ServiceName}.{task.Slot}" : task.ServiceName;

    private static string ImageOf(Model.ServiceSpec? spec) =>
        spec?.Task.Container.Image.Split("@sha256:") switch
        {
            [var name, { Length: > ShortDigest } digest] => $"{name}@{digest[..ShortDigest]}",
            _ => spec?.Task.Container.Image ?? "",
        };
}
