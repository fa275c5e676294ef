using MessagePack;

namespace Swarm.Model;

/// <summary>A service that the HTTP proxy serves, as <see cref="SiteLabels"/> describe it.</summary>
[MessagePackObject]
public sealed record Site : VersionedRecord
{
    [Key(0)]
    public string ServiceId { get; init; } = "";

    [Key(1)]
    public string ServiceName { get; init; } = "";

    [Key(2)]
    public ImmutableArray<SiteAddress> Addresses { get; init; } = [];

    /// <summary>Addresses that redirect to the first of <see cref="Addresses"/>.</summary>
    [Key(3)]
    public ImmutableArray<SiteAddress> Redirects { get; init; } = [];

    /// <summary>The port on which the tasks accept HTTP.</summary>
    [Key(4)]
    public int Port { get; init; } = 80;

    /// <summary>Whether the tasks get paths without the prefix of the address.</summary>
    [Key(5)]
    public bool StripsPrefix { get; init; }

    /// <summary>Whether a cookie keeps each client on one task.</summary>
    [Key(6)]
    public bool IsSticky { get; init; }

    /// <summary>Name of the config with the page for status 503, or empty.</summary>
    [Key(7)]
    public string UnavailableConfig { get; init; } = "";

    /// <summary>The content of <see cref="UnavailableConfig"/>. Empty for the default page.</summary>
    [Key(8)]
    public byte[] UnavailablePage { get; init; } = [];

    /// <summary>Whether the tasks expect TLS on <see cref="Port"/>.</summary>
    [Key(9)]
    public bool UsesTls { get; init; }

    /// <summary>Is <c>null</c> if everybody may visit.</summary>
    [Key(10)]
    public SiteGuard? Guard { get; init; }

    [IgnoreMember]
    public IEnumerable<SiteAddress> AllAddresses => Addresses.Concat(Redirects);

    /// <summary>Restores the service of a private site, which leaders of release 1.4 send in its guard. It is deleted in 1.6.</summary>
    public Site Revealed() => Guard is { ServiceId: [_, ..] id } ? this with { ServiceId = id } : this;

    /// <summary>The route to the tasks of the current revision.</summary>
    public TaskRoute Route() =>
        new()
        {
            Port = Port,
            UsesTls = UsesTls,
            StripsPrefix = StripsPrefix,
        };
}

/// <summary>How the proxy reaches a task. The members mean the same as those of <see cref="Site"/>.</summary>
[MessagePackObject]
public sealed record TaskRoute : VersionedRecord
{
    [Key(0)]
    public int Port { get; init; }

    [Key(1)]
    public bool UsesTls { get; init; }

    [Key(2)]
    public bool StripsPrefix { get; init; }
}

[MessagePackObject]
public sealed record SiteAddress : VersionedRecord
{
    /// <summary>A host name in lower case. A leading `*.` matches exactly one label.</summary>
    [Key(0)]
    public string Host { get; init; } = "";

    /// <summary>Whole path segments without a trailing slash, such as /api. Empty for all paths.</summary>
    [Key(1)]
    public string Prefix { get; init; } = "";

    /// <summary>Whether the address is served without TLS.</summary>
    [Key(2)]
    public bool IsPlain { get; init; }

    [IgnoreMember]
    public bool IsWildcard => Host.StartsWith('*');

    /// <summary>Returns the wildcard that matches a host name, or <c>null</c> if the name has a single label.</summary>
    public static string? WildcardOf(string host) =>
        host.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot ? "*" + host[dot..] : null;

    public override string ToString() => $"{(IsPlain ? "http" : "https")}://{Host}{Prefix}";
}
