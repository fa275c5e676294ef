using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent;

/// <summary>Keeps a task running that recovered managers do not know, because their state may be older than the task.</summary>
internal sealed partial class TaskWorker
{
    internal const string UnknownTopic = "unknown task";

    private long _recoveries;
    private volatile bool _isUnknown;

    /// <summary>Whether the task had ended before the recovery that lost it. No manager has then given up its anonymous volumes.</summary>
    private volatile bool _keepsVolumes;
    private Task _isolation = System.Threading.Tasks.Task.CompletedTask;

    internal bool IsUnknown => _isUnknown;

    internal IEnumerable<UnknownBind> UnknownBinds =>
        from found in _isUnknown && _task.Slot > 0 ? StorageList.ReportedBy(_task) : []
        where found.Storage is Storage.Path or Storage.Volume
        let mount = MountClass.Of(_task, found.Mount).With(found.Storage)
        where mount.HoldsData
        select new UnknownBind
        {
            Service = _task.ServiceName,
            Slot = _task.Slot,
            Source = mount.Source,
        };

    /// <summary>A task that the managers assign after all has left its networks, so they must replace it.</summary>
    internal void Assign(SwarmTask assigned)
    {
        _recoveries = RecoveriesOf(assigned);
        SetDesiredState(_isUnknown ? TaskState.Shutdown : assigned.DesiredState);
    }

    /// <summary>Returns whether the task stays, although the complete assignments of a leader lack it.</summary>
    internal bool TryKeepAfter(long recoveries, CancellationToken daemonStopping)
    {
        if (recoveries <= _recoveries || IsEnding || _task.Status.State < TaskState.Starting)
        {
            _keepsVolumes = recoveries > _recoveries;
            return false;
        }

        if (!_isUnknown)
        {
            _isUnknown = true;
            _context.Volumes.Adopt(this);
            _context.Conditions.Raise(
                Condition.Failure(
                    UnknownTopic,
                    _task.Id,
                    $"task {_task.Name} runs, but the recovered managers do not know it, so it has left the cluster's networks",
                    $"deploy service {_task.ServiceName} again, and then stop the task on this node: swarm stop {_task.Name}"
                )
            );

            // The managers give its addresses to other tasks.
            _isolation = RetryAsync("disconnect", () => _context.Executor.DisconnectAsync(_task, daemonStopping), daemonStopping);
        }

        return true;
    }

    /// <summary>
    /// Earlier versions did not store the number. It is a time, and no recovery before a task's creation has lost that task.
    /// </summary>
    private static long RecoveriesOf(SwarmTask task) => task.Recoveries ?? Math.Max(0, task.Meta.CreatedAt.ToUnixTimeSeconds());
}
