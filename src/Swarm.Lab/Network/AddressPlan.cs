using System.Net;
using Swarm.Lab.State;

namespace Swarm.Lab.Network;

/// <summary>
/// Assigns a lab's addresses in 10.77.INDEX.0/24: .1 to the fabric, .11 and up to the nodes in order of creation. The
/// addresses exist only in the lab's namespaces, so they cannot conflict with the machine's own.
/// </summary>
public static class AddressPlan
{
    public const int PrefixLength = 24;
    public const int FirstHost = 11;
    public const int LastHost = 250;

    /// <summary>Maximum number of labs at the same time.</summary>
    public const int MaxLabs = 255;

    /// <summary>Second byte of the nodes' MAC addresses.</summary>
    internal const byte OwnMark = 0x4c;

    /// <summary>Second byte of the MAC addresses that lead through the relay.</summary>
    internal const byte RelayedMark = 0x4d;

    public static IPAddress Fabric(int index) => Address(index, 1);

    public static IPAddress Node(LabRecord lab, NodeRecord node) => Address(lab.Index, node.Host);

    public static IPNetwork Network(LabRecord lab) => new(Address(lab.Index, 0), PrefixLength);

    /// <summary>Returns whether an address is in the lab's network.</summary>
    public static bool Contains(LabRecord lab, IPAddress address) =>
        Network(lab).Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);

    /// <summary>
    /// Returns a locally administered MAC address that is derived from the IP address, so that neighbour entries stay
    /// valid when a node restarts.
    /// </summary>
    public static byte[] HardwareAddress(int index, int host) => [0x02, OwnMark, 0x0a, 77, (byte)index, (byte)host];

    /// <summary>
    /// Returns the MAC address through which the <see cref="PacketRelay"/> receives the frames for a node. It differs
    /// from the node's own in the second byte.
    /// </summary>
    public static byte[] RelayedAddress(int index, int host) => [0x02, RelayedMark, 0x0a, 77, (byte)index, (byte)host];

    /// <summary>Returns the lowest unused index.</summary>
    /// <exception cref="LabException">All indexes are in use.</exception>
    public static int FreeIndex(IEnumerable<int> taken)
    {
        var used = taken.ToHashSet();
        for (var index = 0; index < MaxLabs; index++)
        {
            if (!used.Contains(index))
            {
                return index;
            }
        }

        throw new LabException($"{MaxLabs} labs already exist: take one down with 'swarm lab down NAME'");
    }

    /// <summary>
    /// Returns an unused host number. Numbers of removed nodes are reused only when no higher ones are left.
    /// </summary>
    /// <exception cref="LabException">The lab is full.</exception>
    public static int FreeHost(LabRecord lab)
    {
        var used = lab.Nodes.Select(n => n.Host).ToHashSet();
        var highest = used.DefaultIfEmpty(FirstHost - 1).Max();
        if (highest < LastHost)
        {
            return highest + 1;
        }

        for (var host = FirstHost; host <= LastHost; host++)
        {
            if (!used.Contains(host))
            {
                return host;
            }
        }

        throw new LabException($"lab {lab.Name} is full: it has {used.Count} nodes");
    }

    internal static IPAddress Address(int index, int host) => new([10, 77, (byte)index, (byte)host]);
}
