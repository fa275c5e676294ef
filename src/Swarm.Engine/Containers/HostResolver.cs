using System.Net;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>The host's DNS settings (resolv.conf(5)), which are the default for containers.</summary>
internal sealed record HostResolver(IReadOnlyList<string> Servers, IReadOnlyList<string> Search, IReadOnlyList<string> Options)
{
    private const string StubOfSystemd = "127.0.0.53";
    private static readonly string[] Public = ["8.8.8.8", "8.8.4.4"],
        Public6 = ["2001:4860:4860::8888", "2001:4860:4860::8844"];

    /// <param name="behindStub">Upstream servers of systemd-resolved(8), whose stub on the host's loopback containers
    /// cannot reach.</param>
    public static HostResolver Read(string path = "/etc/resolv.conf", string behindStub = "/run/systemd/resolve/resolv.conf")
    {
        var found = Parse(path);
        return found.Servers is [StubOfSystemd] && File.Exists(behindStub) ? Parse(behindStub) : found;
    }

    /// <summary>Returns the servers that a container can reach, or Google's if there are none, like Docker.</summary>
    public IReadOnlyList<string> ReachableServers(bool hasIPv6)
    {
        List<string> reachable =
        [
            .. Servers.Where(server =>
                IPAddress.TryParse(server, out var address)
                && !IPAddress.IsLoopback(address)
                && (hasIPv6 || address.GetAddressBytes().Length == 4)
            ),
        ];
        return reachable.Count > 0 ? reachable : [.. Public, .. hasIPv6 ? Public6 : []];
    }

    private static HostResolver Parse(string path)
    {
        var lines = OptionalFile
            .Lines(path)
            .Select(line => line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries))
            .Where(words => words.Length >= 2)
            .ToList();
        return new HostResolver(
            [.. lines.Where(words => words[0] == "nameserver").Select(words => words[1])],
            lines.LastOrDefault(words => words[0] is "search" or "domain")?[1..] ?? [],
            [.. lines.Where(words => words[0] == "options").SelectMany(words => words[1..])]
        );
    }
}
