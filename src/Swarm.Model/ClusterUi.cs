using MessagePack;

namespace Swarm.Model;

/// <summary>The settings of the web page that the managers serve.</summary>
[MessagePackObject]
public sealed record ClusterUi : VersionedRecord
{
    [Key(0)]
    public int Port { get; init; } = 9443;

    /// <summary>Host names and IP addresses for the TLS certificate, in addition to those of each manager.</summary>
    [Key(1)]
    public ImmutableArray<string> Names { get; init; } = [];

    /// <summary>The key that signs login codes and sessions. Never logged or returned by the API.</summary>
    [Key(2)]
    public byte[] Key { get; init; } = [];

    /// <summary>The IP addresses on which the page is served, each by the managers that have it. Empty for all addresses.</summary>
    [Key(3)]
    public ImmutableArray<string> Addresses { get; init; } = [];

    /// <summary>Login codes that were used, and sessions that have logged out, until they expire.</summary>
    [Key(4)]
    public ImmutableArray<UiToken> Spent { get; init; } = [];

    public override string ToString() => $"ClusterUi {{ Port = {Port} }}";
}

/// <summary>Identifies a login code or a session of the web page, without its signature.</summary>
[MessagePackObject]
public sealed record UiToken : VersionedRecord
{
    [Key(0)]
    public long Id { get; init; }

    [Key(1)]
    public DateTimeOffset Expires { get; init; }
}
