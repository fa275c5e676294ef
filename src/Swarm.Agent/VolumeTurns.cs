using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Agent;

/// <summary>
/// Keeps a task from starting while its predecessor still uses its volume. The managers cannot ensure that: they give up on the
/// tasks of a silent node, which stops them only when it is back.
/// </summary>
internal sealed class VolumeTurns
{
    /// <summary>The time between two looks for missing data, whose disk may be mounted at any moment.</summary>
    internal static readonly TimeSpan Recheck = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly List<TaskWorker> _users = [];

    /// <summary>Is held while assignments are applied, so that no task starts before all of them have been told to stop.</summary>
    internal Lock Applying { get; } = new();

    /// <summary>Registers a task whose container runs already.</summary>
    internal void Adopt(TaskWorker worker)
    {
        lock (_lock)
        {
            _users.Add(worker);
        }
    }

    /// <summary>Registers a task that is about to start, or returns the one that it must wait for.</summary>
    internal TaskWorker? TryEnter(TaskWorker worker)
    {
        using var applied = Applying.EnterScope();
        lock (_lock)
        {
            var predecessor = _users.Find(other =>
                HoldsDataOf(other, worker.Task)
                || HandsOver(other, worker.Task)
                || worker.Task.ExclusiveVolumes.Any(name => Precedes(other, worker.Task, name))
            );
            if (predecessor is null)
            {
                _users.Add(worker);
            }

            return predecessor;
        }
    }

    internal void Leave(TaskWorker worker)
    {
        lock (_lock)
        {
            _users.RemoveAll(user => user == worker);
        }
    }

    /// <summary>A task that the managers do not know may be a later version, which has migrated the data.</summary>
    private static bool HoldsDataOf(TaskWorker other, SwarmTask task) =>
        other is { IsUnknown: true, Task.Status.State: <= TaskState.Running } && WrittenBy(other.Task).Intersect(WrittenBy(task)).Any();

    /// <summary>An ending task passes on its anonymous volumes, and its paths to a task or a service that takes its place.</summary>
    private static bool HandsOver(TaskWorker other, SwarmTask task)
    {
        if (!other.IsEnding)
        {
            return false;
        }

        var isSameSlot = other.Task.ServiceId == task.ServiceId && other.Task.Slot == task.Slot;
        var isRelated =
            other.Task.ServiceId != task.ServiceId
            && (
                other.Task.ServiceName == task.ServiceName
                || (task.DataHostname.Length > 0 && other.Task.DataHostname == task.DataHostname)
                || IsInSameStack(other.Task, task)
            );
        var written = StorageList
            .ReportedBy(other.Task)
            .Where(found => found.Storage != Storage.Plain)
            .Select(found => MountClass.SourceOf(found.Mount));
        var wanted = task
            .Spec.Container.Mounts.Select(mount => MountClass.Of(task, mount))
            .Where(mount => isRelated ? mount.HoldsData : mount.IsOwned);
        return KeptVolumes.Inherits(task, other.Task)
            || ((isSameSlot || isRelated) && written.Intersect(wanted.Select(mount => mount.Source)).Any());
    }

    private static bool IsInSameStack(SwarmTask one, SwarmTask other) =>
        StackName.Of(one.ServiceLabels) is [_, ..] stack && stack == StackName.Of(other.ServiceLabels);

    private static IEnumerable<string> PathsOf(SwarmTask task) =>
        from mount in task.Spec.Container.Mounts.Select(mount => MountClass.Of(task, mount))
        where mount is { Writes: true, Place: MountPlace.Path or MountPlace.Device or MountPlace.Server }
        select mount.Source;

    /// <summary>Paths count only within a service, because unrelated ones mount the same sockets and files of the system.</summary>
    private static IEnumerable<string> WrittenBy(SwarmTask task) =>
        [
            .. NamedVolume.Of(task).Where(volume => !volume.Mount.ReadOnly).Select(volume => volume.Name),
            .. PathsOf(task).Select(path => $"{task.ServiceName}:{path}"),
        ];

    /// <summary>Other services may share the volume. A task without a spec was found as a container, and may mount anything.</summary>
    private static bool Precedes(TaskWorker other, SwarmTask task, string volume) =>
        other.Task.ServiceId.Length == 0
        || (NamedVolume.IsMountedBy(other.Task, volume) && (other.IsEnding || IsSameReplica(other.Task, task)));

    /// <summary>A service that was removed and created again has another id, and may number its only replica differently.</summary>
    private static bool IsSameReplica(SwarmTask one, SwarmTask other) =>
        one.ServiceName == other.ServiceName
        && (one.Run, other.Run) is (null, null)
        && (one.Slot == other.Slot || one.ServiceId != other.ServiceId || !one.ExclusiveVolumes.IsEmpty);
}
