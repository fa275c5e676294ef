using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Model;
using TaskStatus = Swarm.Model.TaskStatus;

namespace Swarm.Agent;

/// <summary>
/// Runs a task through its states: Accepted, Preparing, Ready, Starting, Running and the final state. Instructions
/// (start, stop, forget) can only move it forward. When the daemon stops, the container keeps running, and the next
/// daemon's worker adopts it.
/// </summary>
internal sealed partial class TaskWorker
{
    private readonly TaskWorkerContext _context;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Latch _start = new();
    private readonly Latch _forget = new();
    private readonly Latch _ended = new();
    private RecoveredTask? _found;
    private volatile SwarmTask _task;

    /// <summary>The task's uptime at the last report, and that report's timestamp. The uptime of an adopted task is unknown.</summary>
    private (TimeSpan? Uptime, long At) _reported;

    /// <param name="task">The task as assigned, with the status known to this agent.</param>
    /// <param name="found">What already exists on the node.</param>
    internal TaskWorker(SwarmTask task, RecoveredTask? found, TaskWorkerContext context)
    {
        (_task, _found, _context, _logger) = (task, found, context, context.Logger);
        _recoveries = RecoveriesOf(task);
        _reported.Uptime = task.Status.State < TaskState.Starting ? TimeSpan.Zero : null;
        SetDesiredState(task.DesiredState);
        if (found is { Running: true })
        {
            context.Volumes.Adopt(this);
            context.Ports.Hold(this);
        }
    }

    /// <summary>
    /// Why the task must not start on this node, or <c>null</c> if it may. Does not affect a running task.
    /// </summary>
    internal string? Refusal { private get; init; }

    /// <summary>The task with this agent's status.</summary>
    internal SwarmTask Task => _task;

    internal bool IsToldToStop => _stop.IsCancellationRequested;

    /// <summary>Whether the task has been told to stop, or has ended.</summary>
    internal bool IsEnding => IsToldToStop || _task.Status.State.IsTerminal();

    /// <summary>Its place among the tasks that wait to start, from <see cref="Rpc.Dispatch.Assignments.Ranks"/>.</summary>
    internal int Rank { private get; init; }

    /// <summary>Completes when the task has its final state and its container has stopped.</summary>
    internal Task EndedAsync(CancellationToken cancellation) => _ended.WaitAsync(cancellation);

    internal void SetDesiredState(TaskState desired)
    {
        if (desired > TaskState.Running)
        {
            _stop.Cancel();
        }
        else if (desired == TaskState.Running)
        {
            _start.Open();
        }
    }

    /// <summary>Stops the task and removes everything that belongs to it.</summary>
    internal void Forget()
    {
        _stop.Cancel();
        _forget.Open();
    }

    /// <summary>Runs until the task has been forgotten and removed completely.</summary>
    internal async Task RunAsync(CancellationToken daemonStopping)
    {
        if (_task.Status.State.IsTerminal())
        {
            await StopContainerAsync(daemonStopping);

            // An earlier daemon may have stopped after storing the final state but before reporting it.
            _context.Reporter.Report(_task);
        }
        else
        {
            await RunToEndAsync(daemonStopping);
        }

        Avoid(isDead: true);
        _context.Volumes.Leave(this);
        _context.Ports.Leave(this);
        _ended.Open();
        _context.Conditions.Clear(UnknownTopic, _task.Id);
        await _forget.WaitAsync(daemonStopping);
        await _isolation;
        await RemoveAsync(daemonStopping);
        Avoid(isDead: false);
    }

    private async Task RunToEndAsync(CancellationToken daemonStopping)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(daemonStopping, _stop.Token);
        try
        {
            await RunContainerAsync(daemonStopping, stopping.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            daemonStopping.ThrowIfCancellationRequested();

            // This continuation runs inside the caller's Cancel, which still has to notify other tasks. Let it return
            // first.
            await System.Threading.Tasks.Task.Yield();
            Report(TaskState.Shutdown, "shutdown", container: await StopContainerAsync(daemonStopping));
        }
        catch (Exception error) when (error is not OperationCanceledException || !daemonStopping.IsCancellationRequested)
        {
            if (error is TaskFailedException { Obstacle: TaskObstacle.Unhealthy })
            {
                await WithdrawAsync(error.Message, daemonStopping);
            }

            // A container that did not become healthy may still be running.
            var ended = await StopContainerAsync(daemonStopping);
            var failed = _task.Status.State >= TaskState.Starting && error is not TaskRejectedException;
            LogFailed(_task.Id, error);
            Report(
                failed ? TaskState.Failed : TaskState.Rejected,
                _task.Status.Message,
                DiskFull.Text(error),
                ended ?? (error as TaskFailedException)?.Container,
                error is TaskFailedException { IsExitUnknown: true },
                await OutputAsync(failed && error is not TaskFailedException { IsExitUnknown: true }, ObstacleOf(error)),
                !failed && DiskFull.IsCauseOf(error) ? TaskObstacle.DiskFull : ObstacleOf(error)
            );
        }
    }

