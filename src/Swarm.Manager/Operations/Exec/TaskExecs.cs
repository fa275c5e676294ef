using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Exec;

/// <summary>Runs commands in the containers of tasks on any node.</summary>
public sealed class TaskExecs(IObjectStore store, INodeWorkClient client)
{
    private const int IdBytes = 32;

    /// <summary>Prepares a command in a running task. It starts with <see cref="TaskExec.RunAsync"/>.</summary>
    /// <param name="target">
    /// The id, id prefix or name of a task, service.slot, or a service, whose first running task is used.
    /// </param>
    /// <exception cref="ControlException">
    /// 404: no such task or service; 409: no matching task is running; 400: the command is empty.
    /// </exception>
    public async Task<TaskExec> CreateAsync(string target, TaskExecCommand command, CancellationToken cancellation)
    {
        if (command.Arguments.IsEmpty)
        {
            throw new ControlException(400, "No exec command specified");
        }

        var view = await store.ReadAsync(cancellation);
        var task = Running(view, target)[0];
        return New(task, NodeOf(view, task), command);
    }

    /// <summary>Returns the host:port at which managers connect to a node.</summary>
    public static string AddressOf(Node node) =>
        node.Status.RpcAddress.Length > 0
            ? node.Status.RpcAddress
            : string.Create(CultureInfo.InvariantCulture, $"{node.Status.Address}:{Rpc.RpcLimits.DefaultPort}");

    /// <summary>Prepares the streams of a task that has not started.</summary>
    internal TaskExec OfMainProcess(SwarmTask task)
    {
        var (node, container) = (NodeOf(store.View, task), task.Spec.Container);
        var command = new TaskExecCommand
        {
            Arguments = [.. container.Command.Concat(container.Args).DefaultIfEmpty("")],
            Tty = container.Tty,
            Stdin = container.OpenStdin,
            IsMainProcess = true,
        };
        return New(task, node, command);
    }

    /// <exception cref="ControlException">The node was removed or is down.</exception>
    internal static Node NodeOf(StoreView view, SwarmTask task)
    {
        var node = view.Nodes.Find(task.NodeId) ?? throw ControlException.NotFound($"node {task.NodeId} not found");
        if (node.Status.State == NodeState.Down)
        {
            throw new ControlException(409, $"task {task.Name} is on node {node.Description.Hostname}, which is down");
        }

        return node;
    }

    /// <summary>Returns the running tasks that a target names, with those on lost nodes last.</summary>
    /// <exception cref="ControlException">There is none.</exception>
    public static List<SwarmTask> Running(StoreView view, string target)
    {
        var tasks = Candidates(view, target);

        // A task that is spared by its health check may stay in that state for long, and its user must be able to look into it.
        var running = tasks.FindAll(task =>
            task is { DesiredState: TaskState.Running, Status: { State: TaskState.Running } or { Obstacle: TaskObstacle.FirstStart } }
        );
        if (running.Count == 0)
        {
            throw new ControlException(
                409,
                tasks is [var only]
                    ? $"task {only.Name} is not running: it is {only.ShownState.ToString().ToLowerInvariant()}"
                    : $"no task of {target} is running"
            );
        }

        return [.. running.OrderBy(task => NodeHealth.IsLost(view.Nodes.Find(task.NodeId)))];
    }

    private TaskExec New(SwarmTask task, Node node, TaskExecCommand command) =>
        new(Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(IdBytes)), task, AddressOf(node), client, command);

    private static List<SwarmTask> Candidates(StoreView view, string target)
    {
        if (view.Services.FindByName(target) is { } service || (service = view.Services.Find(target)) is not null)
        {
            return [.. view.TasksOfService(service.Id).OrderBy(task => task.Slot).ThenBy(task => task.Id, StringComparer.Ordinal)];
        }

        var dot = target.LastIndexOf('.');
        if (
            dot > 0
            && ulong.TryParse(target[(dot + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var slot)
            && view.Services.FindByName(target[..dot]) is { } of
        )
        {
            return [.. view.TasksOfService(of.Id).Where(task => task.Slot == slot)];
        }

        return [view.Task(target)];
    }
}
