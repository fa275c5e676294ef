using Swarm.Manager.Dependencies;
using Swarm.Manager.Loops;
using Swarm.Manager.Rollout;
using Swarm.Manager.Slots;
using Swarm.Model;
using Swarm.Store;
using TaskFactory = Swarm.Manager.Slots.TaskFactory;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// Creates and stops the tasks of services until they match the services' specs. Writes new tasks, desired states and
/// update statuses. Each pass chooses the slots of a service by its mode, classifies them, and then acts on them.
/// </summary>
internal sealed class OrchestrationLoop(Random random) : ControlLoop
{
    private readonly TaskFactory _factory = new(random);
    private readonly Dependents _dependents = new();
    private readonly OvercommittedNodes _overcommitted = new();
    private readonly ReportingNodes _reporting = new();

    internal override string Name => "orchestrator";

    protected override void Begin(StoreView view)
    {
        foreach (var service in view.Services)
        {
            Mark(service.Id);
        }

        foreach (var task in view.Tasks)
        {
            Mark(task.ServiceId);
        }

        _dependents.Begin(view);
        _overcommitted.Begin(view);
    }

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            _reporting.Observe(change.Old as Node, change.New as Node);
            switch (change.Object)
            {
                case Service service:
                    Mark(service.Id);
                    break;
                case SwarmTask task when MattersToSlot(change.Old as SwarmTask, change.New as SwarmTask):
                    Mark(task.ServiceId);
                    break;
                case Node node when NodeHealth.MattersToTasks(change.Old as Node, change.New as Node):
                    _overcommitted.Check(commit.View, node);
                    MarkServicesOf(commit.View, node);
                    break;
                case ServiceVolume volume:
                    MarkServicesOf(commit.View, volume);
                    break;
            }

            foreach (var waiting in _dependents.Of(change))
            {
                Mark(waiting);
            }
        }
    }

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var service = view.Services.Find(key);
        if (service is null or { PendingDelete: true })
        {
            ServiceRemoval.Apply(view, key, service, batch);
            return;
        }

        _reporting.TermStart ??= now;
        var pass = new ServicePass(view, service, batch, _factory, _overcommitted, _reporting, now, wait => MarkWithin(key, wait));
        if (service.Job is { IsHeld: true })
        {
            JobSlots.StopAll(pass);
            return;
        }

        switch (service.Spec.Mode)
        {
            case ServiceMode.Replicated:
                ReplicatedSlots.Apply(pass);
                break;
            case ServiceMode.Global:
                GlobalSlots.Apply(pass);
                break;
            case ServiceMode.ReplicatedJob:
                ReplicatedJob.Apply(pass);
                break;
            case ServiceMode.GlobalJob:
                GlobalJob.Apply(pass);
                break;
            default:
                // A mode of a newer version: leave the service alone.
                return;
        }

        var slots = pass.Kept.ConvertAll(slot => SlotClassifier.Classify(pass, slot));
        if (RollingUpdate.Judge(pass, slots) is { } judged)
        {
            batch.Update(judged);
            return;
        }

        SlotRules.Apply(pass, slots);
        if (!pass.HasActed && Review(pass, slots) is { } reviewed)
        {
            batch.Update(reviewed);
        }
    }

    private static Service? Review(ServicePass pass, List<SlotState> slots) =>
        pass.Service switch
        {
            { Job: null } => RollingUpdate.Review(pass, slots),

            // A node that joins later must not continue a scheduled run.
            { Cron: not null, Job: { } job } when JobSlots.IsOver(pass) => pass.Service with { Job = job with { IsHeld = true } },
            _ => null,
        };

    private void MarkServicesOf(StoreView view, Node node)
    {
        foreach (var task in view.TasksOnNode(node.Id))
        {
            Mark(task.ServiceId);
        }

        foreach (var service in view.Services)
        {
            if (service.Spec.Mode.IsPerNode())
            {
                Mark(service.Id);
            }
        }
    }

    /// <summary>A move also stops the tasks of other services that mount a volume with that name.</summary>
    private void MarkServicesOf(StoreView view, ServiceVolume volume)
    {
        foreach (var user in volume.Users.Select(user => view.Services.FindByName(user.ServiceName)).OfType<Service>())
        {
            Mark(user.Id);
        }

        if (volume.Move is { IsStopping: true } move)
        {
            foreach (var task in view.TasksOnNode(volume.NodeId).Concat(view.TasksOnNode(move.TargetNodeId)))
            {
                Mark(task.ServiceId);
            }
        }
    }

    private static bool MattersToSlot(SwarmTask? old, SwarmTask? now) =>
        old is null
        || now is null
        || old.Status.State != now.Status.State
        || old.Status.Error != now.Status.Error
        || old.DesiredState != now.DesiredState
        || old.IsRelocating != now.IsRelocating;
}
