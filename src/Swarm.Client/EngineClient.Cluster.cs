namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    /// <summary>Checks that the engine responds.</summary>
    public Task PingAsync(CancellationToken cancellation) => PerformAsync(HttpMethod.Get, "/_ping", null, cancellation);

    /// <summary>Creates a cluster and returns the id of this node.</summary>
    public Task<string> InitSwarmAsync(Wire.InitRequest request, CancellationToken cancellation) =>
        InitSwarmAsync(request, keepsIdentity: false, cancellation);

    /// <param name="keepsIdentity">Whether a recovery is refused on a removed node, where it would make a separate cluster.</param>
    public Task<string> InitSwarmAsync(Wire.InitRequest request, bool keepsIdentity, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            keepsIdentity ? "/swarm/init?keepIdentity=true" : "/swarm/init",
            Json(request, Wire.SwarmJson.Default.InitRequest),
            Wire.SwarmJson.Default.String,
            cancellation
        );

    /// <summary>Makes the engine ask the other managers whether anything speaks against a recovery.</summary>
    public Task<Wire.RecoveryReport> InquireAsync(CancellationToken cancellation) =>
        GetAsync("/swarm/recovery", Wire.RecoveryJson.Default.RecoveryReport, cancellation);

    public Task JoinSwarmAsync(Wire.JoinRequest request, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/join", Json(request, Wire.SwarmJson.Default.JoinRequest), cancellation);

    public Task LeaveSwarmAsync(bool force, CancellationToken cancellation) => LeaveSwarmAsync(force, static _ => { }, cancellation);

    public Task LeaveSwarmAsync(bool force, Action<string> warn, CancellationToken cancellation) =>
        PerformAndWarnAsync(HttpMethod.Post, "/swarm/leave" + new QueryString().Add("force", force), warn, cancellation);

    /// <param name="node">The manager that becomes the leader. If empty, the managers elect one.</param>
    /// <returns>The id of the new leader.</returns>
    public Task<string> TransferLeadershipAsync(string node, CancellationToken cancellation) =>
        CallAsync(
            HttpMethod.Post,
            "/swarm/leader" + new QueryString().Add("node", node),
            null,
            Wire.SwarmJson.Default.String,
            cancellation
        );

    /// <summary>Gives the engine the current address of a manager in its cluster.</summary>
    public Task MeetPeerAsync(string address, CancellationToken cancellation) =>
        PerformAsync(HttpMethod.Post, "/swarm/peers" + new QueryString().Add("addr", address), null, cancellation);

    /// <summary>Returns the cluster and its join tokens. Only managers support this call.</summary>
    public Task<Wire.ClusterInspect> InspectSwarmAsync(CancellationToken cancellation) =>
        GetAsync("/swarm", Wire.SwarmJson.Default.ClusterInspect, cancellation);

    /// <param name="version">The version that <paramref name="spec"/> is based on. If the cluster has changed since, the
    /// call fails with 409 "update out of sequence".</param>
    public Task UpdateSwarmAsync(
        ulong version,
        Wire.Spec spec,
        CancellationToken cancellation,
        bool rotateWorkerToken = false,
        bool rotateManagerToken = false,
        bool rotateManagerUnlockKey = false
    ) =>
        PerformAsync(
            HttpMethod.Post,
            "/swarm/update"
                + new QueryString()
                    .Add("version", version)
                    .Add("rotateWorkerToken", rotateWorkerToken)
                    .Add("rotateManagerToken", rotateManagerToken)
                    .Add("rotateManagerUnlockKey", rotateManagerUnlockKey),
            Json(spec, Wire.SwarmJson.Default.Spec),
            cancellation
        );

    /// <summary>
    /// Returns the state of this manager's replica and its view of the leadership, without asking other managers.
    /// </summary>
    /// <param name="digest">Whether to compute a digest of the store, which is as expensive as a snapshot.</param>
    public Task<Wire.ConsensusState> ConsensusAsync(bool digest, CancellationToken cancellation) =>
        GetAsync("/swarm/consensus" + new QueryString().Add("digest", digest), Wire.SwarmJson.Default.ConsensusState, cancellation);

    /// <summary>Returns the state of this manager's replica, with the latest entries of its log.</summary>
    public Task<Wire.ConsensusState> ConsensusLogAsync(int entries, CancellationToken cancellation) =>
        GetAsync($"/swarm/consensus?entries={entries}", Wire.SwarmJson.Default.ConsensusState, cancellation);

    /// <summary>Returns the same for this manager and each other one that it reaches. It needs no quorum.</summary>
    public Task<IReadOnlyList<Wire.ConsensusState>> ConsensusOfManagersAsync(int entries, CancellationToken cancellation) =>
        GetAsync($"/swarm/consensus/managers?entries={entries}", Wire.SwarmJson.Default.IReadOnlyListConsensusState, cancellation);

    /// <summary>Returns the unlock key (SWMKEY-1-...), or an empty string if autolock is off.</summary>
    public async Task<string> UnlockKeyAsync(CancellationToken cancellation) =>
        (await GetAsync("/swarm/unlockkey", Wire.SwarmJson.Default.UnlockKeyResponse, cancellation)).UnlockKey;

    public Task UnlockSwarmAsync(string key, CancellationToken cancellation) =>
        PerformAsync(
            HttpMethod.Post,
            "/swarm/unlock",
            Json(new Wire.UnlockRequest { UnlockKey = key }, Wire.SwarmJson.Default.UnlockRequest),
            cancellation
        );

    /// <summary>Returns the nodes, services and tasks with their load.</summary>
    public Task<Wire.ClusterOverview> OverviewAsync(CancellationToken cancellation) =>
        GetAsync("/swarm/top", Wire.OverviewJson.Default.ClusterOverview, cancellation);

    public Task<IReadOnlyList<Wire.Node>> NodesAsync(CancellationToken cancellation) => NodesAsync(cancellation, []);

    public Task<IReadOnlyList<Wire.Node>> NodesAsync(CancellationToken cancellation, params KeyValuePair<string, string>[] filters) =>
        GetAsync("/nodes" + new QueryString().Filters(filters), Wire.SwarmJson.Default.IReadOnlyListNode, cancellation);

    /// <summary>Removes stopped containers, untagged images and build cache from all nodes.</summary>
    /// <param name="all">Whether to remove all unused images.</param>
    /// <param name="volumes">Whether to remove unused anonymous volumes.</param>
    public Task<IReadOnlyList<Wire.NodePruneReport>> PruneNodesAsync(bool all, bool volumes, CancellationToken cancellation) =>
        PostAsync<IReadOnlyList<Wire.NodePruneReport>>(
            "/nodes/prune" + new QueryString().Add("all", all).Add("volumes", volumes),
            null,
            cancellation
        );

    /// <param name="node">A node id, or any other reference that the engine resolves to one node.</param>
    public Task<Wire.Node> NodeAsync(string node, CancellationToken cancellation) =>
        GetAsync("/nodes/" + ApiPath.Segment(node), Wire.SwarmJson.Default.Node, cancellation);

    public Task<Wire.Node> NodeWithReservedAsync(string node, CancellationToken cancellation) =>
        GetAsync($"/nodes/{ApiPath.Segment(node)}?reserved=true", Wire.SwarmJson.Default.Node, cancellation);

    public Task UpdateNodeAsync(string id, ulong version, Wire.NodeSpec spec, CancellationToken cancellation) =>
        UpdateNodeAsync(id, version, spec, force: false, cancellation);

    private Task UpdateNodeAsync(string id, ulong version, Wire.NodeSpec spec, bool force, CancellationToken cancellation) =>
        PerformAsync(
            HttpMethod.Post,
            $"/nodes/{ApiPath.Segment(id)}/update{new QueryString().Add("version", version).Add("force", force)}",
            Json(spec, Wire.SwarmJson.Default.NodeSpec),
            cancellation
        );

    public Task RemoveNodeAsync(string node, bool force, CancellationToken cancellation) =>
        RemoveNodeAsync(node, force, static _ => { }, cancellation);

    public Task RemoveNodeAsync(string node, bool force, Action<string> warn, CancellationToken cancellation) =>
        PerformAndWarnAsync(
            HttpMethod.Delete,
            $"/nodes/{ApiPath.Segment(node)}{new QueryString().Add("force", force)}",
            warn,
            cancellation
        );

    private async Task PerformAndWarnAsync(HttpMethod method, string path, Action<string> warn, CancellationToken cancellation)
    {
        using var response = await SendAsync(method, path, null, cancellation);
        foreach (var warning in response.Headers.TryGetValues(Wire.SwarmHeaders.Warning, out var all) ? all : [])
        {
            warn(Uri.UnescapeDataString(warning));
        }
    }
}
