using System.Collections.Immutable;
using Swarm.Manager.Allocation;
using Swarm.Model;
using Swarm.Security;
using Swarm.Security.Certificates;
using Swarm.Security.Keys;
using Swarm.Security.Tokens;
using Swarm.Store;

namespace Swarm.Manager.Membership.Certificates;

/// <summary>Options of <c>swarm init</c>.</summary>
/// <param name="Address">The host:port at which other managers reach this one.</param>
public sealed record FoundingOptions(
    string Address,
    ClusterSpec Spec,
    NodeAvailability Availability,
    ImmutableArray<string> DefaultAddressPool,
    int SubnetSize,
    int DataPathPort
)
{
    /// <summary>A checked root with its key. Without one, the cluster creates its own.</summary>
    public ProvidedRoot Root { get; init; } = ProvidedRoot.None;
}

/// <summary>
/// A new cluster: the credentials of its first node, and the records to commit once that node is the leader.
/// </summary>
public sealed record FoundedCluster(NodeCredentials Credentials, Cluster Cluster, Node FirstManager)
{
    /// <summary>Subnets of the first node's own networks, which the ingress network avoids.</summary>
    public IReadOnlyList<string> NodeSubnets { get; init; } = [];

    /// <summary>Returns the transaction that creates the records and the default ingress network.</summary>
    public StoreTransaction Write(Random random)
    {
        var records = new StoreTransaction().Create(Cluster with { NetworksCreated = 1 }).Create(FirstManager);
        var ingress = PoolPlan.Ingress(Ids.New(random), Cluster, StoreView.Empty, NodeSubnets);
        return ingress is null ? records : records.Create(ingress);
    }
}

public static class ClusterFounding
{
    /// <summary>
    /// Creates the root CA, the join tokens and the first manager's certificate. The credentials are durable in
    /// <paramref name="folder"/> when it returns.
    /// </summary>
    /// <param name="random">Generates ids only. Keys and tokens come from the system's cryptographic source.</param>
    /// <param name="nodeLock">Encrypts the node's key in the folder; <c>null</c> leaves it unencrypted.</param>
    public static FoundedCluster Found(
        FoundingOptions options,
        NodeDirectory folder,
        Random random,
        TimeProvider time,
        NodeLock? nodeLock = null
    )
    {
        var provided = options.Root;
        using var root =
            provided == ProvidedRoot.None ? RootCertificate.Create(time) : RootCertificate.Parse(provided.Certificate, provided.Key);
        using var key = new NodeKey();
        var request = key.CreateRequest();
        var identity = new NodeIdentity(RootCertificate.NodeIdOf(request), NodeRole.Manager, Ids.New(random));
        var certificate = root.IssueNodeCertificate(request, identity, options.Spec.NodeCertExpiry, time);
        var cluster = new Cluster
        {
            Id = identity.ClusterId,
            Spec = options.Spec,
            DefaultAddressPool = options.DefaultAddressPool,
            SubnetSize = options.SubnetSize,
            DataPathPort = options.DataPathPort,
            WaitsForVolumes = true,
            CleansUp = true,
            RootCa = RecordOf(root, options.Spec),
            Lock = options.Spec.AutoLockManagers ? new ManagerLock { Key = UnlockKey.Generate().Reveal() } : null,
        };
        var node = new Node
        {
            Id = identity.NodeId,
            Role = NodeRole.Manager,
            Spec = new NodeSpec { Role = NodeRole.Manager, Availability = options.Availability },
            Manager = new ManagerStatus { Address = options.Address },
        };
        return new FoundedCluster(NodeCredentials.Install(folder, key, certificate, root.Pem, nodeLock), cluster, node);
    }

    /// <summary>Returns the record of a cluster's first root, with new join tokens.</summary>
    internal static RootCa RecordOf(RootCertificate root, ClusterSpec spec) =>
        new()
        {
            LastForcedRotation = spec.ForceRotate, // nothing to rotate yet
            Certificate = root.Pem,
            Key = root.ExportKeyPem(),
            Digest = root.Digest,
            WorkerJoinToken = JoinToken.Generate(root.Digest).Reveal(),
            ManagerJoinToken = JoinToken.Generate(root.Digest).Reveal(),
        };
}
