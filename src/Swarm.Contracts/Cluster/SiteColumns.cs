using static System.FormattableString;

namespace Swarm.Api.Wire;

/// <summary>What both `swarm proxy ls` and the web page say about the addresses of sites.</summary>
public static class SiteColumns
{
    /// <summary>The access comes last.</summary>
    public static OverviewColumn<ProxyAddress>[] At(DateTimeOffset now) =>
        [
            new("Address", address => address.Url),
            new("Service", address => address.Service),
            new("Tasks", address => address.RedirectsTo is null ? Invariant($"{address.Tasks}") : "redirect"),
            new("Certificate", address => CertificateOf(address, now)),
            new("Access", AccessOf),
        ];

    public static IEnumerable<string> ProblemsOf(IReadOnlyList<ProxyAddress> addresses)
    {
        foreach (var address in addresses.Where(address => address.Problem.Length > 0))
        {
            var next = address.NextRequest is { } at ? Invariant($"\n  next attempt at {at.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC") : "";
            yield return $"{address.Url}: {address.Problem}{next}";
        }

        foreach (var address in addresses.Where(address => address.ClosedBecause is not null))
        {
            yield return $"{address.Url} is closed: {address.ClosedBecause}";
        }
    }

    private static string AccessOf(ProxyAddress address) =>
        address switch
        {
            { ClosedBecause: not null } => "CLOSED",
            { Users: { } users, Allowed: { } allowed } => $"users of {users}, from {string.Join(", ", allowed)}",
            { Users: { } users } => $"users of {users}",
            { Allowed: { } allowed } => $"from {string.Join(", ", allowed)}",
            _ => "everybody",
        };

    private static string CertificateOf(ProxyAddress address, DateTimeOffset now) =>
        address switch
        {
            { Expires: { } end } => $"{address.Issuer}, {(end > now ? "until" : "EXPIRED on")} {end.UtcDateTime:yyyy-MM-dd}",
            { Problem.Length: > 0 } => "self-signed",
            { NextRequest: not null } => "requested",
            _ => "",
        };
}
