using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>
/// Keeps a service from taking a path of another stack's site, or from mounting its key, without that stack's consent
/// (docs/reference/sites.md). Services without a stack count as one. What a service already has, it may keep.
/// </summary>
public static class SiteConsent
{
    /// <summary>Returns a warning for each path and key that a service has without consent.</summary>
    /// <param name="service">The service's ID, or <c>null</c> for all services.</param>
    public static IReadOnlyList<string> Warnings(StoreView view, string? service = null)
    {
        var asked = service is null ? view.Services : new[] { view.Services.Find(service) }.OfType<Service>();
        var concerned = asked.Where(one => !one.PendingDelete && MayNeed(view, one.Spec)).ToList();
        if (concerned.Count == 0)
        {
            return [];
        }

        var owners = new HostOwners(view);
        return
        [
            .. concerned.SelectMany(one =>
                Claims(view, owners, one.Spec)
                    .Where(claim => !HasInvited(one, claim))
                    .Select(claim => $"service {one.Spec.Annotations.Name} has {claim.Text(one.Spec)}")
            ),
        ];
    }

    /// <param name="current">The service that the spec updates, or <c>null</c>.</param>
    /// <exception cref="ControlException">400: the spec asks for more than the service has, without consent.</exception>
    internal static void Check(StoreView view, ServiceSpec spec, Service? current)
    {
        if (!MayNeed(view, spec))
        {
            return;
        }

        var owners = new HostOwners(view);
        var had = current is not null && StackOf(current.Spec) == StackOf(spec) ? current.Spec : new ServiceSpec();
        var kept = Claims(view, owners, had).Select(claim => claim.Subject).ToHashSet(StringComparer.Ordinal);
        var added = Claims(view, owners, spec).Where(claim => claim.Owner.Service.Id != current?.Id && !kept.Contains(claim.Subject));
        if (added.FirstOrDefault() is { } refused)
        {
            throw ControlException.Invalid($"service {spec.Annotations.Name} cannot have {refused.Text(spec)}");
        }
    }

    /// <summary>Returns whether the owners allow all keys that a spec mounts.</summary>
    internal static bool AllowsKeys(StoreView view, ServiceSpec spec) =>
        !Claims(view, new HostOwners(view), spec).Any(claim => claim.Label == SiteLabels.ShareKey);

    /// <summary>A guest with a shorter prefix becomes the owner. The service that has let it in needs no consent in return.</summary>
    private static bool HasInvited(Service service, Claim claim) =>
        claim.Label == SiteLabels.Share && (claim.Owner with { Service = service }).Admits(claim.Owner.Stack, SiteLabels.Share);

    private static string StackOf(ServiceSpec spec) => StackName.Of(spec.Annotations.Labels);

    private static bool MayNeed(StoreView view, ServiceSpec spec) =>
        spec.Annotations.Labels.ContainsKey(SiteLabels.Name) || MountedCertificates(view, spec).Any();

    private static IEnumerable<Secret> MountedCertificates(StoreView view, ServiceSpec spec) =>
        spec.Task.Container.Secrets.Select(used => view.Secrets.Find(used.Id)).OfType<Secret>().Where(SiteCertificate.IsLabelled);

    /// <summary>Returns what a spec asks for that its owner has not allowed.</summary>
    private static IEnumerable<Claim> Claims(StoreView view, HostOwners owners, ServiceSpec spec)
    {
        var stack = StackOf(spec);
        var paths =
            from address in SiteLabels.Find(spec)?.AllAddresses ?? []
            from owner in owners.AffectedBy(address)
            select new Claim($"the address {address}", owner, SiteLabels.Share);
        var keys =
            from certificate in SiteCertificate.Read(MountedCertificates(view, spec))
            where stack.Length == 0 || StackName.Of(certificate.Secret.Annotations.Labels) != stack
            from owner in certificate.Hosts.SelectMany(owners.CoveredBy)
            select new Claim($"the key in secret {certificate.Secret.Annotations.Name}", owner, SiteLabels.ShareKey);
        return paths
            .Concat(keys)
            .Where(claim => !claim.Owner.Admits(stack, claim.Label))
            .DistinctBy(claim => (claim.Subject, claim.Owner.Service.Id));
    }

    /// <param name="Label">The label with which the owner would consent.</param>
    private sealed record Claim(string Subject, HostUser Owner, string Label)
    {
        public string Text(ServiceSpec spec) =>
            $"{Subject} without consent: {Owner.Address.Host} belongs to service {Owner.Service.Spec.Annotations.Name}, "
            + $"which is not in its stack. To consent, give that service the label {Label}="
            + (StackOf(spec) is { Length: > 0 } stack ? stack : "*");
    }
}
