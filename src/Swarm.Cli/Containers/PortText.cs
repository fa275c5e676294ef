using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>
/// Formats a container's ports for a list, such as 0.0.0.0:8080-&gt;80/tcp. Consecutive ports with the same mapping
/// become a range.
/// </summary>
internal static class PortText
{
    public static string Of(IEnumerable<PortSummary> ports)
    {
        var sorted = ports
            .Select(port => new Port(port.IP ?? "", port.PrivatePort, port.PublicPort ?? 0, port.Type))
            .OrderBy(port => port.Private)
            .ThenBy(port => port.Address, StringComparer.Ordinal)
            .ThenBy(port => port.Public)
            .ThenBy(port => port.Protocol, StringComparer.Ordinal)
            .ToList();
        var (ranges, moved) = (new List<Range>(), new List<string>());
        foreach (var port in sorted)
        {
            if (port.Address.Length > 0 && port.Public != port.Private)
            {
                moved.Add($"{Host(port.Address)}:{port.Public}->{port.Private}/{port.Protocol}");
            }
            else if (
                ranges.FindLast(range => range.Address == port.Address && range.Protocol == port.Protocol) is { } last
                && last.Last + 1 == port.Private
            )
            {
                last.Last = port.Private;
            }
            else
            {
                ranges.Add(new Range(port.Address, port.Protocol, port.Private));
            }
        }

        return string.Join(", ", ranges.Select(range => range.ToString()).Concat(moved));
    }

    private static string Host(string address) => address.Contains(':') ? $"[{address}]" : address;

    private sealed record Port(string Address, long Private, long Public, string Protocol);

    private sealed class Range(string address, string protocol, long first)
    {
        private readonly long _first = first;

        public string Address { get; } = address;
        public string Protocol { get; } = protocol;
        public long Last { get; set; } = first;

        public override string ToString()
        {
            var ports = _first == Last ? $"{_first}" : $"{_first}-{Last}";
            return Address.Length > 0 ? $"{Host(Address)}:{ports}->{ports}/{Protocol}" : $"{ports}/{Protocol}";
        }
    }
}
