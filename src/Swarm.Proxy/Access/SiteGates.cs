using Swarm.Model;
using Swarm.Security.Audit;

namespace Swarm.Proxy.Access;

/// <summary>Makes the gates of each configuration. The failed logins of a secret outlast a change. One loop uses it.</summary>
internal sealed class SiteGates(AuditTrail audit, TimeProvider time)
{
    private Dictionary<string, SiteLogins> _logins = [];

    /// <summary>Returns the gate of each private site, by the id of its service.</summary>
    internal Dictionary<string, SiteGate> Of(IEnumerable<Site> sites)
    {
        var guarded = sites.Where(site => site.Guard is not null).ToDictionary(site => site.ServiceId, site => site.Guard!);
        _logins = guarded
            .Values.Where(guard => guard.UsersSecret.Length > 0)
            .DistinctBy(guard => guard.UsersId)
            .ToDictionary(guard => guard.UsersId, guard => KnownLoginsOf(guard) ?? new(guard, audit, time));
        return guarded.ToDictionary(pair => pair.Key, pair => new SiteGate(pair.Value, LoginsOf(pair.Value), time));

        SiteLogins? LoginsOf(SiteGuard guard) => guard.UsersSecret.Length > 0 ? _logins[guard.UsersId] : null;
    }

    /// <summary>A leader of another version may read other users from the same secret.</summary>
    private SiteLogins? KnownLoginsOf(SiteGuard guard) =>
        _logins.GetValueOrDefault(guard.UsersId) is { } known && known.HasUsersOf(guard) ? known : null;
}
