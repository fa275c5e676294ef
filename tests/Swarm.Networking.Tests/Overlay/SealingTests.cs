using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Net;
using CsCheck;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Networking.Overlay.Sealing;

namespace Swarm.Networking.Tests.Overlay;

public sealed class SealingTests
{
    private const int Vni = 5000,
        Vxlan = 4789,
        Sealed = 4790;
    private static readonly NetworkKeys Keys = new() { Current = 1, All = [TableMaker.Key(1), TableMaker.Key(2)] };

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    [Fact]
    public void Datagram_is_accepted_once_and_only_unchanged()
    {
        var (there, here) = (Networks("n1", Keys), Networks("n2", Keys));
        using var sealer = new Sealer(Vxlan, _time);
        using var opener = Opener();
        var datagram = Seal(sealer, there, Packet(1, 2, Vni, "hello"));
        foreach (var place in Enumerable.Range(0, datagram.Length))
        {
            var bent = (byte[])datagram.Clone();
            bent[place] ^= 0x10;
            Assert.Null(Open(opener, here, bent));
        }

        foreach (var length in Enumerable.Range(0, datagram.Length))
        {
            Assert.Null(Open(opener, here, datagram[..length]));
        }

        Assert.Equal(Packet(1, 2, Vni, "hello"), Open(opener, here, datagram));
        Assert.Null(Open(opener, here, datagram));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Direct_calls_of_OpenSSL_agree_with_the_class_of_dotnet(bool isSenderDirect)
    {
        var random = new Random(1);
        var key = Noise(PacketCipher.KeyBytes);
        using var sender = new PacketCipher(key, isSenderDirect);
        using var receiver = new PacketCipher(key, !isSenderDirect);
        for (var length = 1; length < 1600; length++)
        {
            var (nonce, associated, message) = (Noise(PacketCipher.NonceBytes), Noise(SealedFormat.HeaderBytes), Noise(length));
            var (text, tag, plain) = (message.ToArray(), new byte[PacketCipher.TagBytes], new byte[length]);
            sender.Encrypt(nonce, text, tag, associated);
            var bent = random.GetItems([nonce, associated, text, tag], 1)[0];
            var place = random.Next(bent.Length);
            bent[place] ^= 1;
            Assert.False(receiver.TryDecrypt(nonce, text, tag, plain, associated));
            bent[place] ^= 1;
            Assert.True(receiver.TryDecrypt(nonce, text, tag, plain, associated));
            Assert.Equal(message, plain);
        }

        byte[] Noise(int length) => [.. Enumerable.Range(0, length).Select(_ => (byte)random.Next())];
    }

    [Fact]
    public void Datagrams_of_every_current_key_are_accepted()
    {
        var next = Keys with { Current = 2, All = [.. Keys.All, TableMaker.Key(3)] };
        using var opener = Opener();
        using var sealer = new Sealer(Vxlan, _time);
        Assert.NotNull(Open(opener, Networks("n2", next), Seal(sealer, Networks("n1", Keys), Packet(1, 2, Vni))));
        Assert.NotNull(Open(opener, Networks("n2", Keys), Seal(sealer, Networks("n1", next), Packet(1, 2, Vni))));
        var last = next with { Current = 3, All = [.. next.All.Skip(1)] };
        Assert.Null(Open(opener, Networks("n2", last), Seal(sealer, Networks("n1", Keys), Packet(1, 2, Vni))));
    }

    [Fact]
    public void Session_of_a_removed_network_does_not_open_the_one_that_has_its_identifier()
    {
        var other = Keys with { All = [TableMaker.Key(1), TableMaker.Key(2)] };
        using var opener = Opener();
        using var sealer = new Sealer(Vxlan, _time);
        Assert.NotNull(Open(opener, Networks("n2", Keys), Seal(sealer, Networks("n1", Keys), Packet(1, 2, Vni))));
        Assert.Null(Open(opener, Networks("n2", other), Seal(sealer, Networks("n1", Keys), Packet(1, 2, Vni))));
    }

    [Theory]
    [InlineData(1, 3, Vni)] // to another node
    [InlineData(9, 2, Vni)] // from a node that is not on the network
    [InlineData(1, 2, Vni + 1)] // of another network
    public void Packet_must_belong_to_the_network_and_its_nodes(int from, int to, int vni)
    {
        using var cipher = new SessionCipher(Keys.All[0].Secret, Vni, 1, new UInt128(1, 1));
        var packet = Packet(from, to, vni);
        var datagram = new byte[packet.Length + SealedFormat.Overhead];
        SealedFormat.Write(datagram, Vni, 1, new UInt128(1, 1));
        datagram[SealedFormat.CounterAt + 7] = 1;
        packet.CopyTo(datagram, SealedFormat.HeaderBytes);
        cipher.Seal(datagram, packet.Length);
        using var opener = Opener();
        Assert.Null(Open(opener, Networks("n2", Keys), datagram));
    }

    [Fact]
    public void Older_session_is_rejected_while_a_newer_one_is_active()
    {
        using var opener = Opener();
        var here = Networks("n2", Keys);
        using var first = new Sealer(Vxlan, _time);
        var recorded = Seal(first, Networks("n1", Keys), Packet(1, 2, Vni));
        _time.Advance(TimeSpan.FromSeconds(1));
        using var second = new Sealer(Vxlan, _time);
        Assert.NotNull(Open(opener, here, Seal(second, Networks("n1", Keys), Packet(1, 2, Vni))));
        Assert.Null(Open(opener, here, recorded));
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.NotNull(Open(opener, here, recorded)); // the sender's clock was set back
        Assert.Null(Open(opener, here, recorded));
    }

    [Fact]
    public void Next_key_is_accepted_at_once_although_the_clock_was_set_back()
    {
        var (next, error) = (Keys with { Current = 2 }, TimeSpan.Zero);
        using var opener = Opener();
        using var sealer = new Sealer(Vxlan, new WrongClock(_time, () => error));
        Assert.NotNull(Open(opener, Networks("n2", Keys), Seal(sealer, Networks("n1", Keys), Packet(1, 2, Vni))));

        error = TimeSpan.FromDays(-1);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.NotNull(Open(opener, Networks("n2", next), Seal(sealer, Networks("n1", next), Packet(1, 2, Vni))));
    }

    [Fact]
    public void Replay_window_accepts_each_recent_number_once() =>
        Gen.ULong[1, 20000]
            .Array[1, 400]
            .Sample(numbers =>
            {
                var window = new ReplayWindow();
                var taken = new HashSet<ulong>();
                var newest = 0ul;
                foreach (var number in numbers)
                {
                    var isDue = !taken.Contains(number) && (number > newest || newest - number < ReplayWindow.Size);
                    Assert.Equal(isDue, window.TryTake(number));
                    newest = Math.Max(newest, number);
                    taken.Add(number);
                }
            });

    private Opener Opener() => new(IpAddresses.ToNumber(IPAddress.Parse("192.0.2.2")), Vxlan, _time);

    private static byte[] Seal(Sealer sealer, ImmutableDictionary<int, SealedNetwork> networks, byte[] packet)
    {
        var datagram = new byte[packet.Length + SealedFormat.Overhead];
        packet.CopyTo(datagram, SealedFormat.HeaderBytes);
        Assert.NotNull(sealer.Seal(networks, datagram, packet.Length));
        return datagram;
    }

    private static byte[]? Open(Opener opener, ImmutableDictionary<int, SealedNetwork> networks, byte[] datagram)
    {
        var packet = new byte[2048];
        return opener.Open(networks, (byte[])datagram.Clone(), packet) is var length and > 0 ? packet[..length] : null;
    }

    private static ImmutableDictionary<int, SealedNetwork> Networks(string nodeId, NetworkKeys keys)
    {
        var table = new NetworkTable
        {
            Network = new Network { Vni = Vni },
            Keys = keys,
        };
        foreach (var number in (int[])[1, 2])
        {
            table = table with { Peers = table.Peers.Add($"n{number}", new NetworkPeer { SealedAddress = $"192.0.2.{number}" }) };
        }

        return ImmutableDictionary<int, SealedNetwork>.Empty.Add(Vni, new SealedNetwork(nodeId, table, Sealed, []));
    }

    /// <summary>Builds a packet with the IPv4, UDP and VXLAN headers.</summary>
    private static byte[] Packet(int from, int to, int vni, string content = "")
    {
        var packet = new byte[36 + content.Length];
        packet[0] = 0x45;
        packet[9] = 17;
        IPAddress.Parse($"192.0.2.{from}").TryWriteBytes(packet.AsSpan(12), out _);
        IPAddress.Parse($"192.0.2.{to}").TryWriteBytes(packet.AsSpan(16), out _);
        BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(22), Vxlan);
        BinaryPrimitives.WriteUInt32BigEndian(packet.AsSpan(32), (uint)vni << 8);
        System.Text.Encoding.ASCII.GetBytes(content, packet.AsSpan(36));
        return packet;
    }
}
