using System.Net;
using System.Net.Sockets;
using Swarm.Model;

namespace Swarm.Networking.Ipam;

/// <summary>
/// Allocates the addresses of one subnet. Owned by one loop. Nothing is stored: after a restart, the addresses of
/// existing endpoints are reserved again. Allocation continues after the last allocated address, so that released
/// addresses are not reused at once: neighbour caches and open connections may still refer to them.
/// </summary>
internal sealed class AddressPool
{
    public const int ShortestPrefix = 8;

    /// <summary>Leaves two addresses: for a gateway and a container, or for two containers without a gateway.</summary>
    public const int LongestPrefix = 31,
        LongestPrefix6 = 127;

    private readonly HashSet<UInt128> _reserved;
    private readonly HashSet<UInt128> _taken;
    private readonly UInt128 _first;
    private readonly UInt128 _count;
    private UInt128 _last;

    /// <param name="range">
    /// The part of the subnet to allocate from; `null` for all of it. Addresses outside it can only be reserved.
    /// </param>
    public AddressPool(IPNetwork subnet, IPNetwork? range = null)
    {
        var longest = subnet.IsIPv6() ? LongestPrefix6 : LongestPrefix;
        if (subnet.PrefixLength < ShortestPrefix || subnet.PrefixLength > longest)
        {
            throw new NetworkFault(
                NetworkFaultKind.Invalid,
                $"invalid subnet {subnet}: the prefix length must be {ShortestPrefix} to {longest}"
            );
        }

        Subnet = subnet;
        var given = range ?? subnet;
        _first = IpAddresses.ToNumber(given.BaseAddress);
        _count = Subnets.Size(subnet.BaseAddress.AddressFamily, given.PrefixLength);
        var own = IpAddresses.ToNumber(subnet.BaseAddress); // in IPv6, the subnet-router anycast address
        _reserved =
            subnet.PrefixLength == longest ? [] // RFC 3021, RFC 6164
            : subnet.IsIPv6() ? [own]
            : [own, own + Subnets.Size(AddressFamily.InterNetwork, subnet.PrefixLength) - 1];
        _taken = [.. _reserved];
        _last = _count - 1;
    }

    public IPNetwork Subnet { get; }

    /// <param name="preferred">Allocated if it is free.</param>
    /// <returns>`null` if all addresses are taken.</returns>
    public IPAddress? Allocate(IPAddress? preferred = null)
    {
        if (preferred is not null && TryReserve(preferred))
        {
            return preferred;
        }

        // One more address than are taken must include a free one.
        var attempts = UInt128.Min(_count, (UInt128)_taken.Count + 1);
        for (UInt128 step = 1; step <= attempts; step++)
        {
            var offset = (_last + step) % _count;
            if (_taken.Add(_first + offset))
            {
                _last = offset;
                return IpAddresses.FromNumber(_first + offset, Subnet.BaseAddress.AddressFamily);
            }
        }

        return null;
    }

    /// <returns>False if the address is taken, or outside the subnet.</returns>
    public bool TryReserve(IPAddress address) => Subnet.Contains(address) && _taken.Add(IpAddresses.ToNumber(address));

    /// <summary>Releases an address. The network and broadcast addresses stay reserved.</summary>
    public void Release(IPAddress address)
    {
        if (Subnet.Contains(address) && IpAddresses.ToNumber(address) is var number && !_reserved.Contains(number))
        {
            _taken.Remove(number);
        }
    }
}
