using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.History;
using Swarm.Manager.Operations.Images;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>The actions on services and nodes. They go through the same checks as requests to the API.</summary>
internal sealed class ClusterActions(ServiceControl services, NodeControl nodes)
{
    private const string Scale = "Scale",
        Restart = "Restart",
        RollBack = "Roll back",
        Promote = "Promote",
        Drain = "Drain",
        Activate = "Activate";

    internal static Html LinksOf(Service service) => $"{LabelsOf(service).Select(label => Link(label, service.Id))}";

    internal static Html LinkOf(Service service, int revision) =>
        MayReturn(service, revision) ? Link(ReturnTo(revision), service.Id) : Html.Empty;

    internal static Html LinkOf(Node node) => Link(node.Spec.Availability == NodeAvailability.Drain ? Activate : Drain, node.Id);

    /// <summary>Returns the word for an action in paths and audit records.</summary>
    internal static string VerbOf(string label) => label.Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant();

    /// <summary>Returns what can be done to a service or a node.</summary>
    internal IEnumerable<PageAction> Of(StoreView view, string id)
    {
        if (view.Services.Find(id) is { PendingDelete: false } service)
        {
            return LabelsOf(service).Select(label => Of(view, service, label)).Concat(ReturnsOf(view, service));
        }

        return view.Nodes.Find(id) is { } node ? Of(node) : [];
    }

    /// <inheritdoc cref="StackPages.ActionOf"/>
    internal PageAction? OfStack(StoreView view, string stack, string verb, ClusterPaths paths) =>
        StackPages.ActionOf(view, stack, verb, services, paths);

    internal static Html Link(string label, string id) => $"""<a class="button" href="actions/{VerbOf(label)}/{id}">{label}</a>""";

    private static IEnumerable<string> LabelsOf(Service service)
    {
        if (service.Update?.Phase == UpdatePhase.Holding)
        {
            yield return Promote;
        }

        if (service.Spec.Mode == ServiceMode.Replicated)
        {
            yield return Scale;
        }

        yield return Restart;
        if (WayBack.Of(service) is not null && !service.Spec.Mode.IsJob())
        {
            yield return RollBack;
        }
    }

    private static Html WarningOf(Service service, string label)
    {
        var text = (label, service.UpdateStatus?.State) switch
        {
            (RollBack, >= UpdateState.RollbackStarted) when service.History.Previous == service.Update?.From =>
                "The service was rolled back already. This undoes that rollback.",
            (Restart, UpdateState.Paused) => "This tries the update that has failed again.",
            (RollBack or Restart, _) or (_, UpdateState.Updating or UpdateState.Paused) => null,
            _ when LabelsOf(service).Contains(RollBack) => "Afterwards, a rollback undoes only this action, and no earlier update.",
            _ => null,
        };
        return text is null ? Html.Empty : Html.Of($"""<p class="banner">{text}</p>""");
    }

    private static string ReturnTo(int revision) => $"Return to revision {revision}";

    private static bool MayReturn(Service service, int revision) =>
        service.Job is null && revision != service.History.Current && RevisionArchive.SpecOf(service, revision) is not null;

    private static ActionTarget TargetOf(Service service) =>
        new("service", service.Spec.Annotations.Name, $"{service.SpecVersion}", $"services/{service.Spec.Annotations.Name}");

    private static Html ChangesOf(StoreView view, Service service, int? revision)
    {
        var target = RollbackTarget.Of(service, revision);
        var names = string.Join(", ", SpecChanges.InDetail(service.Spec, target.Spec).DefaultIfEmpty("nothing"));
        var values = ServiceSettings.Changes(view, service.Spec, target.Spec);
        return $"<p>The service returns to revision {target.Revision}, which changes {names}.</p>{values}";
    }

    private IEnumerable<PageAction> ReturnsOf(StoreView view, Service service) =>
        from number in service.History.Revisions.Select(revision => revision.Number)
        where MayReturn(service, number)
        let effect = ChangesOf(view, service, number)
        select new PageAction(ReturnTo(number), TargetOf(service), effect, (_, _, end) =>
            services.RollbackAsync(service.Id, service.Meta.Version, number, end)
        )
        {
            Question = $"Return {service.UniqueName} to revision {number}?",
        };

    private PageAction Of(StoreView view, Service service, string label)
    {
        var (spec, target) = (service.Spec, TargetOf(service));
        if (label == Scale)
        {
            Html effect = $"<p>Tasks start or stop until the service has this many. Their volumes stay.</p>{WarningOf(service, label)}";
            return new(label, target, effect, (count, author, end) => UpdateAsync(service, spec with { Replicas = count }, author, end))
            {
                Replicas = spec.Replicas,
            };
        }

        if (label == Promote)
        {
            return new(label, target, $"<p>All other tasks follow the canaries to revision {service.History.Current}.</p>", (_, _, end) =>
                services.PromoteAsync(service.Id, service.Meta.Version, end)
            );
        }

        if (label == Restart)
        {
            var forced = spec with { Task = spec.Task with { ForceUpdate = spec.Task.ForceUpdate + 1 } };
            var effect = spec.Mode.IsJob() ? "The job runs again." : "New tasks replace the present ones, as in an update.";
            return new(label, target, $"<p>{effect} The image and the settings stay.</p>{WarningOf(service, label)}", (_, author, end) =>
                UpdateAsync(service, forced, author, end)
            );
        }

        var changes = ChangesOf(view, service, revision: null);
        return new(label, target, $"{WarningOf(service, label)}{changes}", (_, _, end) =>
            services.RollbackAsync(service.Id, service.Meta.Version, end)
        );
    }

    private PageAction[] Of(Node node)
    {
        var target = new ActionTarget("node", node.Description.Hostname, $"{node.Spec.Availability}", "nodes");
        return
        [
            Set(Drain, NodeAvailability.Drain, $"<p>The node takes no new tasks.</p>"),
            Set(Activate, NodeAvailability.Active, $"<p>The node takes tasks again.</p>"),
        ];

        PageAction Set(string label, NodeAvailability availability, Html effect) =>
            new(label, target, effect, (_, _, end) => nodes.SetAvailabilityAsync(node.Id, availability, end))
            {
                Trial = new(node.Id, (copy, end) => new NodeControl(copy).SetAvailabilityAsync(node.Id, availability, end)),
            };
    }

    private Task UpdateAsync(Service service, ServiceSpec spec, string author, CancellationToken cancellation)
    {
        if (spec == service.Spec)
        {
            // An unchanged spec would continue a paused update.
            return Task.CompletedTask;
        }

        if (ScaleRule.Warning(spec, service.Spec) is { } ignored)
        {
            throw ControlException.Invalid(ignored);
        }

        return services.For(author).UpdateAsync(service.Id, service.Meta.Version, spec, cancellation);
    }
}
