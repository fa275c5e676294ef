using Swarm.Model;

namespace Swarm.Manager.Sites;

/// <summary>Reports the certificates that sites present, that end soon, and that the cluster's CA does not renew.</summary>
internal static class CertificateExpiry
{
    internal const string Topic = "certificate expiry";

    private static readonly TimeSpan MaxNotice = TimeSpan.FromDays(21);

    internal static IEnumerable<Condition> Of(CertificatePlan plan, DateTimeOffset now)
    {
        foreach (var host in plan.Hosts)
        {
            if (plan.PresentedFor(host) is not { } certificate || certificate.Directory == plan.Settings.AcmeDirectory)
            {
                continue;
            }

            var remedy = certificate.Directory is null
                ? $"create a secret with a new certificate, and remove {certificate.Secret.Annotations.Name}"
                : $"return to its CA: swarm proxy update --acme {certificate.Directory}";
            if (certificate.NotAfter <= now)
            {
                yield return Condition.Failure(Topic, host, $"the certificate of {host} expired at {certificate.NotAfter:u}", remedy);
            }
            else if (certificate.RenewAt <= now && certificate.NotAfter - now <= MaxNotice)
            {
                yield return Condition.Warning(Topic, host, $"the certificate of {host} expires at {certificate.NotAfter:u}", remedy);
            }
        }
    }
}
