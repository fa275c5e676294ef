using System.Collections.Immutable;
using System.Globalization;
using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Checkups;

/// <param name="Node">The node's host name.</param>
public sealed record NodeFindings(string Node, IReadOnlyList<Finding> Findings);

/// <summary>
/// Asks all nodes to check their machines, and compares their clocks and versions. Reads this manager's replica, so it
/// also works without a quorum.
/// </summary>
public sealed class ClusterCheckup(IObjectStore store, INodeWorkClient client, TimeProvider time)
{
    /// <summary>Maximum number of other nodes that each node connects to. Managers come first.</summary>
    private const int MaxPeers = 32;

    private static readonly TimeSpan NoticeableOffset = TimeSpan.FromSeconds(1),
        HarmfulOffset = TimeSpan.FromMinutes(1);

    private bool HasLeader => store.Leadership.LeaderId is not null;

    public async Task<IReadOnlyList<NodeFindings>> RunAsync(CancellationToken cancellation)
    {
        var view = store.View;
        var nodes = view.Nodes.OrderBy(node => node.Description.Hostname, StringComparer.Ordinal).ToList();
        var peers = nodes.OrderBy(node => (node.Role != NodeRole.Manager, node.Status.State == NodeState.Ready)).Take(MaxPeers).ToList();
        var asking = new FloatingControl(store, client, time).StatusAsync(view, cancellation);
        var (published, targets) = (ServicePorts(view, port => port.PublishedPort), ServicePorts(view, port => port.TargetPort));
        var trials = new PortTrials(view, nodes);
        var answers = await Task.WhenAll(
            nodes.Select(node =>
                AskAsync(
                    node,
                    new CheckupRequest
                    {
                        Peers = PeersOf(node, peers),
                        DataPathPort = view.Cluster?.DataPathPort ?? 0,
                        Ports = [.. PortsOf(node, view)],
                        PublishedPorts = published,
                        TargetPorts = targets,
                        DataPathSources = [.. nodes.Where(other => other.Id != node.Id).Select(other => other.Status.DataAddress)],
                        TriedPort = trials.AddressFor(node),
                    },
                    cancellation
                )
            )
        );
        var floating = await asking;

        // The manager that asks may be the odd one, so nodes are compared with the majority.
        var answered = answers.Where(answer => answer.Response is not null).ToList();
        var middle = answered.Select(answer => answer.Offset).Order().ElementAtOrDefault(answered.Count / 2);
        var slowest = answered.Where(answer => answer.Offset == middle).Select(answer => answer.Uncertainty).DefaultIfEmpty().Max();
        var usual = answered.CountBy(answer => answer.Response!.Version).OrderByDescending(count => count.Value).FirstOrDefault().Key;
        var ofServices = SiteConsent
            .Warnings(view)
            .Select(text => Finding.Warning("sites", text, "add the label, or change the service"))
            .Concat(new PlacementRisks(view).Find())
            .ToList();
        var now = store.View;
        var sightings = new TaskSightings(now, answers.ToDictionary(answer => answer.Node.Id, answer => answer.Response), HasLeader);
        var troubles = now
            .Services.Where(service => !service.PendingDelete)
            .OrderBy(service => service.UniqueName, StringComparer.Ordinal)
            .SelectMany(service => ServiceTrouble.AllOf(now, service, now.Now).Concat(sightings.Of(service)))
            .Concat(DeploymentTrouble.Of(now).Select(failed => DeploymentTrouble.FindingOf(now, failed)));
        var isAlone = answered.Count == 1 && answers.Length > 2 && !answers.Any(answer => answer.IsLocked);
        var paths = new NodePaths(answered.ConvertAll(answer => (answer.Node, answer.Response!)), peers, ProbedPortOf(view));
        var ofPaths = paths.Judge();

        // A task behind a broken path or on a silent node would explain any failure of a published port.
        var areAllConnected = ofPaths.Count == 0 && answered.Count == answers.Length;
        var results = answered.ToDictionary(answer => answer.Node.Id, answer => answer.Response!.TriedPort);
        var firstManager = answered.Find(answer => answer.Node.Role == NodeRole.Manager);
        return
        [
            .. answers.Select(answer => new NodeFindings(
                answer.Node.Description.Hostname,
                answer.Response is { } response
                    ?
                    [
                        .. ReferenceEquals(answer, answered[0]) ? troubles : [],
                        // The leader's condition would repeat the fresher finding below.
                        .. response.Findings.Where(finding => finding.Topic != FloatingStatus.Topic),
                        Clock(answer.Offset - middle, answer.Uncertainty + slowest),
                        Version(response.Version, usual),
                        .. ofPaths.Contains(answer.Node.Id) ? ofPaths[answer.Node.Id] : Membership(answer.Node),
                        .. areAllConnected ? trials.Judge(answer.Node, other => results[other.Id]) : [],
                        .. ReferenceEquals(answer, answered[0]) ? SettledEncryption(view) : [],
                        .. isAlone ? new[] { Isolation(answers) } : [],
                        .. ReferenceEquals(answer, firstManager) ? MissingLeader(answers) : [],
                        .. floating.Where(status => status.Concerned?.Id == answer.Node.Id).Select(status => status.Finding),
                        .. ofServices.Where(_ => ReferenceEquals(answer, answered[0])),
                    ]
                    : Silence(answer, paths, isAlone)
            )),
        ];
    }

