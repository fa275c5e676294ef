using Swarm.Manager.Slots;
using Swarm.Model;

namespace Swarm.Manager.Rollout;

/// <summary>Records each change of a service's spec, and keeps the target of its next rollback.</summary>
internal static class Revisions
{
    /// <summary>Returns the service with a new spec, which is a new revision if it changes the tasks.</summary>
    internal static Service Change(Service service, ServiceSpec spec, string author, DateTimeOffset now)
    {
        if (service.History.Current == 0 || SpecChanges.AffectTasks(service.Spec, spec))
        {
            return Enter(service, spec, RevisionArchive.Next(service, spec, author, now)) with { Update = null, UpdateStatus = null };
        }

        var changed = Enter(service, spec, service.History.Find(service.History.Current)!);
        return service.Update switch
        {
            null => changed,
            ({ Phase: UpdatePhase.Completed } or { Kind: UpdateKind.Rebalance }) and var update => changed with
            {
                Update = update with { Phase = UpdatePhase.Completed, FailedSlots = [] },
                UpdateStatus = null,
            },
            { Phase: UpdatePhase.Paused } when spec.Replicas != service.Spec.Replicas => changed,

            // Clients take a rollback for the failure of their own request, so it continues as an update without a way back.
            { Kind: UpdateKind.Rollback } update => RollingUpdate.Start(changed, new() { From = update.To, IsPromoted = true }, now),
            { Phase: UpdatePhase.Paused } update => RollingUpdate.Start(
                changed,
                new() { From = update.From, IsPromoted = update.IsPromoted },
                now
            ),
            { Phase: UpdatePhase.Holding } update when CanaryLabel.CountIn(spec) != CanaryLabel.CountIn(service.Spec) => changed.With(
                Canary.Released(update, now)
            ),
            _ => changed,
        };
    }

    /// <summary>Returns the service on its way back to an earlier revision.</summary>
    /// <param name="rollback">Names the cause and that revision, or 0 if the spec is a new one.</param>
    internal static Service Return(Service service, ServiceSpec spec, ServiceUpdate rollback, DateTimeOffset now)
    {
        var revision = service.History.Find(rollback.To) ?? RevisionArchive.Next(service, spec, ImageHistory.Author, now);
        rollback = rollback with { Kind = UpdateKind.Rollback, From = service.History.Current };
        var returned = RollingUpdate.Start(Enter(service, spec, revision), rollback, now);
        return ImageHistory.RolledBack(returned, service.Spec.Task.Container.Image, returned.UpdateStatus!.Message, now);
    }

    /// <summary>Gives the current revision to the tasks that it need not replace, and returns whether there were any.</summary>
    internal static bool Renumber(ServicePass pass)
    {
        var (service, constraints) = (pass.Service, pass.Service.Spec.Task.Placement.Constraints);
        var placed = pass
            .Slots.Values.Select(slot => slot.Holder)
            .OfType<SwarmTask>()
            .Where(task => task.Status.State >= TaskState.Assigned);
        foreach (var task in placed.Where(task => task.Revision != service.History.Current && !pass.HasDrifted(task)))
        {
            var spec = task.Spec with { Placement = task.Spec.Placement with { Constraints = constraints } };
            pass.Write(task with { Revision = service.History.Current, Spec = spec, SpecVersion = service.SpecVersion });
        }

        return pass.HasActed;
    }

    /// <inheritdoc cref="ServiceHistory.BaseVersion"/>
    internal static Service KeepingBase(Service service) =>
        service.History.BaseVersion > service.SpecVersion
            ? service
            : service with
            {
                History = service.History with { BaseVersion = service.Meta.Version },
            };

    /// <summary>The spec that is left becomes the target of a rollback, unless the present target has done better.</summary>
    private static Service Enter(Service service, ServiceSpec spec, Revision revision)
    {
        var (history, previous) = (service.History, service.PreviousSpec);
        var (isSame, update, target) = (revision.Number == history.Current, new UpdateTerms(service), history.StateOf(history.Previous));
        var isStuck = update.IsOnTrial && (update.IsHalted || service.Update!.Wait != UpdateObstacle.None);
        var hasDoneBetter = target > history.StateOf(history.Current) || (target == RevisionState.Stable && isStuck);
        var keepsTarget =
            history.Current == 0 || hasDoneBetter || (isSame && (update.IsUnfinished || !SpecChanges.Of(service.Spec, spec).Any()));
        if (!keepsTarget)
        {
            (history, previous) = (history with { Previous = history.Current }, service.Spec);
        }
        else if (isSame && previous is not null && spec.Replicas != service.Spec.Replicas)
        {
            previous = previous with { Replicas = spec.Replicas };
        }

        history = RevisionArchive.Keep(history with { Current = revision.Number, SpecVersion = service.Meta.Version }, revision, spec);
        return service with { Spec = spec, PreviousSpec = previous, SpecVersion = history.SpecVersion, History = history };
    }
}
