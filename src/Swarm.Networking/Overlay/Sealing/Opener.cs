using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>
/// Decrypts and validates received datagrams. A datagram is accepted if it belongs to a network of this node, is sealed
/// with a key of that network by one of its nodes, is addressed to this node, and is not a replay. Not thread-safe.
/// </summary>
/// <param name="own">This node's underlay address, as a number.</param>
/// <param name="port">UDP port of VXLAN.</param>
internal sealed class Opener(UInt128 own, int port, TimeProvider time) : IDisposable
{
    /// <summary>
    /// Sessions of one node on one network. A node has one for each key, and new ones after each start.
    /// </summary>
    private const int MaxSessionsOfPeer = 6;

    /// <summary>
    /// A new session that is older than a known one is a replay, unless the known one has been silent for this long.
    /// Then the sender's clock was set back.
    /// </summary>
    private static readonly TimeSpan SilentAfter = TimeSpan.FromMinutes(1);

    private readonly Dictionary<(int Vni, uint Key, UInt128 Session), Session> _sessions = [];
    private ImmutableDictionary<int, SealedNetwork> _last = ImmutableDictionary<int, SealedNetwork>.Empty;

    private sealed record Session(byte[] Secret, SessionCipher Cipher, ReplayWindow Window, UInt128 Peer)
    {
        public long LastReceived { get; set; }
    }

    /// <summary>Number of rejected datagrams.</summary>
    public long Rejected { get; private set; }

    /// <param name="packet">Receives the packet. Must be at least as long as the datagram.</param>
    /// <returns>Bytes of the packet, or 0 if the datagram is rejected.</returns>
    public int Open(ImmutableDictionary<int, SealedNetwork> networks, Span<byte> datagram, Span<byte> packet)
    {
        if (!ReferenceEquals(networks, _last))
        {
            Forget(networks);
        }

        var length = datagram.Length - SealedFormat.Overhead;
        if (
            length > 0
            && datagram[0] == SealedFormat.Version
            && networks.GetValueOrDefault(SealedFormat.Vni(datagram)) is { } network
            && network.Key(SealedFormat.Key(datagram)) is { } key
            && TryOpen(network, key, datagram, packet[..length])
        )
        {
            return length;
        }

        Rejected++;
        return 0;
    }

    public void Dispose()
    {
        foreach (var session in _sessions.Values)
        {
            session.Cipher.Dispose();
        }
    }

    private bool TryOpen(SealedNetwork network, NetworkKey key, Span<byte> datagram, Span<byte> packet)
    {
        var id = (network.Vni, SealedFormat.Key(datagram), SealedFormat.Session(datagram));
        var known = _sessions.GetValueOrDefault(id);
        var cipher = known?.Cipher ?? new SessionCipher(key.Secret, network.Vni, key.Number, id.Item3);
        if (
            !cipher.Open(datagram, packet)
            || !SealedFormat.TryRead(packet, port, out var read)
            || read.Vni != network.Vni
            || read.Destination != own
            || network.Peer(read.Source) is null
        )
        {
            if (known is null)
            {
                cipher.Dispose();
            }

            return false;
        }

        known ??= Begin(id, key, cipher, read.Source);
        if (known is null)
        {
            cipher.Dispose();
            return false;
        }

        if (known.Peer != read.Source || !known.Window.TryTake(SealedFormat.Counter(datagram)))
        {
            return false;
        }

        known.LastReceived = time.GetTimestamp();
        return true;
    }

    /// <summary>Adds a session, or returns `null` if it is a replay of an old one.</summary>
    private Session? Begin((int Vni, uint Key, UInt128 Session) id, NetworkKey key, SessionCipher cipher, UInt128 peer)
    {
        var others = _sessions
            .Where(pair => pair.Key.Vni == id.Vni && pair.Value.Peer == peer)
            .OrderBy(pair => SealedFormat.StartOf(pair.Key.Session))
            .ToList();
        if (
            others.Exists(other =>
                SealedFormat.StartOf(other.Key.Session) > SealedFormat.StartOf(id.Session)
                && time.GetElapsedTime(other.Value.LastReceived) < SilentAfter
            )
        )
        {
            return null;
        }

        foreach (var (oldest, session) in others.Take(others.Count + 1 - MaxSessionsOfPeer))
        {
            session.Cipher.Dispose();
            _sessions.Remove(oldest);
        }

        return _sessions[id] = new Session(key.Secret, cipher, new ReplayWindow(), peer);
    }

    /// <summary>Drops the sessions of keys and nodes that are gone. Another network may have the same identifier and key numbers.</summary>
    private void Forget(ImmutableDictionary<int, SealedNetwork> networks)
    {
        foreach (
            var (id, session) in _sessions
                .Where(pair =>
                    networks.GetValueOrDefault(pair.Key.Vni) is not { } network
                    || network.Key(pair.Key.Key)?.Secret.AsSpan().SequenceEqual(pair.Value.Secret) != true
                    || network.Peer(pair.Value.Peer) is null
                )
                .ToList()
        )
        {
            session.Cipher.Dispose();
            _sessions.Remove(id);
        }

        _last = networks;
    }
}