    /// <summary>The nodes probe each other through the ingress network.</summary>
    private static int ProbedPortOf(StoreView view) =>
        (view.Cluster?.DataPathPort ?? 0) + (Allocation.NetworkNeeds.IngressOf(view)?.Keys is null ? 0 : 1);

    /// <summary>The leader has a condition for an encryption that cannot begin.</summary>
    private static Finding[] SettledEncryption(StoreView view) =>
        view.Cluster is { } cluster && Encryption.Of(cluster, view).IsWanted == cluster.EncryptsAll
            ? [Finding.Ok(EncryptionTrials.Topic, Encryption.Describe(cluster, view))]
            : [];

    private static ImmutableArray<string> ServicePorts(StoreView view, Func<PortConfig, int> numberOf) =>
        [
            .. view
                .Services.SelectMany(service => service.Endpoint.Ports)
                .Select(port => $"{numberOf(port)}/{port.Protocol}".ToLowerInvariant())
                .Distinct(),
        ];

    private static IEnumerable<string> PortsOf(Node node, StoreView view)
    {
        yield return $"{TaskExecs.AddressOf(node).Split(':')[^1]}/tcp";
        var willEncrypt = view.Cluster is { } cluster && Encryption.Of(cluster, view).IsWanted;
        if (willEncrypt || view.Networks.Any(network => network.Keys is not null))
        {
            yield return $"{view.Cluster?.DataPathPort + 1}/udp";
        }

        if (SiteCatalog.SitesOf(view).Any())
        {
            var proxy = SiteCatalog.SettingsOf(view);
            foreach (var port in new[] { proxy.HttpPort, proxy.HttpsPort }.Where(port => port > 0))
            {
                yield return $"{port}/tcp";
            }
        }

        if (node.Role == NodeRole.Manager && view.Cluster?.Registry is { IsEnabled: true } registry)
        {
            yield return $"{registry.Port}/tcp";
        }
    }

    private static ImmutableArray<CheckupPeer> PeersOf(Node node, List<Node> peers) =>
        [
            .. peers
                .Where(peer => peer.Id != node.Id)
                .Select(peer => new CheckupPeer
                {
                    Name = peer.Description.Hostname,
                    Address = TaskExecs.AddressOf(peer),
                    NodeId = peer.Id,
                }),
        ];

    /// <summary>Also asks nodes that are down, which may only be unable to reach the managers.</summary>
    private async Task<Answer> AskAsync(Node node, CheckupRequest request, CancellationToken cancellation)
    {
        try
        {
            var sent = time.GetUtcNow();
            var response = await client.CheckupAsync(TaskExecs.AddressOf(node), node.Id, request, cancellation);
            var received = time.GetUtcNow();

            // Offset and delay as in RFC 5905, section 8. The offset is wrong by at most half of the delay.
            return new Answer(node, response, null)
            {
                Offset = (response.Started - sent + (response.Finished - received)) / 2,
                Uncertainty = (received - sent - (response.Finished - response.Started)).Duration() / 2,
            };
        }
        catch (RpcFault fault)
        {
            // Neither the role nor the cluster's setting tells, because both may have changed since the node was locked.
            return new Answer(node, null, fault)
            {
                IsLocked = await client.IsLockedAsync(TaskExecs.AddressOf(node), node.Id, cancellation),
            };
        }
    }

