using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Net;
using System.Security.Cryptography;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>Encrypts VXLAN packets with the current key of their network. Not thread-safe.</summary>
/// <param name="port">UDP port of VXLAN.</param>
internal sealed class Sealer(int port, TimeProvider time) : IDisposable
{
    private readonly Dictionary<int, Session> _sessions = [];
    private long _lastStart;

    private sealed record Session(long Key, byte[] Secret, UInt128 Id, SessionCipher Cipher)
    {
        public ulong Sent { get; set; }
    }

    /// <param name="datagram">
    /// Has the packet between space for the header and the tag. Contains the sealed datagram on return.
    /// </param>
    /// <param name="length">Bytes of the packet.</param>
    /// <returns>The receiver, or `null` if no node of the network has the destination address.</returns>
    public SocketAddress? Seal(ImmutableDictionary<int, SealedNetwork> networks, Span<byte> datagram, int length)
    {
        if (
            !SealedFormat.TryRead(datagram.Slice(SealedFormat.HeaderBytes, length), port, out var packet)
            || networks.GetValueOrDefault(packet.Vni) is not { } network
            || network.Peer(packet.Destination) is not { } peer
        )
        {
            return null;
        }

        var session = SessionOf(network);
        SealedFormat.Write(datagram, network.Vni, session.Key, session.Id);
        BinaryPrimitives.WriteUInt64BigEndian(datagram[SealedFormat.CounterAt..], ++session.Sent);
        session.Cipher.Seal(datagram, length);
        return peer;
    }

    public void Dispose()
    {
        foreach (var session in _sessions.Values)
        {
            session.Cipher.Dispose();
        }
    }

    private Session SessionOf(SealedNetwork network)
    {
        var key = network.CurrentKey;
        if (_sessions.TryGetValue(network.Vni, out var session))
        {
            // Another network may get the same identifier later.
            if (session.Key == key.Number && session.Secret.AsSpan().SequenceEqual(key.Secret))
            {
                return session;
            }

            session.Cipher.Dispose();
        }

        Span<byte> random = stackalloc byte[sizeof(ulong)];
        RandomNumberGenerator.Fill(random);

        // Receivers take a session with an earlier start for a recording, so the starts must not follow a clock that is set back.
        _lastStart = Math.Max(_lastStart + 1, time.GetUtcNow().ToUnixTimeMilliseconds());
        var id = new UInt128((ulong)_lastStart, BinaryPrimitives.ReadUInt64BigEndian(random));
        return _sessions[network.Vni] = new Session(key.Number, key.Secret, id, new SessionCipher(key.Secret, network.Vni, key.Number, id));
    }
}
