using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Manager.Features.Sites;

/// <summary>Reports the certificates of sites and services that end soon, and that nothing replaces.</summary>
internal static class CertificateExpiry
{
    internal const string Topic = "certificate expiry";

    private static readonly TimeSpan MaxNotice = TimeSpan.FromDays(21);

    internal static IEnumerable<Condition> Of(CertificatePlan plan, DateTimeOffset now) => OfSites(plan, now).Concat(OfServices(plan, now));

    private static IEnumerable<Condition> OfServices(CertificatePlan plan, DateTimeOffset now)
    {
        var mounts = plan.Mounted.Concat(plan.Held);
        foreach (var (service, certificate) in mounts.DistinctBy(mount => (mount.Service.Id, mount.Certificate.Secret.Id)))
        {
            if (!EndsSoon(certificate, now) || plan.Renewable.Contains(certificate))
            {
                continue;
            }

            var (name, secret) = (service.Spec.Annotations.Name, certificate.Secret.Annotations.Name);
            var remedy = certificate.Directory is null
                ? "give the service a secret with a new certificate"
                : "check that swarm proxy ls shows a newer one from ACME, that the site shares its key, and that no update is unfinished";
            yield return Ending($"{name}/{secret}", $"the certificate {secret} that service {name} mounts", certificate, remedy, now);
        }
    }

    private static IEnumerable<Condition> OfSites(CertificatePlan plan, DateTimeOffset now)
    {
        foreach (var host in plan.Hosts)
        {
            if (plan.PresentedFor(host) is not { } certificate || certificate.Directory == plan.Settings.AcmeDirectory)
            {
                continue;
            }

            if (EndsSoon(certificate, now) && !plan.HasSuccessor(host, certificate))
            {
                yield return Ending(host, $"the certificate of {host}", certificate, RemedyFor(plan, host, certificate), now);
            }
        }
    }

    private static bool EndsSoon(SiteCertificate certificate, DateTimeOffset now) =>
        certificate.RenewAt <= now && certificate.NotAfter - now <= MaxNotice;

    private static Condition Ending(string subject, string name, SiteCertificate certificate, string remedy, DateTimeOffset now) =>
        certificate.NotAfter <= now
            ? Condition.Failure(Topic, subject, $"{name} expired at {certificate.NotAfter:u}", remedy)
            : Condition.Warning(Topic, subject, $"{name} expires at {certificate.NotAfter:u}", remedy);

    private static string RemedyFor(CertificatePlan plan, string host, SiteCertificate certificate)
    {
        if (certificate.Directory is not null)
        {
            return $"return to its CA: swarm proxy update --acme {certificate.Directory}";
        }

        var replace = $"create a secret with a new certificate, and remove {certificate.Secret.Annotations.Name}";
        return plan.WhyNotRequested(host) is null ? $"see in swarm proxy ls why ACME has not replaced it, or {replace}" : replace;
    }
}
