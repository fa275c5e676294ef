using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Loops;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Orchestration;

/// <summary>
/// Watches the job of `service run`, which never gets a second task. The manager that serves the client starts the task and removes
/// the job. These rules remove it if that manager is gone.
/// </summary>
internal static class SingleRun
{
    /// <summary>How long an ended task stays, so that the client can be told why it has ended.</summary>
    private static readonly TimeSpan ReportTime = TimeSpan.FromSeconds(10);

    /// <summary>How long a prepared task waits for its client.</summary>
    private static readonly TimeSpan AttachTime = TimeSpan.FromSeconds(30);

    /// <summary>How long a task may make no progress before it is prepared.</summary>
    private static readonly TimeSpan PrepareTime = TimeSpan.FromMinutes(15);

    internal static void Apply(ServicePass pass)
    {
        var task = pass.Tasks.FirstOrDefault();
        if (task is { DesiredState: <= TaskState.Running, Status.State: <= TaskState.Running })
        {
            if (ReasonToStop(pass, task) is { } reason)
            {
                pass.Stop(task, reason);
            }
        }
        else if (task is null || pass.HasPassed(task.Meta.UpdatedAt, ReportTime))
        {
            pass.Batch.Update(pass.Service with { PendingDelete = true });
        }
    }

    private static string? ReasonToStop(ServicePass pass, SwarmTask task)
    {
        var patience = task.Status.State == TaskState.Ready ? AttachTime : PrepareTime;
        if (task.DesiredState == TaskState.Ready && pass.HasPassed(task.Meta.UpdatedAt, patience))
        {
            return StopReasons.NotStarted;
        }

        var drainTime = Deadlines.OfDrain(pass.Service.Spec with { Annotations = pass.Service.Run!.Annotations });
        return pass.View.Nodes.Find(task.NodeId) switch
        {
            _ when task.Status.State < TaskState.Assigned => null,
            _ when MoveGate.Stops(pass, task) => StopReasons.VolumeMove,
            { Status.State: NodeState.Down } node when pass.HasPassed(node.Meta.UpdatedAt, NodeHealth.Patience) => StopReasons.Silent(node),
            { Status.State: not NodeState.Disconnected, DrainedAt: { } since } when !pass.HasPassed(since, drainTime) => null,
            var node => StopReasons.Of(node),
        };
    }
}