    private static TaskObstacle ObstacleOf(Exception error) =>
        error switch
        {
            TaskFailedException failure => failure.Obstacle,
            TaskRejectedException rejection => rejection.Obstacle,
            _ => TaskObstacle.None,
        };

    private async Task RunContainerAsync(CancellationToken daemonStopping, CancellationToken cancellation)
    {
        var found = _found;
        _found = null;
        var hasContainer = found is { Running: true } or { Exit: not null };
        if (!hasContainer && _task.Status.State >= TaskState.Starting)
        {
            throw new TaskFailedException("the node restarted while the task ran") { IsExitUnknown = true };
        }

        // The task of `service run` arrives before it may start. Otherwise an earlier daemon has had it, and its client's streams.
        var isNew = found is null && _task is { DesiredState: not TaskState.Running, Status.State: <= TaskState.Assigned };
        if (_task.Run is not null && !isNew)
        {
            throw new TaskFailedException("the node restarted, and the command lost its client") { IsExitUnknown = true };
        }

        if (found is { Running: true })
        {
            await BecomeHealthyAsync(found.Container, cancellation);
        }
        else if (!hasContainer)
        {
            await PrepareAndStartAsync(cancellation);
        }

        var exit = await WaitForLastExitAsync(daemonStopping, cancellation);

        // As in Docker, a failed task keeps the message "started", and the error says what went wrong.
        Report(
            exit.Succeeded ? TaskState.Complete : TaskState.Failed,
            exit.Succeeded ? "finished" : "started",
            exit.Succeeded ? ""
                : exit.Error.Length > 0 ? exit.Error
                : $"task: non-zero exit ({exit.Container.ExitCode})",
            exit.Container,
            exit.IsExitUnknown,
            await OutputAsync(!exit.Succeeded && !exit.IsExitUnknown, exit.Obstacle),
            exit.Obstacle
        );
    }

    private async Task PrepareAndStartAsync(CancellationToken cancellation)
    {
        if (Refusal is not null)
        {
            throw new TaskRejectedException(Refusal);
        }

        Report(TaskState.Accepted, "accepted");
        var secrets = await _context.Secrets.ForAsync(_task, cancellation);
        foreach (var attachment in _task.Networks)
        {
            await _context.Networks.WaitForNetworkAsync(
                attachment.NetworkId,
                _task.Id,
                (text, error) => Report(TaskState.Preparing, text, error, obstacle: TaskObstacle.Network),
                cancellation
            );
        }

        while (_context.Executor.MissingDataOf(_task) is { } reason)
        {
            Report(TaskState.Preparing, "waiting for its volume", reason, obstacle: TaskObstacle.VolumeData);
            await System.Threading.Tasks.Task.Delay(VolumeTurns.Recheck, _context.Time, cancellation);
        }

        if (_context.Executor.LacksImageOf(_task))
        {
            Report(TaskState.Preparing, "pulling");
            await _context.Pulls.RunAsync(_task.Spec.Container.Image, () => PullAsync(cancellation), cancellation);
        }

        Report(TaskState.Preparing, "preparing");
        using (await _context.Prepares.EnterAsync(Rank, cancellation))
        {
            await _context.Executor.PrepareAsync(_task, secrets, text => Report(TaskState.Preparing, text), cancellation);
        }

        await _context.Ports.WaitForSuccessorsAsync(this, ReportHeldPort, cancellation);
        Report(TaskState.Ready, "prepared");
        await _start.WaitAsync(cancellation);
        while (_context.Volumes.TryEnter(this) is { } predecessor)
        {
            Report(TaskState.Ready, $"waiting for task {predecessor.Task.Id} to release its volume");
            await predecessor.EndedAsync(cancellation);
        }

        await _context.Executor.WaitForReleaseAsync(_task, cancellation);
        await _context.Ports.EnterAsync(this, ReportHeldPort, cancellation);
        ContainerStatus container;
        using (await _context.Starts.EnterAsync(Rank, cancellation))
        {
            // Store this state first, so that a restarted daemon does not start the container a second time.
            Report(TaskState.Starting, "starting");
            _context.Journal.Update([_task], durable: false);
            container = await _context.Executor.StartAsync(_task, cancellation);
        }

        // Release the semaphore first: the first health check may take place a minute from now.
        await BecomeHealthyAsync(container, cancellation);
    }

