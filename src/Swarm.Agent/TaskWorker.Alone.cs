using Swarm.Model;

namespace Swarm.Agent;

/// <summary>Restarts the task's container while no leader can replace the task. The task stays Running meanwhile.</summary>
internal sealed partial class TaskWorker
{
    /// <summary>Longer than an ordinary election, after which the leader decides.</summary>
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(2);

    /// <summary>A timer cannot wait for months, so a longer delay is left to the leader.</summary>
    private static readonly TimeSpan MaxDelay = TimeSpan.FromDays(1);

    /// <summary>Timestamps of the restarts that count towards the policy's limit.</summary>
    private readonly List<long> _attempts = [];

    private async Task<TaskExit> WaitForLastExitAsync(CancellationToken daemonStopping, CancellationToken cancellation)
    {
        var exit = await WaitForExitAsync(daemonStopping, cancellation);
        for (var restarts = 1; _context.Contact is { } contact && TryCountRestart(exit); restarts++)
        {
            Avoid(isDead: true);
            if (await DelayAsync(contact.Alone, cancellation) is not { } secrets)
            {
                break;
            }

            // The log goes with the old container, so the message keeps its end.
            var cause = new Model.TaskStatus
            {
                Error = $"status {exit.Container.ExitCode}",
                Output = await OutputAsync(!exit.Succeeded && _task.Spec.Container.Secrets.IsEmpty, exit.Obstacle),
            }.Cause;
            var message = $"started again by its node without a leader (restart {restarts}) after {cause}";
            exit = await RunAgainAsync(secrets, message, daemonStopping, cancellation);
        }

        return exit;
    }

    /// <summary>
    /// A leader that this node does not reach may have replaced the task. So a job must not run again, nor a task with a named volume of
    /// its own or a lease, nor one that ended with its machine.
    /// </summary>
    private bool TryCountRestart(TaskExit exit)
    {
        var policy = _task.Spec.Restart;
        var isWanted = policy.Condition == RestartCondition.Any || (policy.Condition == RestartCondition.OnFailure && !exit.Succeeded);
        var hasLease = exit.HadLease || _context.Leases?.MayHaveLease(_task.Id) == true;
        if (
            !isWanted
            || _isUnknown
            || policy.Delay > MaxDelay
            || exit.IsExitUnknown
            || hasLease
            || _task.JobIteration is not null
            || _task.ExclusiveVolumes.Except(KeptVolumes.Parse(_task.InheritedVolumes).Select(volume => volume.Name)).Any()
        )
        {
            return false;
        }

        if (policy.MaxAttempts == 0)
        {
            return true;
        }

        var hasWindow = policy.Window > TimeSpan.Zero;
        _attempts.RemoveAll(attempt => hasWindow && _context.Time.GetElapsedTime(attempt) > policy.Window);
        _attempts.Add(_context.Time.GetTimestamp());
        return (ulong)(_attempts.Count + (hasWindow ? 0 : _task.Restarts)) <= policy.MaxAttempts;
    }

    /// <summary>Returns the task's secrets after the restart delay, or <c>null</c> as soon as there is a leader.</summary>
    private async Task<TaskSecrets?> DelayAsync(CancellationToken alone, CancellationToken cancellation)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(alone, cancellation);
        try
        {
            var delay = _task.Spec.Restart.Delay ?? TaskDefaults.RestartDelay;
            await System.Threading.Tasks.Task.Delay(delay > MinDelay ? delay : MinDelay, _context.Time, either.Token);
            return await _context.Secrets.ForAsync(_task, either.Token);
        }
        catch (OperationCanceledException) when (alone.IsCancellationRequested)
        {
            // Leave the session's loop, which has cancelled the wait.
            await System.Threading.Tasks.Task.Yield();
            return null;
        }
    }

    private async Task<TaskExit> RunAgainAsync(
        TaskSecrets secrets,
        string message,
        CancellationToken daemonStopping,
        CancellationToken cancellation
    )
    {
        var executor = _context.Executor;
        try
        {
            if (executor.MissingDataOf(_task) is { } missing)
            {
                throw new TaskFailedException(missing);
            }

            // Programs in tasks expect new files at each start, without the locks of an earlier run.
            await executor.DiscardAsync(_task.Id, cancellation);
            await executor.PrepareAsync(_task, secrets, progress: _ => { }, cancellation);
            await executor.WaitForReleaseAsync(_task, cancellation);
            var container = await executor.StartAsync(_task, cancellation);
            await executor.BecomeHealthyAsync(_task, cancellation);
            Report(TaskState.Running, message, container: container);
            Avoid(isDead: false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            var ended = await executor.StopAsync(_task, cancellation) ?? new ContainerStatus();
            return new TaskExit(ended, failure.Message) { Obstacle = ObstacleOf(failure) };
        }

        return await WaitForExitAsync(daemonStopping, cancellation);
    }

    private void Avoid(bool isDead)
    {
        if (_context.Contact is not null)
        {
            _context.Networks.AvoidTask(_task.Id, isDead);
        }
    }
}
