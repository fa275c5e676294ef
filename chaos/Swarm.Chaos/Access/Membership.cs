using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Images.Images;
using Swarm.Lab.Nodes;
using Task = System.Threading.Tasks.Task;

namespace Swarm.Chaos.Access;

/// <summary>Changes the set of managers through the public API, and tolerates the faults of a run.</summary>
public sealed class Membership(ClusterAccess cluster)
{
    /// <summary>
    /// The time limit for one step. It includes the wait for a leader and, for a new manager, for its turn to join.
    /// </summary>
    private static readonly TimeSpan StepLimit = TimeSpan.FromSeconds(20);

    /// <summary>The image of the workloads' services.</summary>
    private const string Image = "busybox:latest";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the swarm state that the node itself reports. Empty if it is not part of a swarm.</summary>
    public async Task<SwarmInfo> AskSelfAsync(string node, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(StepLimit, cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        return (await cluster.Client(node).InfoAsync(both.Token)).Swarm ?? new SwarmInfo();
    }

    public Task<IReadOnlyList<Node>> NodesAsync(CancellationToken cancellation, params string[] except) =>
        cluster.AskAsync((client, token) => client.NodesAsync(token), StepLimit, cancellation, except);

    internal Task SetAvailabilityAsync(string name, string availability, CancellationToken cancellation) =>
        ChangeAsync(name, spec => spec with { Availability = availability }, cancellation);

    internal Task ChangeAsync(string name, Func<NodeSpec, NodeSpec> change, CancellationToken cancellation) =>
        cluster.AskAsync(
            async (client, token) =>
            {
                var node = await client.NodeAsync(name, token);
                await client.UpdateNodeAsync(node.ID, node.Version!.Index, change(node.Spec!), token);
                return true;
            },
            StepLimit,
            cancellation
        );

    /// <summary>Promotes or demotes a node.</summary>
    /// <exception cref="EngineClientException">
    /// The change was refused, because the managers would lose their quorum.
    /// </exception>
    public async Task SetRoleAsync(string id, string role, CancellationToken cancellation, params string[] except)
    {
        EngineClientException? refused = null;
        await cluster.AskAsync(
            async (client, token) =>
            {
                var node = await client.NodeAsync(id, token);
                if (node.Spec?.Role == role)
                {
                    return true;
                }

                try
                {
                    await client.UpdateNodeAsync(id, node.Version!.Index, node.Spec! with { Role = role }, token);
                }
                catch (EngineClientException e) when (e.Status == HttpStatusCode.BadRequest)
                {
                    refused = e;
                }

                return true;
            },
            StepLimit,
            cancellation,
            except
        );
        if (refused is not null)
        {
            throw refused;
        }
    }

    /// <summary>
    /// Removes a node that is gone or will return as a new one: demotes it, waits until it has left the consensus
    /// group, and deletes its record.
    /// </summary>
    public async Task ForgetAsync(string id, CancellationToken cancellation, params string[] except)
    {
        await SetRoleAsync(id, "worker", cancellation, except);
        await UntilAsync(
            $"{id} is no longer a manager",
            async () => (await NodesAsync(cancellation, except)).All(n => n.ID != id || n.ManagerStatus is null),
            cancellation
        );
        await cluster.AskAsync(
            async (client, token) =>
            {
                try
                {
                    await client.RemoveNodeAsync(id, force: true, token);
                }
                catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
                {
                    // An earlier attempt succeeded, but its response was lost.
                }

                return true;
            },
            StepLimit,
            cancellation,
            except
        );
    }

    /// <summary>Loads the image onto a node whose disk was wiped, because it was not pulled from a registry.</summary>
    public async Task LoadImageAsync(string node, CancellationToken cancellation)
    {
        using var archive = new MemoryStream();
        BusyboxImage.Write(archive, Lab.LabOptions.FindBusybox(), Image);
        archive.Position = 0;
        await cluster.Client(node).LoadImagesAsync(archive, cancellation);
    }

    /// <summary>Joins a node that is not part of a swarm as a manager.</summary>
    public async Task JoinAsync(string node, CancellationToken cancellation)
    {
        var swarm = await cluster.AskAsync((client, token) => client.InspectSwarmAsync(token), StepLimit, cancellation, node);
        using var limit = new CancellationTokenSource(StepLimit, cluster.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        await cluster
            .Client(node)
            .JoinSwarmAsync(
                new JoinRequest
                {
                    ListenAddr = "0.0.0.0:2377",
                    AdvertiseAddr = $"{cluster.Lab.Address(node)}:2377",
                    RemoteAddrs =
                    [
                        .. cluster
                            .Managers.Where(m => m != node && cluster.Lab.Condition(m) == NodeCondition.Running)
                            .Select(m => $"{cluster.Lab.Address(m)}:2377"),
                    ],
                    JoinToken = swarm.JoinTokens!.Manager,
                },
                both.Token
            );
    }

    public async Task WaitManagerAsync(string node, CancellationToken cancellation)
    {
        var id = (await AskSelfAsync(node, cancellation)).NodeID;
        await UntilAsync(
            $"{node} is a manager",
            async () => (await NodesAsync(cancellation)).Any(n => n.ID == id && n.ManagerStatus?.Reachability == "reachable"),
            cancellation
        );
    }

    /// <exception cref="TimeoutException">The condition was not met within the time limit of a step.</exception>
    public async Task UntilAsync(string what, Func<Task<bool>> ask, CancellationToken cancellation)
    {
        var start = cluster.Time.GetTimestamp();
        while (!await ask())
        {
            if (cluster.Time.GetElapsedTime(start) > StepLimit)
            {
                throw new TimeoutException($"timed out after {StepLimit.TotalSeconds:0} s waiting for: {what}");
            }

            await Task.Delay(PollInterval, cluster.Time, cancellation);
        }
    }
}
