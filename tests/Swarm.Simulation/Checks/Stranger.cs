using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Simulation.Checks;

/// <summary>Tries each address and port as the nodes would serve it, and remembers where it was refused.</summary>
internal sealed class Stranger
{
    private readonly HashSet<Door> _closed = [];

    /// <summary>What steps have opened with `none`, until the service guards it again.</summary>
    private readonly HashSet<(string Service, string Label, string Place)> _invited = [];
    private HashSet<Door> _open = [];
    private long _index;

    internal void Hear(ServiceSpec spec)
    {
        foreach (var label in spec.Annotations.Labels.Where(label => label.Value == "none"))
        {
            var places = DoorsOf(spec, SiteLabels.Find(spec)).Where(door => door.Label == label.Key).Select(door => door.Place);
            _invited.UnionWith(places.Append("").Select(place => (spec.Annotations.Name, label.Key, place)));
        }
    }

    /// <summary>Returns where the stranger has newly got in without an invitation, or <c>null</c>.</summary>
    internal string? Visit(StoreView view)
    {
        if (view.Index == _index)
        {
            return null;
        }

        var sites = SiteCatalog.SitesOf(view).ToDictionary(site => site.ServiceId);
        var services = view.Services.Where(service => !service.PendingDelete);
        var doors = services.SelectMany(service => DoorsOf(service.Spec, sites.GetValueOrDefault(service.Id))).ToList();
        var (guarded, open) = (doors.FindAll(door => door.IsGuarded), doors.Where(door => !door.IsGuarded).ToHashSet());
        var breach = open.Except(_open).Select(door => BreachAt(door, doors)).FirstOrDefault(text => text is not null);
        foreach (var door in open.Where(IsInvitedTo))
        {
            _closed.RemoveWhere(old =>
                (old.Label, old.Place) == (door.Label, door.Place) && (old.Path == door.Path || old.Service == door.Service)
            );
        }

        foreach (var door in guarded.Where(door => _open.Contains(door with { IsGuarded = false })))
        {
            _invited.Remove((door.Service, door.Label, door.Place));
        }

        // An address belongs to the service that has guarded it last.
        _closed.RemoveWhere(old => guarded.Exists(door => door with { Service = old.Service } == old));
        _closed.UnionWith(guarded);
        (_open, _index) = (open, view.Index);
        return breach;
    }

    private static IEnumerable<Door> DoorsOf(ServiceSpec spec, Site? site)
    {
        var name = spec.Annotations.Name;
        foreach (var address in site?.Addresses ?? [])
        {
            yield return new(name, AccessLabels.SiteAllow, address.Host, address.Prefix, site!.Guard is { Allowed: [_, ..] });
            yield return new(name, AccessLabels.SiteUsers, address.Host, address.Prefix, site.Guard is { UsersSecret: not "" });
        }

        foreach (var port in spec.Endpoint?.Ports ?? [])
        {
            var isLimited = port.PublishMode == PublishMode.Ingress && AccessLabels.PortClientsOf(spec) is not null;
            yield return new(name, AccessLabels.PortAllow, $"{port.PublishedPort}", "", isLimited);
        }
    }

    private static bool Overlap(string one, string other) =>
        one == other || one == SiteAddress.WildcardOf(other) || other == SiteAddress.WildcardOf(one);

    private bool IsInvitedTo(Door door) => _invited.Contains((door.Service, door.Label, door.Place));

    private string? BreachAt(Door door, List<Door> all)
    {
        if (!IsInvitedTo(door) && _closed.FirstOrDefault(old => old.Label == door.Label && Overlap(old.Place, door.Place)) is { } closed)
        {
            return $"{door} has opened {closed}";
        }

        var own = all.Where(other => other.Service == door.Service).ToLookup(other => other.IsPort == door.IsPort);
        var isDeclared = own[true].Any(other => other.IsGuarded || _invited.Contains((other.Service, other.Label, "")));
        return !isDeclared && own[false].FirstOrDefault(other => other.IsGuarded) is { } passed ? $"{door} leads past {passed}" : null;
    }

    private sealed record Door(string Service, string Label, string Place, string Path, bool IsGuarded)
    {
        internal bool IsPort => Label == AccessLabels.PortAllow;
    }
}
