namespace Swarm.Model;

/// <summary>The secret of a certificate from ACME is named tls-HOST-ID. Users say tls-HOST, which outlasts its renewals.</summary>
public static class CertificateNames
{
    public const string HostLabel = "swarm.http.certificate",
        DirectoryLabel = "swarm.http.acme";

    private const string Prefix = "tls-";

    /// <summary>Characters of the host name and of the id in the name of a secret, which has at most 64.</summary>
    private const int HostInName = 50,
        IdInName = 8;

    public static string Of(string host, string id) => StemOf(host) + id[..IdInName];

    /// <summary>Returns whether a name is tls-HOST, or an earlier tls-HOST-ID, for the host of a secret with these labels.</summary>
    public static bool Means(string name, IReadOnlyDictionary<string, string?>? labels) =>
        labels?.GetValueOrDefault(HostLabel) is { } host
        && labels.ContainsKey(DirectoryLabel)
        && (name == Prefix + host || (host.Length <= HostInName && IsOf(host, name)));

    /// <summary>Returns whether a name is tls-HOST for a secret of which only the name is known.</summary>
    public static bool Abbreviates(string name, string? secretName) => HostIn(name) is { } host && IsOf(host, secretName ?? "");

    /// <summary>Returns what to add to the message about a missing secret.</summary>
    public static string HintFor(string name) =>
        HostIn(name) is null ? "" : " (a site's certificate exists once ACME has issued it: deploy the site first, and see swarm proxy ls)";

    private static string? HostIn(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && name.Contains('.', StringComparison.Ordinal) ? name[Prefix.Length..] : null;

    private static bool IsOf(string host, string name) =>
        name.StartsWith(StemOf(host), StringComparison.Ordinal) && name.Length == StemOf(host).Length + IdInName;

    private static string StemOf(string host) => $"{Prefix}{host[..Math.Min(host.Length, HostInName)]}-";
}
