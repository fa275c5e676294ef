using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.History;
using Swarm.Manager.Operations.Images;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>The actions on services and nodes. They go through the same checks as requests to the API.</summary>
internal sealed class ClusterActions(StoreView view, ClusterPaths paths)
{
    private const string Scale = "Scale",
        Restart = "Restart",
        RollBack = "Roll back",
        Promote = "Promote",
        Drain = "Drain",
        Activate = "Activate";

    private static readonly (string Label, NodeAvailability Value, string Effect)[] Availabilities =
    [
        (Drain, NodeAvailability.Drain, "The node takes no new tasks."),
        (Activate, NodeAvailability.Active, "The node takes tasks again."),
    ];

    internal static Html LinksOf(Service service) => $"{LabelsOf(service).Select(label => Link(label, service.Id))}";

    internal static Html LinkOf(Service service, int revision) =>
        MayReturn(service, revision) ? Link(ReturnTo(revision), service.Id) : Html.Empty;

    internal static Html LinksOf(Node node) =>
        $"{Availabilities.Where(one => one.Value != node.Spec.Availability).Select(one => Html.Of($"{Link(one.Label, node.Id)} "))}";

    /// <summary>Returns the word for an action in paths and audit records.</summary>
    internal static string VerbOf(string label) => label.Replace(" ", "", StringComparison.Ordinal).ToLowerInvariant();

    /// <summary>Returns what can be done to a service or a node.</summary>
    /// <param name="replicas">The number that the user has entered, if any.</param>
    internal IEnumerable<PageAction> Of(string id, ulong? replicas)
    {
        if (view.Services.Find(id) is { PendingDelete: false } service)
        {
            return LabelsOf(service).Select(label => Of(service, label, replicas)).Concat(ReturnsOf(service));
        }

        return view.Nodes.Find(id) is { } node ? Of(node) : [];
    }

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
        new("service", service.Spec.Annotations.Name, $"{service.SpecVersion}", $"services/{service.Spec.Annotations.Name}")
        {
            Services = [service.Spec.Annotations.Name],
        };

    private IEnumerable<PageAction> ReturnsOf(Service service) =>
        from number in service.History.Revisions.Select(revision => revision.Number)
        where MayReturn(service, number)
        select Rollback(service, ReturnTo(number), number) with
        {
            Question = $"Return {service.UniqueName} to revision {number}?",
        };

    private PageAction Rollback(Service service, string label, int? revision)
    {
        var plan = RollbackPlan.Of(service, revision);
        var names = string.Join(", ", plan.Changes.DefaultIfEmpty("nothing"));
        var warnings = plan.Warnings.Select(warning => Html.Of($"""<p class="banner">Warning: {warning}</p>"""));
        Html effect = $"""
            {(revision is null ? WarningOf(service, label) : Html.Empty)}{warnings}
            <p>The service returns to revision {plan.Target.Revision}, which changes {names}.</p>
            {ServiceSettings.Changes(view, service.Spec, plan.Target.Spec)}
            """;
        return new(label, TargetOf(service), effect, async (controls, end) =>
        {
            if (plan.IsIdle)
            {
                throw ControlException.Invalid($"service {service.UniqueName} is as revision {plan.Target.Revision} describes it");
            }

            await plan.CheckAsync(view, () => paths, end);
            await controls.Services.RollbackAsync(service.Id, service.Meta.Version, revision, end);
        });
    }

    private PageAction Of(Service service, string label, ulong? replicas)
    {
        var (spec, target) = (service.Spec, TargetOf(service));
        if (label == Scale)
        {
            var scaled = spec with { Replicas = replicas ?? spec.Replicas };
            Html effect = $"<p>Tasks start or stop until the service has this many. Their volumes stay.</p>{WarningOf(service, label)}";
            return new(label, target, effect, (controls, end) => UpdateAsync(controls, service, scaled, end))
            {
                Replicas = scaled.Replicas,
            };
        }

        if (label == Promote)
        {
            Html effect = $"<p>All other tasks follow the canaries to revision {service.History.Current}.</p>";
            return new(label, target, effect, (controls, end) => controls.Services.PromoteAsync(service.Id, service.Meta.Version, end));
        }

        if (label == Restart)
        {
            var forced = spec with { Task = spec.Task with { ForceUpdate = spec.Task.ForceUpdate + 1 } };
            var effect = spec.Mode.IsJob() ? "The job runs again." : "New tasks replace the present ones, as in an update.";
            return new(label, target, $"<p>{effect} The image and the settings stay.</p>{WarningOf(service, label)}", (controls, end) =>
                UpdateAsync(controls, service, forced, end)
            );
        }

        return Rollback(service, label, revision: null);
    }

    private IEnumerable<PageAction> Of(Node node)
    {
        // Two drains that each count on the other's node must not both pass.
        var state = string.Concat(view.Nodes.OrderBy(one => one.Id, StringComparer.Ordinal).Select(one => (int)one.Spec.Availability));
        var target = new ActionTarget("node", node.Description.Hostname, state, "nodes") { NodeId = node.Id };
        return Availabilities.Select(one => new PageAction(one.Label, target, $"<p>{one.Effect}</p>", (controls, end) =>
            controls.Nodes.SetAvailabilityAsync(node.Id, one.Value, end)
        ));
    }

    private static Task UpdateAsync(Controls controls, Service service, ServiceSpec spec, CancellationToken cancellation)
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

        return controls.Services.UpdateAsync(service.Id, service.Meta.Version, spec, cancellation);
    }
}
