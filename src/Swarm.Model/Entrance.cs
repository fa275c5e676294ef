using System.Net;
using MessagePack;

namespace Swarm.Model;

/// <summary>A way into a service, and one of the <see cref="AccessLabels"/> that can guard it. An address of a site has two.</summary>
[MessagePackObject]
public sealed record Entrance : VersionedRecord
{
    [Key(0)]
    public string Label { get; init; } = "";

    /// <summary>A host name, or a published port such as 8080/tcp. Empty if the cluster or the task chooses the port.</summary>
    [Key(1)]
    public string Place { get; init; } = "";

    /// <summary>The prefix of an address, or the port of the tasks. Empty for all.</summary>
    [Key(2)]
    public string Path { get; init; } = "";

    [IgnoreMember]
    public bool IsSite => Label != AccessLabels.PortAllow;

    [IgnoreMember]
    public string Text =>
        this switch
        {
            { IsSite: true } => Place + Path,
            { Place: not "" } => $"port {Place}",
            { Path: not "" } => $"port {Path}",
            _ => "the network host",
        };

    /// <summary>A redirect shows nothing of a service, and a port on the loopback address is no way in for a stranger.</summary>
    public static IEnumerable<Entrance> Of(ServiceSpec spec)
    {
        foreach (var address in SiteLabels.Find(spec)?.Addresses ?? [])
        {
            yield return new()
            {
                Label = AccessLabels.SiteAllow,
                Place = address.Host,
                Path = address.Prefix,
            };
            yield return new()
            {
                Label = AccessLabels.SiteUsers,
                Place = address.Host,
                Path = address.Prefix,
            };
        }

        foreach (var port in (spec.Endpoint?.Ports ?? []).Where(port => !IsLoopback(spec, port)))
        {
            var place = port.PublishedPort > 0 ? $"{port.PublishedPort}/{port.Protocol}".ToLowerInvariant() : "";
            yield return new()
            {
                Label = AccessLabels.PortAllow,
                Place = place,
                Path = $"{port.TargetPort}",
            };
        }

        if (AccessLabels.IsOnHostNetwork(spec))
        {
            yield return new() { Label = AccessLabels.PortAllow };
        }
    }

    /// <summary>Returns those that keep strangers out.</summary>
    public static IEnumerable<Entrance> GuardedIn(ServiceSpec spec) =>
        AccessLabels.Guarding(spec).ToList() is [_, ..] labels ? Of(spec).Where(entrance => labels.Contains(entrance.Label)) : [];

    /// <summary>Returns whether both have the same label and the same port or host name. A wildcard has all its names.</summary>
    internal bool Adjoins(Entrance other) => Label == other.Label && (Covers(other) || other.Covers(this));

    private bool Covers(Entrance other) => Place == other.Place || (Place.StartsWith('*') && Place == SiteAddress.WildcardOf(other.Place));

    public static bool IsLoopback(ServiceSpec spec, PortConfig port) =>
        port.PublishMode == PublishMode.Host
        && ProjectLabels
            .AddressesOf(spec.Task.Container, port)
            .All(text => IPAddress.TryParse(text, out var one) && IPAddress.IsLoopback(one));
}
