using System.Collections.Immutable;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Load;

/// <summary>
/// Asks the nodes for their counters, and converts consecutive answers to rates. Each user has a probe of its own, which
/// keeps the previous answers. Not thread-safe.
/// </summary>
public sealed class LoadProbe(IObjectStore store, INodeWorkClient client, TimeProvider time)
{
    /// <summary>Maximum duration of a measurement. Nodes that take longer have no figures in it.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private Dictionary<string, NodeLoad> _previous = [];

    /// <summary>Asks all nodes that are not down, at once. Rates need two answers, so the first measurement has none.</summary>
    /// <param name="serviceIds">The services to measure, or none for all.</param>
    public async Task<ClusterLoad> MeasureAsync(ImmutableArray<string> serviceIds, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        var request = new NodeLoadRequest { ServiceIds = serviceIds };
        var answers = await Task.WhenAll(store.View.Nodes.Where(node => node.Status.State != NodeState.Down).Select(AskAsync));
        var load = new ClusterLoad();
        foreach (var (nodeId, answer, error) in answers)
        {
            if (answer is null)
            {
                load.AddSilent(nodeId, error);
            }
            else
            {
                load.Add(nodeId, _previous.GetValueOrDefault(nodeId), answer);
            }
        }

        _previous = answers.Where(one => one.Answer is not null).ToDictionary(one => one.NodeId, one => one.Answer!);
        return load;

        async Task<(string NodeId, NodeLoad? Answer, string Error)> AskAsync(Node node)
        {
            try
            {
                return (node.Id, await client.LoadAsync(TaskExecs.AddressOf(node), node.Id, request, either.Token), "");
            }
            catch (RpcFault fault)
            {
                return (node.Id, null, fault.Message);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                return (node.Id, null, $"no response within {Timeout.Seconds} s");
            }
        }
    }
}
