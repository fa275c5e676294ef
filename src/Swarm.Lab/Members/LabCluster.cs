using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Lab.Members;

/// <summary>A cluster of a lab's machines, which is reached through its managers.</summary>
/// <param name="managers">The machines whose daemons have said that they are its managers, in the order in which they are asked.</param>
public sealed class LabCluster(Lab lab, IReadOnlyList<string> managers)
{
    /// <summary>Managers that compete with starting nodes for the CPUs may hold several elections.</summary>
    internal static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    internal static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public IReadOnlyList<string> Managers => managers;

    /// <summary>The records of its nodes at the time of the survey.</summary>
    public IReadOnlyList<Node> Nodes { get; internal init; } = [];

    internal TimeSpan Patience { get; init; } = Limit;

    /// <summary>Sends a request to each manager in turn, and repeats that while they have no leader.</summary>
    /// <exception cref="EngineClientException">A manager has refused the request.</exception>
    /// <exception cref="LabException">No manager answers.</exception>
    public async Task<T> AskAsync<T>(Func<EngineClient, Task<T>> ask, CancellationToken cancellation)
    {
        var start = lab.Host.Time.GetTimestamp();
        while (true)
        {
            Exception? last = null;
            foreach (var name in managers)
            {
                using var client = lab.Connect(name);
                try
                {
                    return await ask(client);
                }
                catch (Exception e)
                    when (e is EngineUnreachableException or EngineClientException { Status: >= HttpStatusCode.InternalServerError })
                {
                    last = last as EngineClientException ?? e;
                }
            }

            if (last is not EngineClientException || lab.Host.Time.GetElapsedTime(start) >= Patience)
            {
                throw new LabException($"no manager of lab {lab.Name} answers: {last?.Message}", last);
            }

            await Task.Delay(PollInterval, lab.Host.Time, cancellation);
        }
    }

    /// <summary>Waits until the nodes are ready, and the managers among them have their votes.</summary>
    /// <param name="ids">The ids of the nodes, by the names of their machines.</param>
    internal Task WaitReadyAsync(IReadOnlyDictionary<string, string> ids, CancellationToken cancellation) =>
        WaitAsync(
            nodes =>
                string.Join(
                    "; ",
                    ids.Select(one => Unreadiness(one.Key, nodes.FirstOrDefault(node => node.ID == one.Value))).OfType<string>()
                ),
            cancellation
        );

    /// <summary>Takes a node's vote, if it has one.</summary>
    /// <exception cref="EngineClientException">The cluster would lose its quorum or its last manager.</exception>
    internal async Task DemoteAsync(string id, CancellationToken cancellation)
    {
        await AskAsync(client => client.ChangeNodeAsync(id, spec => spec with { Role = "worker" }, cancellation), cancellation);
        await WaitAsync(
            nodes => nodes.Any(node => node.ID == id && node.ManagerStatus is not null) ? $"node {id} still has its vote" : "",
            cancellation
        );
    }

    /// <summary>Deletes the record of a node that has no vote.</summary>
    internal Task RemoveAsync(string id, CancellationToken cancellation) =>
        AskAsync(
            async client =>
            {
                try
                {
                    await client.RemoveNodeAsync(id, force: true, cancellation);
                }
                catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
                {
                    // An earlier attempt has succeeded, but its response was lost.
                }

                return id;
            },
            cancellation
        );

    private static string? Unreadiness(string name, Node? node) =>
        node switch
        {
            null => $"{name} has no record",
            { Status.State: not "ready" } => $"{name} is {node.Status.State}",
            { Spec.Role: "manager" } when node.ManagerStatus?.Reachability != "reachable" => $"the leader does not reach {name}",
            _ => null,
        };

    /// <summary>Polls, because GET /nodes cannot wait, and no event reports a vote.</summary>
    /// <param name="lack">Says what is still missing. It returns an empty text at the end.</param>
    private async Task WaitAsync(Func<IReadOnlyList<Node>, string> lack, CancellationToken cancellation)
    {
        var start = lab.Host.Time.GetTimestamp();
        while (lack(await AskAsync(client => client.NodesAsync(cancellation), cancellation)) is { Length: > 0 } missing)
        {
            if (lab.Host.Time.GetElapsedTime(start) > Patience)
            {
                throw new LabException($"after {Patience.TotalSeconds:0} s, {missing}");
            }

            await Task.Delay(PollInterval, lab.Host.Time, cancellation);
        }
    }
}
