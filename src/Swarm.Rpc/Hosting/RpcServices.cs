using Swarm.Rpc.Certificates;
using Swarm.Rpc.Consensus;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Images;
using Swarm.Rpc.Membership;
using Swarm.Rpc.Work;

namespace Swarm.Rpc.Hosting;

/// <summary>
/// The services that a node offers. A service that is <c>null</c> is not available (yet), and callers try the next
/// manager.
/// </summary>
public sealed record RpcServices
{
    /// <summary>No services.</summary>
    public static readonly RpcServices None = new();

    public IDispatcher? Dispatcher { get; init; }

    public INodeCa? NodeCa { get; init; }

    public IMembership? Membership { get; init; }

    public PeerCallHandler? Consensus { get; init; }

    public IImageDirectory? ImageDirectory { get; init; }

    public IUpdateHooks? UpdateHooks { get; init; }

    public IRegistryStorage? RegistryStorage { get; init; }

    /// <summary>Takes the id of the calling node.</summary>
    public Func<string, CancellationToken, Task<Volumes.DepartureResponse>>? CheckDeparture { get; init; }

    /// <summary>Available on all nodes that run tasks.</summary>
    public INodeWork? Work { get; init; }

    /// <summary>Available on all nodes that run tasks.</summary>
    public IImageContent? Images { get; init; }

    /// <summary>Available on all nodes that run tasks.</summary>
    public Volumes.IVolumeHost? Volumes { get; init; }
}
