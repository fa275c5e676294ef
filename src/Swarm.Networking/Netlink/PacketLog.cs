using System.Buffers.Binary;
using Swarm.Linux;
using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Netlink;

/// <summary>Receives copies of the packets that a rule of nftables logs to a group (nfnetlink_log.h). Not thread-safe.</summary>
public sealed class PacketLog : IDisposable
{
    private const ushort Configure = (4 << 8) | 1; // NFNL_SUBSYS_ULOG, NFULNL_MSG_CONFIG
    private const ushort Command = 1; // NFULA_CFG_CMD
    private const byte Bind = 1; // NFULNL_CFG_CMD_BIND
    private const ushort Payload = 9; // NFULA_PAYLOAD
    private const int NotPermitted = 1; // EPERM, also for a group of another socket
    private const int NoBufferSpace = 105; // ENOBUFS
    private const int FirstGroup = 700;
    private const int Groups = 16;

    private readonly NetlinkSocket _netlink = new(NetlinkNetfilter);
    private ushort _group = FirstGroup;

    private PacketLog() { }

    /// <summary>The statement with which a rule sends the beginning of its packet here, without a delay.</summary>
    public string Statement => $"log group {_group} snaplen 16384 queue-threshold 1";

    /// <exception cref="NetlinkException">The kernel refuses.</exception>
    public static PacketLog In(NetworkNamespace space)
    {
        var log = space.Run(static () => new PacketLog());
        try
        {
            log.BindFreeGroup();
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>Returns the next packets from their IP headers on, or none after the time.</summary>
    public IReadOnlyList<byte[]> Read(int milliseconds)
    {
        try
        {
            return FileDescriptors.WaitUntilReadable(_netlink.Descriptor, milliseconds) ? _netlink.ReadNotifications(PacketOf) : [];
        }
        catch (NetlinkException error) when (error.Errno == NoBufferSpace)
        {
            return []; // some packets were lost, as in a congested network
        }
    }

    public void Dispose() => _netlink.Dispose();

    private static byte[]? PacketOf(ReadOnlySpan<byte> message)
    {
        var attributes = new NetlinkAttributes(message[NetfilterHeaderBytes..]);
        while (attributes.Next())
        {
            if (attributes.Type == Payload)
            {
                return attributes.Value.ToArray();
            }
        }

        return null;
    }

    private void BindFreeGroup()
    {
        while (true)
        {
            var request = new NetlinkRequest(Configure, FlagAck, NetfilterHeaderBytes);
            BinaryPrimitives.WriteUInt16BigEndian(request.Fixed[2..], _group);
            try
            {
                _netlink.Change(request.Add(Command, [Bind]), "receive packets from nftables (it needs the module nfnetlink_log)");
                return;
            }
            catch (NetlinkException error) when (error.Errno == NotPermitted && _group < FirstGroup + Groups)
            {
                _group++;
            }
        }
    }
}
