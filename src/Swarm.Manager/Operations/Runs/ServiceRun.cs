using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Runs;

/// <summary>
/// Leads one command of `service run` through its life, on the manager that serves its client. The node creates the container, the
/// client attaches, and only then the task may start, so that no output is lost.
/// </summary>
public sealed class ServiceRun(IObjectStore store, TaskExecs execs, SwarmTask created)
{
    /// <summary>The exit status for a command that the cluster could not run to its end, as with `docker run`.</summary>
    public const int Failure = 125;

    private const int NoProgram = 127;

    /// <summary>What keeps the command from starting, or <c>null</c>.</summary>
    public string? Delay =>
        Current is { DesiredState: TaskState.Ready, Status: { State: < TaskState.Ready } status }
            ? new[] { status.Error, status.Message }.FirstOrDefault(text => text.Length > 0)
            : null;

    private SwarmTask? Current => store.View.Tasks.Find(created.Id);

    /// <summary>Stores the job and returns its task.</summary>
    /// <exception cref="ControlException">The service does not exist, or the command cannot run now.</exception>
    public static Task<SwarmTask> CreateAsync(
        IObjectStore store,
        string service,
        RunCommand command,
        IdSource ids,
        CancellationToken cancellation
    ) =>
        store.CommitAsync(
            view =>
            {
                var (job, task) = RunJob.Of(view, view.Service(service), command, ids, view.Now);
                return (new StoreTransaction().Create(job).Create(task), task);
            },
            nameTaken: null,
            cancellation
        );

    /// <summary>Waits for the container, and returns the exec through which the client gets its streams.</summary>
    /// <exception cref="ControlException">The task cannot be placed or prepared.</exception>
    public async Task<TaskExec> PrepareAsync(CancellationToken cancellation)
    {
        // This manager's replica may not have the new task yet.
        await store.ReadAsync(cancellation);
        var task = await WaitAsync(
            status =>
                status
                    is { State: TaskState.Ready }
                        or { Obstacle: TaskObstacle.NoNode or TaskObstacle.VolumeData or TaskObstacle.FailedMove },
            cancellation
        );
        if (task is not { DesiredState: TaskState.Ready, Status.State: TaskState.Ready })
        {
            throw new ControlException(409, $"the command did not start: {ReasonOf(task)}");
        }

        return execs.OfMainProcess(task);
    }

    /// <summary>Starts the command when its client has attached. Returns its exit status, and any error of the cluster.</summary>
    /// <exception cref="ControlException">The order to start could not be stored.</exception>
    public async Task<(int Status, string? Error)> RunAsync(TaskExec exec, CancellationToken cancellation)
    {
        using var watching = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var over = WaitAsync(_ => false, watching.Token);
        try
        {
            if (await Task.WhenAny(exec.Ended, over, exec.Connected) == exec.Connected)
            {
                await UpdateAsync(Released, cancellation);
            }

            await Task.WhenAny(exec.Ended, over);
            var task = Current;
            if (over.IsCompleted)
            {
                task = await over;
            }

            if (task is not { DesiredState: TaskState.Running })
            {
                return (Failure, $"the command was interrupted: {ReasonOf(task)}");
            }

            // The streams of a container that did not start end with its removal. Output that is on its way outlives that.
            if (!exec.Ended.IsCompleted)
            {
                await RemoveAsync();
            }

            await exec.Ended.WaitAsync(cancellation);
            return OutcomeOf(exec.ExitCode, task.Status);
        }
        finally
        {
            await watching.CancelAsync();
        }
    }

    /// <summary>Removes the job, which stops a command that still runs. Returns a warning if that is left to the leader.</summary>
    public async Task<string?> RemoveAsync()
    {
        try
        {
            await UpdateAsync(
                view => view.Services.Find(created.ServiceId) is { PendingDelete: false } job ? job with { PendingDelete = true } : null,
                CancellationToken.None
            );
            return null;
        }
        catch (Exception e) when (e is ControlException or NoLeaderException)
        {
            return $"the next leader removes task {created.Name}: {e.Message}";
        }
    }

    private static (int Status, string? Error) OutcomeOf(int? exitCode, Model.TaskStatus status) =>
        (exitCode, status) switch
        {
            ({ } code, _) => (code, null),
            (_, { Obstacle: TaskObstacle.NoProgram }) => (NoProgram, status.Error),
            (_, { Error.Length: > 0 }) => (Failure, status.Error),
            _ => (Failure, "the connection to the command broke, so its node stops it"),
        };

    private static string ReasonOf(SwarmTask? task) => task?.Status.Error is { Length: > 0 } error ? error : "the cluster has stopped it";

    private SwarmTask? Released(StoreView view) =>
        view.Tasks.Find(created.Id) is { DesiredState: TaskState.Ready } task ? task with { DesiredState = TaskState.Running } : null;

    private Task<bool> UpdateAsync(Func<StoreView, IStoreObject?> change, CancellationToken cancellation) =>
        store.CommitAsync(
            view => (change(view) is { } changed ? new StoreTransaction().Update(changed) : new StoreTransaction(), true),
            nameTaken: null,
            cancellation
        );

    /// <summary>Waits until the task has such a status, has ended or is told to stop. Returns <c>null</c> if it is gone.</summary>
    private async Task<SwarmTask?> WaitAsync(Func<Model.TaskStatus, bool> isReached, CancellationToken cancellation)
    {
        while (true)
        {
            using var watch = store.Watch();
            var task = watch.Start.Tasks.Find(created.Id);
            if (task is null || !VolumeMap.IsActive(task) || isReached(task.Status))
            {
                return task;
            }

            await watch.WaitForAsync(commit => commit.Changes.Any(change => change.Object.Id == created.Id), cancellation);
        }
    }
}
