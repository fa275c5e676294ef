using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent.Tests;

/// <summary>
/// The managers as seen by a node: the tasks they assign, the statuses they receive, and whether they respond.
/// </summary>
internal sealed class ScriptedManager : IDispatcherClient
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, SwarmTask> _tasks = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Secret> _secrets = [];
    private readonly List<TaskStatusUpdate> _reported = [];
    private Channel<Assignments>? _session;

    /// <summary>Whether calls reach the managers.</summary>
    public bool IsReachable { get; set; } = true;

    /// <summary>How the managers refuse the node, if it is no longer a member of the cluster.</summary>
    public RpcStatus? Refusal { get; set; }

    /// <summary>Whether the refusal says that the node was removed.</summary>
    public bool KnowsRemoval { get; set; }

    /// <summary>Whether heartbeats are answered.</summary>
    public bool AnswersHeartbeats { get; set; } = true;

    /// <summary>Whether a cancelled heartbeat fails as if the connection had been lost at that moment.</summary>
    public bool LosesConnections { get; set; }

    /// <summary>Number of reports that are saved without a response to the node.</summary>
    public int LostResponses { get; set; }

    public long? Recoveries { get; set; }

    public int Sessions { get; private set; }

    private string CurrentSessionId => $"session-{Sessions}";

    /// <summary>The node's last registration.</summary>
    public SessionRequest? Request { get; private set; }

    public int Heartbeats { get; private set; }

    public int Reports { get; private set; }

    /// <summary>All saved statuses in order.</summary>
    public IReadOnlyList<TaskStatusUpdate> Reported
    {
        get
        {
            lock (_lock)
            {
                return [.. _reported];
            }
        }
    }

    public IEnumerable<TaskState> StatesOf(string task) => Reported.Where(one => one.TaskId == task).Select(one => one.Status.State);

    public Model.TaskStatus? LastOf(string task) => Reported.LastOrDefault(one => one.TaskId == task)?.Status;

    /// <summary>Assigns the tasks, or updates them.</summary>
    public void Assign(params SwarmTask[] tasks) => Assign(rank: 0, tasks);

    public void Assign(int rank, params SwarmTask[] tasks)
    {
        lock (_lock)
        {
            foreach (var task in tasks)
            {
                _tasks[task.Id] = task;
            }

            _session?.Writer.TryWrite(new Assignments { Tasks = [.. tasks], Ranks = [.. tasks.Select(_ => rank)] });
        }
    }

    public void Assign(Secret secret)
    {
        lock (_lock)
        {
            _secrets[secret.Id] = secret;
            _session?.Writer.TryWrite(new Assignments { Secrets = [secret] });
        }
    }

    /// <summary>Deletes a task from the store.</summary>
    public void Drop(string task)
    {
        lock (_lock)
        {
            _tasks.Remove(task);
            _session?.Writer.TryWrite(new Assignments { RemovedTasks = [task] });
        }
    }

    /// <summary>Simulates a change of leader.</summary>
    public void EndSession()
    {
        lock (_lock)
        {
            _session?.Writer.TryComplete(new RpcFault(RpcStatus.NotLeader, "this node is no longer the leader of the swarm"));
            _session = null;
        }
    }

    public async IAsyncEnumerable<SessionMessage> SessionAsync(
        SessionRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        ThrowIfUnavailable();
        Channel<Assignments> session;
        SessionMessage first;
        lock (_lock)
        {
            Request = request;
            Sessions++;
            _session = session = Channel.CreateUnbounded<Assignments>();
            first = new SessionMessage
            {
                Recoveries = Recoveries,
                SessionId = CurrentSessionId,
                Assignments = new Assignments
                {
                    Complete = true,
                    Tasks = [.. _tasks.Values],
                    Secrets = [.. _secrets.Values],
                },
            };
        }

        yield return first;
        await foreach (var change in session.Reader.ReadAllAsync(cancellation))
        {
            yield return new SessionMessage { SessionId = first.SessionId, Assignments = change };
        }
    }

    public async Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellation)
    {
        ThrowIfUnavailable();
        Heartbeats++;
        if (!AnswersHeartbeats)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, cancellation)
                .ConfigureAwait(LosesConnections ? ConfigureAwaitOptions.SuppressThrowing : ConfigureAwaitOptions.None);
            throw new RpcFault(RpcStatus.Unavailable, "the connection was lost");
        }

        return new HeartbeatResponse { Period = TimeSpan.FromSeconds(1) };
    }

    public Task UpdateTaskStatusAsync(UpdateTaskStatusRequest request, CancellationToken cancellation)
    {
        ThrowIfUnavailable();
        lock (_lock)
        {
            if (_session is null || request.SessionId != CurrentSessionId)
            {
                throw new RpcFault(RpcStatus.SessionInvalid, "the session of node n1 has ended: register again");
            }

            _reported.AddRange(request.Updates);
            Reports++;
            if (LostResponses-- > 0)
            {
                throw new RpcFault(RpcStatus.Unavailable, "the connection was lost");
            }
        }

        return Task.CompletedTask;
    }

    public Task AcknowledgeNetworksAsync(AcknowledgeNetworksRequest request, CancellationToken cancellation)
    {
        ThrowIfUnavailable();
        return Task.CompletedTask;
    }

    private void ThrowIfUnavailable()
    {
        if (Refusal is { } refusal)
        {
            throw new RpcFault(refusal, "node n1 is not part of the swarm") { IsCallerRemoved = KnowsRemoval };
        }

        if (!IsReachable)
        {
            throw new RpcFault(RpcStatus.Unavailable, "no manager responds");
        }
    }
}
