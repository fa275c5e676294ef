using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.History;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Model.Migrations;
using Swarm.Store;

namespace Swarm.Manager.Migrations;

/// <summary>Gives revisions and the record of an update to a service that an older manager has written. No task restarts for it.</summary>
public static class OlderServices
{
    private static readonly TableIndex<SwarmTask> Unnumbered = new(task =>
        task is { Revision: 0, DesiredState: <= TaskState.Running, JobIteration: null } ? [task.ServiceId] : []
    );

    /// <summary>Stores what the service or its tasks lack, and returns whether there was anything.</summary>
    internal static bool Adopt(StoreView view, Service service, ChangeBatch batch)
    {
        if (Adopted(service) is var adopted && !ReferenceEquals(adopted, service))
        {
            batch.Update(Revisions.KeepingBase(adopted));
            return true;
        }

        // Older managers did not record that the dependencies were met. A task with a node shows it.
        var drift = new SpecDrift(view, service);
        if (
            service.Admitted == 0
            && DependencyLabel.In(service.Spec).Count > 0
            && view.TasksOfService(service.Id)
                .Any(task => task is { Status.State: >= TaskState.Assigned, NodeId.Length: > 0 } && !drift.HasDrifted(task))
        )
        {
            batch.Update(Revisions.KeepingBase(DependencyGate.Admitted(service)));
            return true;
        }

        var numbered = view
            .Tasks.In(Unnumbered)[service.Id]
            .Select(task => Numbered(view, service, task))
            .Where(task => task.Revision > 0)
            .ToList();
        numbered.ForEach(task => batch.Update(task));
        return numbered.Count > 0;
    }

    /// <summary>Returns the same instance if no older manager has changed it.</summary>
    public static Service Adopted(Service service)
    {
        var (history, status) = (service.History, service.UpdateStatus);
        if (history.Current > 0 && history.SpecVersion == service.SpecVersion)
        {
            var isRecorded =
                status is null
                || (status.StartedAt.GetValueOrDefault(), PhaseOf(status)) == (service.Update?.StartedAt, Shown(service.Update?.Phase));
            return isRecorded ? service : WithUpdate(service);
        }

        var previous = 0;
        if (service.PreviousSpec is { } earlier)
        {
            // Older managers kept the last spec that they had seen to work, except after a rollback.
            var isProven = service.Job is null && status?.State is not >= UpdateState.RollbackStarted;
            history = Enter(service, history, earlier, isProven ? RevisionState.Stable : RevisionState.OnTrial);
            previous = history.Current;
        }

        history = Enter(
            service,
            history with
            {
                Previous = previous,
                SpecVersion = service.SpecVersion,
            },
            service.Spec,
            RevisionState.OnTrial
        );
        return WithUpdate(service with { History = history });
    }

    /// <summary>Makes the revision with this spec the current one, and adds it if it is unknown.</summary>
    private static ServiceHistory Enter(Service service, ServiceHistory history, ServiceSpec spec, RevisionState state)
    {
        var known = history.Revisions.LastOrDefault(one => RevisionArchive.Read(one) is { } kept && !SpecChanges.MakeRevision(kept, spec));
        var before = service with { History = history, Spec = RevisionArchive.Read(history.Find(history.Current)) ?? spec };
        var time = history.Current == 0 ? service.Meta.CreatedAt : service.UpdateStatus?.StartedAt ?? service.Meta.UpdatedAt;
        var revision = known ?? RevisionArchive.Next(before, spec, author: "", time) with { State = state };
        return RevisionArchive.Keep(history with { Current = revision.Number }, revision, spec);
    }

    /// <summary>A task that is older than the previous spec gets no number. It still keeps its spec until an update replaces it.</summary>
    private static SwarmTask Numbered(StoreView view, Service service, SwarmTask task)
    {
        task = task with { DelayedSince = task is { DesiredState: TaskState.Ready, Restarts: > 0 } ? task.Meta.CreatedAt : null };
        if (!new SpecDrift(view, service).HasDrifted(task))
        {
            return task with { Revision = service.History.Current };
        }

        var isPrevious = service.PreviousSpec is { } previous && !new SpecDrift(view, service with { Spec = previous }).HasDrifted(task);
        return isPrevious ? task with { Revision = service.History.Previous } : task;
    }

    private static Service WithUpdate(Service service)
    {
        var update = service.UpdateStatus is { } status ? UpdateOf(status, service.History) : null;
        if (update is not { Phase: UpdatePhase.Completed, HasPassedTrial: false, Kind: not UpdateKind.Rebalance })
        {
            return service with { Update = update };
        }

        // An update that has failed in all slots has not completed.
        const string cause = "failed tasks in all slots";
        return service.With(
            update with
            {
                Phase = UpdatePhase.Paused,
                CompletedAt = null,
                Cause = UpdateCause.TaskFailure,
                CauseText = cause,
            }
        );
    }

    private static ServiceUpdate UpdateOf(UpdateStatus status, ServiceHistory history)
    {
        var (cause, text) = OlderTexts.CauseOf(status.Message);
        return new()
        {
            Kind = status switch
            {
                { State: >= UpdateState.RollbackStarted } => UpdateKind.Rollback,
                { IsRebalance: true } => UpdateKind.Rebalance,
                _ => UpdateKind.Update,
            },
            Phase = PhaseOf(status),
            From = history.Previous,
            To = history.Current,
            StartedAt = status.StartedAt.GetValueOrDefault(),
            ProgressAt = status.FailedAt ?? status.StartedAt.GetValueOrDefault(),
            CompletedAt = status.CompletedAt,
            FailedSlots = status.FailedSlots,
            HasPassedTrial = PhaseOf(status) == UpdatePhase.Completed && !OlderTexts.HasFailedEverywhere(status.Message),
            Wait = OlderTexts.WaitOf(status.Message),
            Cause = cause,
            CauseText = text,
        };
    }

    private static UpdatePhase? Shown(UpdatePhase? phase) => phase == UpdatePhase.Holding ? UpdatePhase.Running : phase;

    private static UpdatePhase PhaseOf(UpdateStatus status) =>
        status.State switch
        {
            UpdateState.Updating or UpdateState.RollbackStarted => UpdatePhase.Running,
            UpdateState.Paused or UpdateState.RollbackPaused => UpdatePhase.Paused,
            _ => UpdatePhase.Completed,
        };
}
