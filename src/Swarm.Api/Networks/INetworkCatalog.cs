using Swarm.Api.Wire;

namespace Swarm.Api.Networks;

/// <summary>The networks that containers of this node can use. Implementations report errors as EngineException.</summary>
public interface INetworkCatalog
{
    /// <summary>Lists the networks and their connected containers.</summary>
    IReadOnlyList<NetworkResource> List();

    /// <returns>The id of the new network.</returns>
    Task<string> CreateAsync(NetworkCreateRequest request, CancellationToken cancellation);

    /// <param name="network">A name, an id, or a prefix of an id.</param>
    /// <returns>The removed network.</returns>
    Task<NetworkResource> RemoveAsync(string network, CancellationToken cancellation);

    Task ConnectAsync(string network, NetworkConnectRequest request, CancellationToken cancellation);

    Task DisconnectAsync(string network, NetworkDisconnectRequest request, CancellationToken cancellation);

    /// <summary>Is told of the end of a prune, for its event.</summary>
    void Pruned();
}
