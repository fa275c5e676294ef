using System.Globalization;

namespace Swarm.Model;

/// <summary>The service labels that make a service a <see cref="Site"/> (docs/reference/sites.md).</summary>
public static class SiteLabels
{
    public const string Name = "swarm.http";
    public const string Port = Name + ".port";
    public const string Scheme = Name + ".scheme";
    public const string Redirect = Name + ".redirect";
    public const string StripPrefix = Name + ".strip-prefix";
    public const string Sticky = Name + ".sticky";
    public const string Unavailable = Name + ".unavailable";

    /// <summary>The stacks that may add addresses on the site's hosts, and those that may mount their certificates.</summary>
    public const string Share = Name + ".share",
        ShareKey = Name + ".share-key";

    private const int MaxAddresses = 100;

    /// <summary>Limits of DNS names (RFC 1035, section 2.3.4).</summary>
    private const int MaxHostLength = 253,
        MaxLabelLength = 63;

    private static readonly string[] Options =
    [
        Port,
        Scheme,
        Redirect,
        StripPrefix,
        Sticky,
        Unavailable,
        Share,
        ShareKey,
        AccessLabels.SiteAllow,
        AccessLabels.SiteUsers,
    ];

    /// <summary>Returns the site of a spec, without a service id. Returns <c>null</c> if the service is no site.</summary>
    /// <exception cref="FormatException">A label is invalid.</exception>
    public static Site? Parse(ServiceSpec spec)
    {
        var labels = spec.Annotations.Labels;
        if (!labels.TryGetValue(Name, out var addresses))
        {
            return null;
        }

        if (labels.Keys.FirstOrDefault(key => key.StartsWith(Name + ".", StringComparison.Ordinal) && !Options.Contains(key)) is { } other)
        {
            throw new FormatException($"unknown label {other}: use {string.Join(", ", Options)}");
        }

        var usesTls = labels.GetValueOrDefault(Scheme, "http") switch
        {
            "http" => false,
            "https" => true,
            _ => throw Invalid(Scheme, "expected http or https"),
        };
        var site = new Site
        {
            ServiceName = spec.Annotations.Name,
            Addresses = ParseAddresses(Name, addresses),
            Redirects = labels.TryGetValue(Redirect, out var redirects) ? ParseAddresses(Redirect, redirects) : [],
            Port = ParsePort(labels.GetValueOrDefault(Port, usesTls ? "443" : "80")),
            UsesTls = usesTls,
            StripsPrefix = ParseSwitch(labels, StripPrefix),
            IsSticky = ParseSwitch(labels, Sticky),
            UnavailableConfig = labels.GetValueOrDefault(Unavailable, ""),
            Guard = ParseGuard(spec),
        };
        if (site.Guard is { UsersSecret: not "" } && site.Addresses.FirstOrDefault(address => address.IsPlain) is { } plain)
        {
            throw Invalid(AccessLabels.SiteUsers, $"passwords would be sent to {plain} without encryption: use HTTPS");
        }

        if (site.AllAddresses.CountBy(one => one.Host + one.Prefix).FirstOrDefault(one => one.Value > 1).Key is { } repeated)
        {
            throw Invalid(Name, $"{repeated} is given twice");
        }

        return site.Redirects.Length > 0 && site.Addresses[0].IsWildcard
            ? throw Invalid(Redirect, $"the first address of {Name} is the target, so it cannot be a wildcard")
            : site;
    }

    /// <summary>As <see cref="Parse"/>, but invalid labels make no site. Older versions stored them without a check.</summary>
    public static Site? Find(ServiceSpec spec)
    {
        try
        {
            return Parse(spec);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static SiteGuard? ParseGuard(ServiceSpec spec)
    {
        var allowed = AccessLabels.NetworksOf(spec, AccessLabels.SiteAllow);
        var users = AccessLabels.SecretOf(spec);

        // The message does not repeat the value, which may be a password.
        if (users is not null && !IsSegment(users))
        {
            throw Invalid(AccessLabels.SiteUsers, "expected the name of a secret, whose content has the lines of name:password");
        }

        return allowed is null && users is null ? null : new() { Allowed = allowed ?? [], UsersSecret = users ?? "" };
    }

    private static ImmutableArray<SiteAddress> ParseAddresses(string label, string text)
    {
        var parts = text.Split([',', ' ', '\n', '\t'], StringSplitOptions.RemoveEmptyEntries);
        return parts.Length is > 0 and <= MaxAddresses
            ? [.. parts.Select(part => ParseAddress(label, part))]
            : throw Invalid(label, $"expected 1 to {MaxAddresses} addresses, such as shop.example.com or example.com/api");
    }

    private static SiteAddress ParseAddress(string label, string text)
    {
        var (scheme, rest) = text.Split("://", 2) is [var first, var second] ? (first, second) : ("https", text);
        var slash = rest.IndexOf('/', StringComparison.Ordinal);
        var (host, prefix) = slash < 0 ? (rest, "") : (rest[..slash], rest[slash..].TrimEnd('/'));
        if (scheme is not ("http" or "https"))
        {
            throw Invalid(label, $"\"{text}\" must start with http://, https:// or the host name");
        }

        if (host.Contains(':', StringComparison.Ordinal))
        {
            throw Invalid(label, $"\"{text}\" has a port: set the port of the tasks with {Port}");
        }

        if (!IsHost(host.StartsWith("*.", StringComparison.Ordinal) ? host[2..] : host))
        {
            throw Invalid(label, $"\"{host}\" is no host name: use ASCII letters, digits, hyphens and dots, and xn-- for other letters");
        }

        if (scheme == "https" && host[(host.LastIndexOf('.') + 1)..].All(char.IsAsciiDigit))
        {
            throw Invalid(label, $"HTTPS needs a host name: use http://{rest} for an IP address");
        }

        if (!prefix.Split('/').Skip(1).All(IsSegment))
        {
            throw Invalid(label, $"\"{prefix}\" is no path prefix: use segments of letters, digits and -._~");
        }

        return new SiteAddress
        {
            Host = host.ToLowerInvariant(),
            Prefix = prefix,
            IsPlain = scheme == "http",
        };
    }

    private static bool IsHost(string host) =>
        host.Length <= MaxHostLength
        && host.Split('.')
            .All(label =>
                label is { Length: > 0 and <= MaxLabelLength } and not (['-', ..] or [.., '-'])
                && label.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-')
            );

    private static bool IsSegment(string segment) =>
        segment is not ("" or "." or "..")
        && segment.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.' or '_' or '~');

    private static int ParsePort(string text) =>
        ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port > 0
            ? port
            : throw Invalid(Port, "expected a port from 1 to 65535");

    private static bool ParseSwitch(ImmutableSortedDictionary<string, string> labels, string label) =>
        bool.TryParse(labels.GetValueOrDefault(label, "false"), out var isOn) ? isOn : throw Invalid(label, "expected true or false");

    private static FormatException Invalid(string label, string problem) => new($"invalid value of label {label}: {problem}");
}
