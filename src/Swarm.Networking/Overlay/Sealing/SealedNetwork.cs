using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Net;
using Swarm.Model;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>The keys, nodes and forwarding entries of an encrypted network. Immutable.</summary>
internal sealed class SealedNetwork
{
    private readonly ImmutableArray<NetworkKey> _keys;
    private readonly FrozenDictionary<UInt128, SocketAddress> _peers;
    private readonly Dictionary<ulong, UInt128> _nodes = [];
    private readonly Dictionary<UInt128, byte[]> _neighbours = [];

    /// <param name="nodeId">Id of this node.</param>
    /// <param name="port">UDP port of sealed datagrams.</param>
    /// <exception cref="InvalidDataException">The table lacks the current key.</exception>
    public SealedNetwork(string nodeId, NetworkTable table, int port, IEnumerable<LinkEntry> entries)
    {
        (Vni, _keys) = (table.Network.Vni, table.Keys!.All);
        CurrentKey = _keys.FirstOrDefault(key => key.Number == table.Keys.Current)
            ?? throw new InvalidDataException($"network {table.Network.Annotations.Name} lacks its current key {table.Keys.Current}");
        _peers = table
            .Peers.Where(peer => peer.Key != nodeId && peer.Value.SealedAddress.Length > 0)
            .Select(peer => IPAddress.Parse(peer.Value.SealedAddress))
            .Distinct()
            .ToFrozenDictionary(IpAddresses.ToNumber, address => new IPEndPoint(address, port).Serialize());
        foreach (var entry in entries)
        {
            if (entry.Kind == LinkEntryKind.Tunnel)
            {
                _nodes[NumberOf(entry.Mac.GetAddressBytes())] = IpAddresses.ToNumber(entry.Address!);
            }
            else if (entry.Kind == LinkEntryKind.Neighbour)
            {
                _neighbours[IpAddresses.ToNumber(entry.Address!)] = entry.Mac.GetAddressBytes();
            }
        }
    }

    public int Vni { get; }

    public NetworkKey CurrentKey { get; }

    /// <summary>The hardware address for each IP address that this node answers for.</summary>
    public IReadOnlyDictionary<UInt128, byte[]> Neighbours => _neighbours;

    /// <summary>Finds a key by the low 32 bits of its number. Each datagram asks, so it allocates nothing.</summary>
    public NetworkKey? Key(uint number)
    {
        foreach (var key in _keys)
        {
            if (unchecked((uint)key.Number) == number)
            {
                return key;
            }
        }

        return null;
    }

    /// <summary>Returns the underlay address of the node that has a frame's destination, or `null` if none has it.</summary>
    public UInt128? NodeOf(ReadOnlySpan<byte> frame) => _nodes.TryGetValue(NumberOf(frame), out var node) ? node : null;

    /// <summary>
    /// Returns where a node receives sealed datagrams, or `null` if no node has this underlay address.
    /// </summary>
    public SocketAddress? Peer(UInt128 address) => _peers.GetValueOrDefault(address);

    public override string ToString() => $"SealedNetwork {Vni}";

    private static ulong NumberOf(ReadOnlySpan<byte> mac) =>
        ((ulong)BinaryPrimitives.ReadUInt16BigEndian(mac) << 32) | BinaryPrimitives.ReadUInt32BigEndian(mac[sizeof(ushort)..]);
}
