using System.Net;

namespace Swarm.Networking.Dns;

/// <summary>Resolves names for containers. Safe for concurrent use.</summary>
internal interface INameSource
{
    /// <summary>Returns the addresses of a name, of both families, or `null` if the name is unknown here.</summary>
    /// <param name="client">The container that asks.</param>
    /// <param name="name">Lower case, without a trailing dot.</param>
    IReadOnlyList<IPAddress>? Find(string client, string name);

    /// <summary>Returns the name of an address, or `null` if the address is unknown here.</summary>
    string? NameOf(string client, IPAddress address);
}