    private static Finding Clock(TimeSpan offset, TimeSpan uncertainty)
    {
        const string advice = "run a time service on every node, such as systemd-timesyncd or chrony";
        var certain = offset.Duration() - uncertainty;
        var text = string.Create(
            CultureInfo.InvariantCulture,
            $"{offset.Duration().TotalSeconds:0.0} s {(offset < TimeSpan.Zero ? "behind" : "ahead of")} the other nodes"
        );
        return certain > HarmfulOffset ? Finding.Failure("clock", text, advice)
            : certain > NoticeableOffset ? Finding.Warning("clock", text, advice)
            : Finding.Ok("clock", "agrees with the other nodes");
    }

    private static Finding Version(string version, string usual) =>
        version == usual
            ? Finding.Ok("version", version)
            : Finding.Warning("version", $"{version}, while other nodes have {usual}", "finish the upgrade: swarm machine init --upgrade");

    private static Finding[] Membership(Node node) =>
        node.Status.State == NodeState.Ready
            ? []
            : [Finding.Failure("daemon", "runs, but is not connected to the leader", "read its log: journalctl -u swarm")];

    private Finding[] MissingLeader(Answer[] answers)
    {
        if (HasLeader)
        {
            return [];
        }

        var managers = answers.Where(answer => answer.Node.Role == NodeRole.Manager).ToList();
        var answering = managers.Count(answer => answer.Response is not null);
        var advice =
            answering > managers.Count / 2
                ? "repair the managers' other failures, or ask again after the election; journalctl -u swarm shows it"
                : "bring back more than half of the managers; only if they are lost for good, run swarm recover";
        var locked = managers.Where(answer => answer.IsLocked).Select(answer => answer.Node.Description.Hostname).ToList();
        if (locked.Count > 0)
        {
            var unlock = $"run swarm unlock on {string.Join(", ", locked)}";
            advice = answering + locked.Count > managers.Count / 2 ? unlock : $"{unlock}, and {advice}";
        }
        else if (answers.Count(answer => answer.Response is not null) == 1 && answers.Length > 1)
        {
            advice += "; but first ask another manager, because this one reaches no node and may itself be cut off";
        }

        var text = $"the cluster has no leader, so nothing can be changed: {answering} of {managers.Count} managers answer";
        return [Finding.Failure("leader", text, advice)];
    }

    private static Finding Isolation(Answer[] answers)
    {
        var others = answers.Where(answer => answer.Response is null).Select(answer => answer.Node.Description.Hostname);
        return Finding.Failure(
            "network",
            $"reaches no other node ({string.Join(", ", others)}): either it is cut off, or they are all down",
            "if their machines and daemons run, repair this node's network or firewall"
        );
    }

    /// <param name="isAlone">Whether this manager reaches nobody, and so knows nothing about a single node.</param>
    private Finding[] Silence(Answer answer, NodePaths paths, bool isAlone)
    {
        var node = store.View.Nodes.Find(answer.Node.Id) ?? answer.Node;
        if (answer.IsLocked)
        {
            return [Finding.Failure("daemon", "runs, but is locked", $"run swarm unlock on {node.Description.Hostname}")];
        }

        return isAlone ? [] : [.. MissingLabels(node), paths.Silence(node, answer.Fault!, HasLeader)];
    }

    private Finding[] MissingLabels(Node silent) =>
        Namesakes.MissingLabels(silent, store.View.Nodes) is var (labels, command)
            ? [Finding.Warning("labels", $"the new node of this name lacks labels of its old record: {labels}", command)]
            : [];

    private sealed record Answer(Node Node, CheckupResponse? Response, RpcFault? Fault)
    {
        public TimeSpan Offset { get; init; }
        public TimeSpan Uncertainty { get; init; }
        public bool IsLocked { get; init; }
    }
}
