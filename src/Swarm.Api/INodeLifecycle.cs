using Swarm.Manager.Features.Updates;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Membership.Certificates;
using Swarm.Manager.Operations.Logs;
using Swarm.Model;
using Swarm.Store;
using Swarm.Store.Inspection;

namespace Swarm.Api;

/// <summary>Lets the API change this node's membership in a cluster. The executable implements it.</summary>
public interface INodeLifecycle
{
    NodeSwarmState State { get; }

    /// <summary>The replicated store, or <c>null</c> if this node is not a manager.</summary>
    IObjectStore? Store { get; }

    /// <summary>Access to the tasks of all nodes, or <c>null</c> if this node is not a manager.</summary>
    NodeTaskAccess? Tasks { get; }

    /// <summary>Checks the tags of services, or <c>null</c> if this node is not a manager.</summary>
    ImageFollower? Follower { get; }

    /// <summary>Is shared with the web page. Is <c>null</c> if this node is not a manager.</summary>
    PlanQueue? Plans { get; }

    /// <summary>Is <c>null</c> on a node that is not a manager.</summary>
    ReplicaInspection? Inspection { get; }

    /// <summary>The port of this manager's registry; <c>null</c> if the node serves none.</summary>
    ServedPort? RegistryPort { get; }

    /// <summary>The port of this manager's web page; <c>null</c> if the node serves none.</summary>
    ServedPort? UiPort { get; }

    /// <summary>Creates a cluster with this node as its first manager. Returns the node id.</summary>
    /// <exception cref="Swarm.Images.EngineException">503: the node is already part of a swarm. 400: an address is invalid.
    /// The messages are Docker's.</exception>
    Task<string> InitAsync(SwarmInit request, CancellationToken cancellation);

    /// <summary>Asks the other nodes what speaks against a recovery from this one. Changes nothing.</summary>
    /// <exception cref="Swarm.Images.EngineException">503: this node is locked, or was no manager.</exception>
    Task<Wire.RecoveryReport> InquireAsync(CancellationToken cancellation);

    Task JoinAsync(SwarmJoin request, CancellationToken cancellation);

    Task LeaveAsync(bool force, CancellationToken cancellation);

    /// <summary>Lets the moves of volumes away from this node finish, unless forced. Returns warnings about the data that stays.</summary>
    Task<IReadOnlyList<string>> PrepareLeaveAsync(bool force, CancellationToken cancellation);

    /// <summary>
    /// Transfers the leadership to the manager with the given node id, or to any other manager if the id is empty. Returns
    /// the new leader's node id.
    /// </summary>
    /// <exception cref="Swarm.Images.EngineException">404: the node is not a manager. 409: no other manager can lead. 503:
    /// this node is not a manager.</exception>
    Task<string> TransferLeadershipAsync(string successor, CancellationToken cancellation);

    /// <summary>
    /// Contacts a manager at an address (host[:port]), tells it the address of this node, and learns the addresses of the other managers.
    /// </summary>
    /// <exception cref="Swarm.Images.EngineException">503: no manager of this cluster responds at the address.</exception>
    Task MeetAsync(string address, CancellationToken cancellation);

    /// <summary>Unlocks a locked manager. Returns once it has rejoined its cluster.</summary>
    /// <param name="key">SWMKEY-1-...</param>
    /// <exception cref="Swarm.Images.EngineException">400: the key is missing. 401: the key is wrong. 409: the manager is
    /// not locked. 503: this node is not a manager.</exception>
    Task UnlockAsync(string key, CancellationToken cancellation);
}

/// <summary>Docker's message for a manager that waits for its unlock key.</summary>
public static class SwarmLocked
{
    public const string Text =
        "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm unlock\" to unlock it.";
}

public enum LocalNodeState
{
    Inactive,
    Pending,
    Active,
    Error,
    Locked,
}

/// <param name="NodeAddress">The advertised address without the port.</param>
/// <param name="RemoteManagers">Node id and host:port of each known manager.</param>
public sealed record NodeSwarmState(
    LocalNodeState LocalState,
    string NodeId,
    string ClusterId,
    string NodeAddress,
    bool ControlAvailable,
    string Error,
    IReadOnlyList<(string NodeId, string Address)> RemoteManagers
);

/// <param name="ListenAddress">host[:port]. The default is 0.0.0.0:2377.</param>
/// <param name="AdvertiseAddress">host[:port] or interface[:port]. If empty, it is derived from the addresses of this host.</param>
public sealed record SwarmInit(
    string ListenAddress,
    string AdvertiseAddress,
    string DataPathAddress,
    int DataPathPort,
    IReadOnlyList<string> DefaultAddressPool,
    int SubnetSize,
    bool ForceNewCluster,
    NodeAvailability Availability,
    ClusterSpec Spec
)
{
    public ProvidedRoot Root { get; init; } = ProvidedRoot.None;

    /// <summary>Whether a recovery on a removed node may make a separate cluster.</summary>
    public bool MaySeparate { get; init; } = true;

    /// <summary>Applies the request's settings to a cluster that has just been recovered.</summary>
    public Func<CancellationToken, Task> Amend { get; init; } = static _ => Task.CompletedTask;
}

public sealed record SwarmJoin(
    string ListenAddress,
    string AdvertiseAddress,
    string DataPathAddress,
    IReadOnlyList<string> RemoteAddresses,
    string JoinToken,
    NodeAvailability Availability
)
{
    public override string ToString() => $"SwarmJoin {{ {string.Join(',', RemoteAddresses)} }}";
}
