using Swarm.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Rpc.Certificates;
using Swarm.Security.Tokens;
using Swarm.Store;

namespace Swarm.Simulation.Years;

/// <summary>Three managers and two workers on loopback ports, with a calendar that can skip ahead.</summary>
internal sealed class LongRunningCluster : IAsyncDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(2);

    private readonly string _root = Directory.CreateTempSubdirectory("swarm-years-").FullName;
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(10));
    private readonly WarningLog _warnings;

    private LongRunningCluster(int seed)
    {
        Random = new Random(seed);
        _warnings = new WarningLog(Calendar);
        Nodes =
        [
            .. new[] { "m1", "m2", "m3", "w1", "w2" }.Select(name => new LongRunningNode(
                name,
                _root,
                Calendar,
                new Random(Random.Next()),
                _warnings
            )),
        ];
    }

    internal Calendar Calendar { get; } = new();

    internal Random Random { get; }

    internal IReadOnlyList<LongRunningNode> Nodes { get; }

    internal CancellationToken Token => _deadline.Token;

    /// <summary>The leader's store.</summary>
    internal IObjectStore? Leader => Nodes.Select(node => node.Store).FirstOrDefault(store => store?.Leadership.IsLeader == true);

    /// <summary>The newest view of any manager.</summary>
    internal StoreView View => Nodes.Select(node => node.Store?.View ?? StoreView.Empty).MaxBy(view => view.Index)!;

    internal static async Task<LongRunningCluster> StartAsync(int seed)
    {
        var cluster = new LongRunningCluster(seed);
        foreach (var node in cluster.Nodes)
        {
            await node.StartAsync(cluster.Token);
        }

        var first = cluster.Nodes[0];
        await first.InitAsync(cluster.Token);
        foreach (var node in cluster.Nodes.Skip(1))
        {
            await node.JoinAsync(first, cluster.TokenFor(node), cluster.Token);
        }

        await cluster.SettleAsync();
        return cluster;
    }

    internal string TokenFor(LongRunningNode node) =>
        node.Name[0] == 'm' ? View.Cluster!.RootCa.ManagerJoinToken : View.Cluster!.RootCa.WorkerJoinToken;

    internal Node? RecordOf(LongRunningNode node) => View.Nodes.Find(node.State.NodeId);

    /// <summary>The recorded events and the nodes' warnings.</summary>
    internal string Log => _warnings.ToString();

    internal void Note(string line) => _warnings.Note(line);

    /// <summary>Skips days, and waits until every running node has renewed its certificate if necessary.</summary>
    internal async Task PassAsync(int days)
    {
        var checks = Nodes.Where(node => node.IsOn).Select(node => (Node: node, node.Clock.CertificateChecks)).ToList();
        Calendar.Skip(TimeSpan.FromDays(days));
        await UntilAsync(() =>
            checks
                .Where(one => one.Node.Clock.CertificateChecks == one.CertificateChecks)
                .Select(one => $"{one.Node.Name} has not checked its certificate")
                .FirstOrDefault()
            ?? ""
        );
    }

    /// <summary>Rotates the root and the join tokens. Retries while the leader changes, as a user would.</summary>
    internal async Task RotateAsync()
    {
        var wanted = View.Cluster!.Spec.ForceRotate + 1;
        while (View.Cluster is { } cluster && cluster.Spec.ForceRotate < wanted)
        {
            var control = new ClusterControl(
                Leader ?? Nodes.First(node => node.Store is not null).Store!,
                digest => JoinToken.Generate(digest).Reveal(),
                new RootRotationPolicy(null, Calendar)
            );
            try
            {
                await control.UpdateAsync(
                    cluster.Meta.Version,
                    cluster.Spec with
                    {
                        ForceRotate = wanted,
                    },
                    ProvidedRoot.None,
                    new ClusterRotations(true, true, false),
                    Token
                );
            }
            catch (Exception refusal) when (refusal is ControlException or NoLeaderException)
            {
                Note(refusal.Message);
                await Task.Delay(Poll, TimeProvider.System);
            }
        }
    }

    /// <summary>Returns the leader, after the next election if there is none.</summary>
    internal async Task<LongRunningNode> LeadingNodeAsync()
    {
        LongRunningNode? leading = null;
        await UntilAsync(() =>
        {
            leading = Nodes.FirstOrDefault(node => node.Store?.Leadership.IsLeader == true);
            return leading is null ? "no manager leads" : "";
        });
        return leading!;
    }

    /// <summary>Makes a manager the leader. Retries while no election succeeds, as a user would.</summary>
    internal async Task LeadAsync(LongRunningNode manager)
    {
        while (manager.Store?.Leadership.IsLeader != true)
        {
            try
            {
                await manager.LeadAsync(Token);
            }
            catch (EngineException refusal)
            {
                Note(refusal.Message);
                await Task.Delay(Poll, TimeProvider.System, Token);
            }
        }
    }

    /// <summary>Waits until every running node is ready and has a sufficiently new certificate.</summary>
    internal Task SettleAsync() =>
        UntilAsync(() => Nodes.Where(node => node.IsOn).Select(PendingReason).FirstOrDefault(pending => pending.Length > 0) ?? "");

    /// <param name="pending">Returns the reason to keep waiting, or an empty string.</param>
    internal async Task UntilAsync(Func<string> pending)
    {
        var start = TimeProvider.System.GetTimestamp();
        for (var last = pending(); last.Length > 0; last = pending())
        {
            if (Token.IsCancellationRequested || TimeProvider.System.GetElapsedTime(start) > LongestWait)
            {
                throw new TimeoutException($"{last}\n{_warnings}");
            }

            await Task.Delay(Poll, TimeProvider.System);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes)
        {
            await node.DisposeAsync();
        }

        _deadline.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private string PendingReason(LongRunningNode node)
    {
        var certificate = node.Certificate;
        var left = (certificate.NotAfter - Calendar.GetUtcNow()) / (certificate.NotAfter - certificate.NotBefore);
        return RecordOf(node) is not { Status.State: NodeState.Ready } record ? $"{node.Name} is not ready: {node.State}"
            : left < 1 - CertificateRenewal.Latest - 0.01
                ? $"the certificate of {node.Name} was not renewed: {left:P0} of its lifetime remains"
            : record.Role == NodeRole.Manager && record.Manager is null ? $"{node.Name} is not a member of the managers' consensus"
            : "";
    }
}
