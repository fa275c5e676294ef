using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.Loops;
using Swarm.Manager.Migrations;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;
using TaskFactory = Swarm.Manager.Orchestration.Slots.TaskFactory;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// Creates and stops the tasks of services until they match the services' specs. Writes new tasks, desired states and
/// update statuses. Each pass chooses the slots of a service by its mode, classifies them, and then acts on them.
/// </summary>
internal sealed class OrchestrationLoop(Random random) : ControlLoop
{
    private static readonly TableIndex<Service> NeedNodes = TableIndex<Service>.Where(service =>
        service.Spec.Mode.IsPerNode() || service.Update?.Phase == UpdatePhase.Running
    );

    private readonly TaskFactory _factory = new(random);
    private readonly OvercommittedNodes _overcommitted = new();
    private DateTimeOffset? _termStart;

    internal override string Name => "orchestrator";

    protected override void Begin(StoreView view)
    {
        Mark(view.Services.Select(service => service.Id));
        MarkServicesOf(view.Tasks);
        _overcommitted.Begin(view);
    }

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            switch (change.Object)
            {
                case Service service:
                    Mark(service.Id);
                    break;
                case SwarmTask task:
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

            Mark(Dependents.Of(commit.View, change));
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

        if (OlderServices.Adopt(view, service, batch))
        {
            return;
        }

        _termStart ??= now;
        var pass = new ServicePass(view, service, batch, _factory, _overcommitted, _termStart.Value, now);
        Orchestrate(pass);
        if (pass.Deadline is { } deadline)
        {
            MarkWithin(key, deadline - now);
        }
    }

    private static void Orchestrate(ServicePass pass)
    {
        var service = pass.Service;
        if (service.Run is not null)
        {
            SingleRun.Apply(pass);
            return;
        }

        if (Store(pass, DependencyGate.Admit(pass.View, service)))
        {
            return;
        }

        if (service.Job is { IsHeld: true } || JobSlots.AwaitsEarlierRun(pass))
        {
            JobSlots.StopAll(pass);
            return;
        }

        if (service.Job is null && (Revisions.Renumber(pass) || Store(pass, RollingUpdate.Begin(pass))))
        {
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

        // Nothing more fits into the transaction, and the next pass follows at once.
        if (pass.Batch.Overflowed)
        {
            return;
        }

        var slots = pass.Kept.ConvertAll(slot => SlotClassifier.Classify(pass, slot));
        pass.ExpireAt(slots.Min(slot => slot.Deadline));
        if (Store(pass, RollingUpdate.Judge(pass, slots)))
        {
            return;
        }

        SlotRules.Apply(pass, slots);
        if (!pass.HasActed)
        {
            Store(pass, Review(pass, slots));
        }
    }

    /// <summary>Returns whether there was a change to store. The next pass starts from it.</summary>
    private static bool Store(ServicePass pass, Service? changed)
    {
        if (changed is null)
        {
            return false;
        }

        pass.Batch.Update(Revisions.KeepingBase(changed));
        return true;
    }

    private static Service? Review(ServicePass pass, List<SlotState> slots) =>
        pass.Service switch
        {
            { Job: null } => RollingUpdate.Review(pass, slots),

            // A node that joins later must not continue a scheduled run.
            { Cron: not null, Job: { } job } when JobSlots.IsOver(pass) => pass.Service with { Job = job with { IsHeld = true } },
            _ => null,
        };

    private void MarkServicesOf(IEnumerable<SwarmTask> tasks) => Mark(tasks.Select(task => task.ServiceId));

    private void MarkServicesOf(StoreView view, Node node)
    {
        MarkServicesOf(view.TasksOnNode(node.Id));
        Mark(view.Services.In(NeedNodes).Select(service => service.Id));
    }

    /// <summary>A move also stops the tasks of other services that mount a volume with that name.</summary>
    private void MarkServicesOf(StoreView view, ServiceVolume volume)
    {
        Mark(volume.Users.Select(user => view.Services.FindByName(user.ServiceName)?.Id).OfType<string>());
        if (volume.Move is { IsStopping: true } move)
        {
            MarkServicesOf(view.TasksOnNode(volume.NodeId).Concat(view.TasksOnNode(move.TargetNodeId)));
        }
    }
}
