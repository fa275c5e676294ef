using Swarm.Manager.Features.Cron;
using Swarm.Manager.Loops;
using Swarm.Manager.Operations.Checkups;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Model.Convergence;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Records;

/// <summary>Reads from the store what the judge of convergence needs.</summary>
public static class StoredFacts
{
    /// <summary>Returns the nodes on which a global service should run. The orchestrator may not have created their tasks yet.</summary>
    public static IEnumerable<Node> NodesFor(StoreView view, Service service) =>
        view.Nodes.Where(NodeHealth.TakesTasks).Where(EligibleNodes.Of(service.Spec.Task));

    internal static ConvergenceFacts Of(StoreView view, Service service, DateTimeOffset now)
    {
        var drift = new SpecDrift(view, service);
        var slots = ServiceTrouble
            .SlotsOf(view, service)
            .ConvertAll(slot => slot.Where(task => !drift.HasDrifted(task)).Select(task => Of(view, task)).ToList());
        return new(now, service.Spec.Mode, WantedOf(view, service), slots)
        {
            Limits = TimeLimits.Of(service.Spec),
            Update = UpdateOf(service),
            IsStable = service.History.IsStable,
            MayEnd = service.Spec.Task.Restart.Condition != RestartCondition.Any,
            RunsBySchedule = service.Job is not null && CronSettings.IsScheduled(service.Spec),
            IsRunOver = service.Job is { IsHeld: true } && !StackJobs.IsRunning(view, service),
            IsUpdateDue = service is { Job: null, Update: null } && HasOldTasks(view, service),
            HasContainers = view.TasksOfService(service.Id).Any(task => HasContainer(view, task)),
            UnknownOutcome = JobTasks.WaitOf(view, service)?.Text,
        };
    }

    internal static bool HasOldTasks(StoreView view, Service service) =>
        view.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Running).Any(new SpecDrift(view, service).HasDrifted);

    private static bool HasContainer(StoreView view, SwarmTask task) =>
        NodeHealth.HasContainer(task) && !NodeHealth.IsLost(view.Nodes.Find(task.NodeId));

    private static int WantedOf(StoreView view, Service service) =>
        service.Spec.Mode switch
        {
            ServiceMode.Replicated => int.CreateSaturating(service.Spec.Replicas),
            ServiceMode.ReplicatedJob => int.CreateSaturating(service.Spec.TotalCompletions),
            _ => NodesFor(view, service).Count(),
        };

    private static UpdateFacts? UpdateOf(Service service) =>
        service.Update is not { } update
            ? null
            : new(update.Kind, update.Phase, service.UpdateStatus?.Message ?? UpdateText.FailuresOf(update))
            {
                Wait = update.Wait,
                WaitText = update.WaitText,
                HasFailures = !update.FailedSlots.IsEmpty,
                CompletedAt = update.CompletedAt,
            };

    private static TaskFacts Of(StoreView view, SwarmTask task) =>
        new(task.Id, task.ShownState, task.DesiredState)
        {
            CreatedAt = task.Meta.CreatedAt,
            UpdatedAt = task.Meta.UpdatedAt,
            IsUp = ServiceTrouble.Runs(view, task),
            IsRestart = task.Restarts > 0,
            Obstacle = task.Status.Obstacle,
            Message = task.Status.Message,
            Error = task.Status.Error,
            Cause = task.Status.Cause,
            DownNode = view.Nodes.Find(task.NodeId) is { Status.State: NodeState.Down } down ? down.Description.Hostname : null,
        };
}
