using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Agent;

/// <summary>
/// Runs the containers of a node's tasks: with the engine in production, as scripted in the simulator. All calls are
/// idempotent and identified by the task's id, because the agent repeats them after a restart of the daemon.
/// </summary>
public interface ITaskExecutor
{
    Task<NodeDescription> DescribeAsync(CancellationToken cancellation);

    /// <summary>Returns why the node lacks the data of a volume that the task has to itself, or <c>null</c> if it lacks none.</summary>
    string? MissingDataOf(SwarmTask task);

    /// <summary>Returns whether the task needs an image that the node does not have.</summary>
    bool LacksImageOf(SwarmTask task);

    /// <summary>Pulls the task's image, if the node still lacks it.</summary>
    /// <param name="received">Gets the number of bytes so far, on any thread.</param>
    /// <exception cref="TaskRejectedException">The image is not available.</exception>
    Task PullAsync(SwarmTask task, Action<long> received, CancellationToken cancellation);

    /// <summary>
    /// Creates the container, after a pull if the image is missing. <paramref name="progress"/> receives descriptions of the current
    /// step, such as "pulling".
    /// </summary>
    /// <exception cref="TaskRejectedException">
    /// The task can never run on this node as specified, for example because of a missing image or an invalid mount.
    /// </exception>
    Task PrepareAsync(SwarmTask task, TaskSecrets secrets, Action<string> progress, CancellationToken cancellation);

    /// <summary>Waits while a fault of a lab keeps the task from starting.</summary>
    Task WaitForReleaseAsync(SwarmTask task, CancellationToken cancellation) => Task.CompletedTask;

    /// <summary>Starts the prepared container. Does nothing if it is already running.</summary>
    /// <exception cref="TaskFailedException">The container could not be started.</exception>
    Task<ContainerStatus> StartAsync(SwarmTask task, CancellationToken cancellation);

    /// <summary>
    /// Returns the host-mode ports of the task's running container, including the numbers of those chosen by the node.
    /// </summary>
    ImmutableArray<PortConfig> PortsOf(SwarmTask task);

    /// <summary>
    /// Completes when the started container is healthy, when it has no health check, or when it has exited
    /// successfully.
    /// </summary>
    /// <exception cref="TaskFailedException">
    /// The container became unhealthy, or failed before it was healthy.
    /// </exception>
    Task BecomeHealthyAsync(SwarmTask task, CancellationToken cancellation);

    /// <summary>Like the other overload, but a container that began with empty data may be unhealthy for a while.</summary>
    /// <param name="spared">Is called with the reason when it is.</param>
    Task BecomeHealthyAsync(SwarmTask task, Action<string> spared, CancellationToken cancellation);

    /// <summary>
    /// Completes when the container has exited, immediately if it already has. Also completes when it has become unhealthy. The result
    /// then has that obstacle, and the caller stops the container.
    /// </summary>
    Task<TaskExit> WaitAsync(SwarmTask task, CancellationToken cancellation);

    /// <summary>
    /// Stops the container: stop signal, grace period, kill. Returns once nothing of the task is running, and does
    /// nothing if it is not.
    /// </summary>
    /// <returns>The final status of the container, or <c>null</c> if the task has none.</returns>
    Task<ContainerStatus?> StopAsync(SwarmTask task, CancellationToken cancellation);

    /// <summary>Returns the last lines of a container that has ended, or of its health check if that has failed.</summary>
    Task<string> LastOutputAsync(SwarmTask task, CancellationToken cancellation);

    /// <summary>Removes a container that has ended, so that the next preparation of its task creates a new one.</summary>
    Task DiscardAsync(string taskId, CancellationToken cancellation);

    /// <summary>Takes a running container out of the cluster's networks.</summary>
    Task DisconnectAsync(SwarmTask task, CancellationToken cancellation);

    /// <summary>Removes what is left of a stopped task: container, anonymous volumes and files.</summary>
    Task RemoveAsync(string taskId, CancellationToken cancellation);

    /// <summary>
    /// Returns all tasks that have left anything on this node, running or not. Used by the agent after a restart.
    /// </summary>
    Task<IReadOnlyList<RecoveredTask>> ListAsync(CancellationToken cancellation);
}

/// <param name="Exit">The result, if the container has exited.</param>
public sealed record RecoveredTask(string TaskId, bool Running, ContainerStatus? Container, TaskExit? Exit);

/// <param name="IsExitUnknown">Whether the node and not the program has ended the task: it restarted, or the lease ran out.</param>
public sealed record TaskExit(ContainerStatus Container, string Error, bool IsExitUnknown = false)
{
    public TaskObstacle Obstacle { get; init; }

    /// <summary>The leader counts on the end of that lease, so only it may start the task again.</summary>
    public bool HadLease { get; init; }

    public bool Succeeded => Container.ExitCode == 0 && Error.Length == 0;
}

/// <summary>The secrets and configs that a task uses, by id. Kept in memory only.</summary>
public sealed record TaskSecrets(IReadOnlyDictionary<string, Secret> Secrets, IReadOnlyDictionary<string, Config> Configs)
{
    public override string ToString() => $"TaskSecrets {{ {Secrets.Count} secrets, {Configs.Count} configs }}";
}

public sealed class TaskRejectedException(string message) : Exception(message)
{
    public TaskObstacle Obstacle { get; init; }
}

public sealed class TaskFailedException(string message, ContainerStatus? container = null) : Exception(message)
{
    public ContainerStatus? Container { get; } = container;

    public TaskObstacle Obstacle { get; init; }

    /// <inheritdoc cref="TaskExit(ContainerStatus, string, bool)" path="/param[@name='IsExitUnknown']"/>
    public bool IsExitUnknown { get; init; }
}
