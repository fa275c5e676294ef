using System.Collections.Immutable;
using System.Net;
using Swarm.Model;

namespace Swarm.Manager.Allocation;

/// <summary>Tracks which addresses of one pool of a network are in use, and by whom.</summary>
internal sealed class PoolAddresses
{
    /// <summary>Owner of the addresses that are never assigned.</summary>
    private const string Reserved = "";

    private readonly Cidr _subnet;
    private readonly Cidr _range;
    private readonly Dictionary<UInt128, string> _holders = [];
    private UInt128 _last;

    /// <summary>Number of addresses in use within the assignable range.</summary>
    private UInt128 _heldInRange;

    /// <param name="lastGiven">
    /// Last assigned address of each pool of the network, in CIDR notation. A pool without one has not assigned any
    /// yet.
    /// </param>
    internal PoolAddresses(NetworkPool pool, ImmutableArray<string> lastGiven)
    {
        if (!Cidr.TryParse(pool.Subnet, out _subnet, out _))
        {
            throw new InvalidDataException($"invalid subnet \"{pool.Subnet}\" in a stored network");
        }

        _range = Cidr.TryParse(pool.Range, out var range, out _) ? range : _subnet;
        _last = lastGiven.Select(IpAddresses.ParseCidr).FirstOrDefault(Contains) is { } last ? IpAddresses.ToNumber(last) : _range.Last;

        // The network address in IPv4, the subnet-router anycast address in IPv6.
        Reserve(_subnet.First);
        if (!_subnet.IsIPv6)
        {
            Reserve(_subnet.Last);
        }

        foreach (var reserved in pool.Auxiliary.Values.Append(pool.Gateway).Where(text => text.Length > 0))
        {
            Reserve(IpAddresses.ToNumber(IpAddresses.ParseCidr(reserved)));
        }
    }

    internal bool IsIPv6 => _subnet.IsIPv6;

    /// <summary>The number of free addresses, which is capped for IPv6.</summary>
    internal long Free => (long)UInt128.Min(_range.Last - _range.First, uint.MaxValue) + 1 - (long)_heldInRange;

    internal bool Contains(IPAddress address) => address.AddressFamily == _subnet.Family && _subnet.Contains(IpAddresses.ToNumber(address));

    /// <summary>The last assigned address in CIDR notation; the search for the next one starts after it.</summary>
    internal string LastGiven => Cidr.Text(_last, _subnet.Family, _subnet.PrefixLength);

    public override string ToString() => _range.ToString();

    /// <summary>
    /// Assigns the next free address after the last assigned one, so that a released address is not reused immediately.
    /// Returns it in CIDR notation, or <c>null</c> if all are in use.
    /// </summary>
    internal string? Take(string owner)
    {
        if (_heldInRange > _range.Last - _range.First)
        {
            return null;
        }

        var next = _last;
        do
        {
            next = next >= _range.Last || next < _range.First ? _range.First : next + 1;
        } while (_holders.ContainsKey(next));
        _last = next;
        return Hold(next, owner);
    }

    /// <summary>
    /// Assigns a specific address. Returns it in CIDR notation, or <c>null</c> if another owner has it or it is outside
    /// the subnet.
    /// </summary>
    internal string? TakeExactly(IPAddress address, string owner)
    {
        var number = IpAddresses.ToNumber(address);
        return Contains(address) && _holders.GetValueOrDefault(number, owner) == owner ? Hold(number, owner) : null;
    }

    /// <summary>Records an address that the store shows as in use.</summary>
    internal void Hold(string address, string owner) => Hold(IpAddresses.ToNumber(IpAddresses.ParseCidr(address)), owner);

    internal void Release(string address, string owner)
    {
        var number = IpAddresses.ToNumber(IpAddresses.ParseCidr(address));
        if (_holders.GetValueOrDefault(number) == owner)
        {
            _holders.Remove(number);
            _heldInRange -= _range.Contains(number) ? UInt128.One : UInt128.Zero;
        }
    }

    private void Reserve(UInt128 number) => Hold(number, Reserved);

    private string Hold(UInt128 number, string owner)
    {
        if (_holders.TryAdd(number, owner) && _range.Contains(number))
        {
            _heldInRange++;
        }

        return Cidr.Text(number, _subnet.Family, _subnet.PrefixLength);
    }
}
