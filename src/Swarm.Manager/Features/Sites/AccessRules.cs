using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Refuses <see cref="AccessLabels"/> that would not be enforced, and applies <see cref="Protection"/> to the store.</summary>
public static class AccessRules
{
    /// <param name="current">The spec that is updated, or <c>null</c>.</param>
    /// <exception cref="ControlException">400: the labels do not fit, the users cannot be read, or a node is too old.</exception>
    internal static void Check(StoreView view, ServiceSpec spec, ServiceSpec? current)
    {
        var setsNone = WithNone(spec).Except(WithNone(current ?? new())).Any();

        // A leader of 1.4 would close the site or the ports. This gate is deleted in 1.6.
        if (setsNone && ClusterLevel.Of(view.Nodes).ObstacleTo(Release.V1_5) is { } obstacle)
        {
            throw ControlException.Invalid($"{obstacle}, which does not know the value {AccessLabels.None}: upgrade or remove it first");
        }

        if (!AccessLabels.In(spec).Any())
        {
            return;
        }

        // A manager that was left out of an upgrade with all daemons stopped has kept its vote. As the leader, it would ignore the labels.
        var addsLabel = AccessLabels.In(spec).Except(AccessLabels.In(current ?? new())).Any();
        if (addsLabel && ClusterLevel.Of(view.Nodes.Where(node => node.Manager is not null)).ObstacleTo(ClusterLevel.Oldest) is { } old)
        {
            throw ControlException.Invalid($"{old}, which would not limit access: upgrade or demote it first");
        }

        // A deployment or a rollback may have joined these labels with the rest of another spec.
        try
        {
            SiteLabels.Parse(spec);
            AccessLabels.Check(spec);
        }
        catch (FormatException e)
        {
            throw ControlException.Invalid(e.Message);
        }

        if (ProblemOfUsers(view, spec) is { } problem)
        {
            throw ControlException.Invalid($"label {AccessLabels.SiteUsers}: {problem}");
        }
    }

    /// <param name="current">The service that the spec updates, or <c>null</c>.</param>
    /// <exception cref="ControlException">400: the spec opens something without saying so, or a label is a mistake.</exception>
    internal static void EnsureProtected(StoreView view, ServiceSpec spec, Service? current)
    {
        var before = current?.Spec ?? new();
        Refuse(view.ProtectionAround(spec, current).RefusalOfChange(spec, before));
        var dropsLabel = !spec.Annotations.Labels.ContainsKey(AccessLabels.SiteUsers);
        if (dropsLabel && HasUsersNamedNone(view, before))
        {
            Refuse($"the site would lose its users in the secret {AccessLabels.None}: first give it a secret with another name");
        }

        if (AccessLabels.SecretOf(spec) != AccessLabels.SecretOf(before) && DoubtOfUsers(view, spec) is { } doubt)
        {
            Refuse($"label {AccessLabels.SiteUsers}: {doubt}");
        }
    }

    /// <summary>A deployment asks when it has rehearsed all its changes, because it may give the neighbours their labels too.</summary>
    /// <param name="pruned">The ids of services that are about to be removed.</param>
    /// <exception cref="ControlException">400: another service would stay open on a host that the spec begins to guard.</exception>
    public static void EnsureNoOpenNeighbour(StoreView view, ServiceSpec spec, ServiceSpec? current, params IEnumerable<string> pruned)
    {
        var others = SiteCatalog.ServicesOf(view).Where(other => other.UniqueName != spec.Annotations.Name && !pruned.Contains(other.Id));
        Refuse(Protection.RefusalOfNeighbours(spec, current ?? new(), others.Select(other => other.Spec)));
    }

    /// <summary>Release 1.4 accepted a secret of users with the name that now ends the protection. Its site must not open.</summary>
    internal static bool HasUsersNamedNone(StoreView view, ServiceSpec spec) =>
        AccessLabels.NamesSecret(spec, AccessLabels.None) && view.Secrets.FindByName(AccessLabels.None) is not null;

    /// <exception cref="ControlException">400: a site that wants no users would take them from this new secret.</exception>
    internal static void EnsureClosesNoSite(StoreView view, IPayload created)
    {
        var isNamedNone = created is Secret { Annotations.Name: AccessLabels.None };
        if (
            isNamedNone
            && SiteCatalog.ServicesOf(view).FirstOrDefault(one => AccessLabels.NamesSecret(one.Spec, AccessLabels.None)) is { } site
        )
        {
            Refuse($"service {site.UniqueName} has the label {AccessLabels.SiteUsers}={AccessLabels.None}: give the secret another name");
        }
    }

    /// <summary>Returns why the users of a site are probably not those that were meant, or <c>null</c>.</summary>
    internal static string? DoubtOfUsers(StoreView view, ServiceSpec spec) =>
        view.Secrets.FindByName(AccessLabels.SecretOf(spec) ?? "") is { } secret ? UsersFile.DoubtOf(secret) : null;

    /// <summary>Returns why a site that asks for passwords is closed, or <c>null</c>.</summary>
    public static string? ProblemOfUsers(StoreView view, ServiceSpec spec) =>
        SiteLabels.Find(spec)?.Guard?.UsersSecret is [_, ..] name ? UsersFile.ProblemOf(view.Secrets.FindByName(name), name) : null;

    private static void Refuse(string? reason)
    {
        if (reason is not null)
        {
            throw ControlException.Invalid(reason);
        }
    }

    private static IEnumerable<string> WithNone(ServiceSpec spec) =>
        AccessLabels.All.Where(label => spec.Annotations.Labels.GetValueOrDefault(label) == AccessLabels.None);
}
