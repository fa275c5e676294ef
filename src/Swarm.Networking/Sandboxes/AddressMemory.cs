using System.Net;
using Swarm.Model;

namespace Swarm.Networking.Sandboxes;

/// <summary>
/// Remembers the last addresses of containers, so that they get them again if they are free. Lost with the daemon.
/// </summary>
internal sealed class AddressMemory
{
    /// <summary>Maximum number of entries. Beyond it, all are dropped.</summary>
    private static readonly int MaxEntries = Thresholds.Current.CachedAddresses;

    private readonly Dictionary<(string ContainerId, string NetworkId), (IPAddress? Address, IPAddress? Address6)> _last = [];

    public void Remember(BridgeEndpoint endpoint)
    {
        if (_last.Count >= MaxEntries)
        {
            _last.Clear();
        }

        _last[(endpoint.ContainerId, endpoint.NetworkId)] = (endpoint.Address, endpoint.Address6);
    }

    public (IPAddress? Address, IPAddress? Address6) Of(string containerId, string networkId) =>
        _last.GetValueOrDefault((containerId, networkId));
}