    private void ReportHeldPort(SwarmTask holder) =>
        Report(_task.Status.State, $"waiting for task {holder.Id} to release its host port", obstacle: TaskObstacle.HostPort);

    /// <summary>An adopted container is checked too. Managers that already know it as running ignore the earlier state.</summary>
    private async Task BecomeHealthyAsync(ContainerStatus? container, CancellationToken cancellation)
    {
        var spared = new TaskCompletionSource<string>();
        var healthy = _context.Executor.BecomeHealthyAsync(_task, reason => spared.TrySetResult(reason), cancellation);
        if (!healthy.IsCompletedSuccessfully)
        {
            // Users look into this container to learn why it is not healthy.
            Report(TaskState.Starting, "starting", container: container);
        }

        if (await System.Threading.Tasks.Task.WhenAny(healthy, spared.Task) != healthy)
        {
            var output = await OutputAsync(hasFailed: true, TaskObstacle.Unhealthy);
            Report(TaskState.Starting, "starting", await spared.Task, output: output, obstacle: TaskObstacle.FirstStart);
        }

        await healthy;
        Report(TaskState.Running, "started", container: container);
    }

    private async Task<ContainerStatus?> StopContainerAsync(CancellationToken daemonStopping)
    {
        ContainerStatus? ended = null;
        await RetryAsync("stop", async () => ended = await _context.Executor.StopAsync(_task, daemonStopping), daemonStopping);
        return ended;
    }

    private async Task RemoveAsync(CancellationToken daemonStopping)
    {
        await RetryAsync(
            "remove",
            async () =>
            {
                using var slot = await _context.Removes.EnterAsync(daemonStopping);
                if (_keepsVolumes)
                {
                    await _context.Executor.DiscardAsync(_task.Id, daemonStopping);
                }

                await _context.Executor.RemoveAsync(_task.Id, daemonStopping);
            },
            daemonStopping
        );
        _context.Journal.Forget(_task.Id);
    }

    /// <summary>
    /// Repeats an action until it succeeds, with increasing delays. Used for stopping and removing, which have no
    /// alternative.
    /// </summary>
    private async Task RetryAsync(string what, Func<Task> act, CancellationToken daemonStopping)
    {
        var retry = new Retry(_context.Time, TaskWorkerContext.FirstRetry, _ => !daemonStopping.IsCancellationRequested)
        {
            MaxPause = TaskWorkerContext.MaxRetry,
            Report = error =>
            {
                LogRetrying(what, _task.Id, error);
                var message = $"cannot {what} task {_task.Name}: {error.Message}";
                _context.Conditions.Raise(Condition.Failure("task", _task.Id, message, "remove the cause; the node keeps trying"));
            },
        };
        await retry.RunAsync(act, daemonStopping);
        _context.Conditions.Clear("task", _task.Id);
    }

    /// <summary>Is not cancelled, because an order to stop must not turn a failure into a shutdown.</summary>
    private async Task<string> OutputAsync(bool hasFailed, TaskObstacle obstacle)
    {
        if (!hasFailed)
        {
            return "";
        }

        var output = await _context.Executor.LastOutputAsync(_task, CancellationToken.None);
        return FailureOutput.Of(output, _task, obstacle, _context.Secrets.Find(_task));
    }

    private void Report(
        TaskState state,
        string message,
        string error = "",
        ContainerStatus? container = null,
        bool isExitUnknown = false,
        string output = "",
        TaskObstacle obstacle = TaskObstacle.None
    )
    {
        var before = _task.Status;
        if (state < before.State)
        {
            return;
        }

        var sinceLast = before.IsUp ? _context.Time.GetElapsedTime(_reported.At) : TimeSpan.Zero;
        _reported = (_reported.Uptime + sinceLast, _context.Time.GetTimestamp());
        _task = _task with
        {
            Recoveries = _recoveries,
            Status = new TaskStatus
            {
                State = state,
                Timestamp = _context.Time.GetUtcNow(),
                Message = message,
                Error = error,
                Container = container ?? before.Container,
                HostPorts = state == TaskState.Running ? _context.Executor.PortsOf(_task) : before.HostPorts,
                IsExitUnknown = isExitUnknown,
                Output = output,
                Obstacle = obstacle,
                Uptime = _reported.Uptime,
            },
        };
        _context.Reporter.Report(_task);
    }
}
