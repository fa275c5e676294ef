using System.Collections.Concurrent;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Lab.Members;
using Swarm.Lab.Nodes;
using Swarm.Lab.State;
using LabApi = Swarm.Lab.Lab;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Access;

/// <summary>Gives access to the lab and the APIs of its nodes. Thread-safe.</summary>
/// <param name="client">A worker that belongs to the clients, so that no fault hits it.</param>
public sealed class ClusterAccess(LabApi lab, TimeProvider time, string? client = null) : IDisposable
{
    /// <summary>The time limit for a manager's own state. A healthy manager returns it immediately.</summary>
    private static readonly TimeSpan SelfLimit = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The time limit for one attempt of <see cref="AskAsync"/>. A manager waits up to five seconds for a leader.
    /// </summary>
    private static readonly TimeSpan TryLimit = TimeSpan.FromSeconds(6);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentDictionary<string, EngineClient> _clients = new();

    public LabApi Lab { get; } = lab;

    public TimeProvider Time { get; } = time;

    /// <summary>The names of all nodes that were managers at the start, whatever their current role.</summary>
    public IReadOnlyList<string> Managers { get; private init; } = Names(lab, LabRole.Manager);

    public IReadOnlyList<string> Workers { get; private init; } = [.. Names(lab, LabRole.Worker).Where(n => n != client)];

    public IEnumerable<string> Nodes => Managers.Concat(Workers);

    /// <summary>Returns the access to a user's lab, in which the roles may have changed since its creation.</summary>
    internal static async Task<ClusterAccess> OfSurveyAsync(LabApi lab, CancellationToken cancellation)
    {
        var survey = await lab.AskDaemonsAsync(NodeAnswer.Patience, cancellation);
        var nodes = survey.Answers.Select(answer => answer.Name).ToLookup(survey.RoleOf);
        return new ClusterAccess(lab, lab.Host.Time) { Managers = [.. nodes[LabRole.Manager]], Workers = [.. nodes[LabRole.Worker]] };
    }

    public EngineClient Client(string node) => _clients.GetOrAdd(node, Lab.Connect);

    /// <summary>
    /// Returns the consensus state reported by each manager. Managers that do not respond in time are omitted.
    /// </summary>
    public async Task<IReadOnlyList<(string Node, ConsensusState State)>> ReplicasAsync(bool digest, CancellationToken cancellation)
    {
        var requests = Managers.Select(async node =>
        {
            using var limit = new CancellationTokenSource(digest ? TryLimit : SelfLimit, Time);
            using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
            try
            {
                return (node, State: await Client(node).ConsensusAsync(digest, both.Token));
            }
            catch (Exception e) when (IsNoAnswer(e) && !cancellation.IsCancellationRequested)
            {
                return (node, State: (ConsensusState?)null);
            }
        });
        return [.. (await Task.WhenAll(requests)).Where(a => a.State is not null).Select(a => (a.node, a.State!))];
    }

    /// <summary>Returns the manager that claims to lead the latest term, or <c>null</c> if there is none.</summary>
    public async Task<string?> LeaderAsync(CancellationToken cancellation) =>
        (await ReplicasAsync(digest: false, cancellation))
            .Where(r => r.State.IsLeader)
            .OrderByDescending(r => r.State.Term)
            .Select(r => r.Node)
            .FirstOrDefault();

    /// <summary>Sends a request to the managers in turn, repeatedly, until one succeeds.</summary>
    /// <param name="limit">The time limit for all attempts together.</param>
    /// <exception cref="TimeoutException">No manager succeeded. The message contains the last error.</exception>
    public async Task<T> AskAsync<T>(
        Func<EngineClient, CancellationToken, Task<T>> ask,
        TimeSpan limit,
        CancellationToken cancellation,
        params string[] except
    )
    {
        var start = Time.GetTimestamp();
        var last = "no manager is running";
        while (Time.GetElapsedTime(start) < limit)
        {
            foreach (var node in Managers.Where(n => !except.Contains(n) && Lab.Condition(n) == NodeCondition.Running))
            {
                using var attempt = new CancellationTokenSource(TryLimit, Time);
                using var both = CancellationTokenSource.CreateLinkedTokenSource(attempt.Token, cancellation);
                try
                {
                    return await ask(Client(node), both.Token);
                }
                catch (Exception e) when (IsNoAnswer(e) && !cancellation.IsCancellationRequested)
                {
                    last = $"{node}: {e.Message}";
                }
            }

            await Task.Delay(RetryInterval, Time, cancellation);
        }

        throw new TimeoutException($"no manager responded within {limit.TotalSeconds:0} s; last error: {last}");
    }

    public static bool IsNoAnswer(Exception e) =>
        e is EngineClientException or EngineUnreachableException or OperationCanceledException or System.Text.Json.JsonException;

    public void Dispose()
    {
        foreach (var client in _clients.Values)
        {
            client.Dispose();
        }
    }

    private static List<string> Names(LabApi lab, LabRole role) => [.. lab.Record.Nodes.Where(n => n.Role == role).Select(n => n.Name)];
}
