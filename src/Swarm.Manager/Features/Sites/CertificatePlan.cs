using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Decides from one view which certificates to request and which to delete.</summary>
internal sealed class CertificatePlan(StoreView view, DateTimeOffset now)
{
    /// <summary>Top-level domains that public CAs never certify (RFC 6761, 6762 and 8375, and ICANN's .internal).</summary>
    private static readonly string[] ReservedDomains = [".test", ".example", ".invalid", ".localhost", ".local", ".internal", ".arpa"];

    /// <summary>A CA that calls each new certificate due must not cause a flood of orders.</summary>
    private static readonly TimeSpan MinAge = TimeSpan.FromHours(1);

    /// <summary>By the secret id of a certificate of the user's own, which many hosts may share.</summary>
    private readonly Dictionary<string, DateTimeOffset> _turns = [];

    internal ClusterProxy Settings { get; } = SiteCatalog.SettingsOf(view);

    internal List<string> Hosts { get; } = [.. SiteCatalog.SecureHostsOf(view)];

    internal List<SiteCertificate> Certificates { get; } = SiteCertificate.Read(view.Secrets);

    /// <summary>The host whose certificate is due first, or <c>null</c> if none will ever be.</summary>
    internal (string Host, DateTimeOffset At)? Next =>
        Hosts.Where(host => WhyNotRequested(host) is null).Select(host => (Host: host, At: DueAt(host))).ToList() is { Count: > 0 } due
            ? due.MinBy(one => one.At)
            : null;

    /// <summary>
    /// Certificates from ACME that are expired or replaced, and that no service needs as a secret. Those of removed sites and of earlier
    /// CAs stay until they expire, because CAs limit how often they issue for one name.
    /// </summary>
    internal List<Secret> Garbage =>
        [
            .. Certificates
                .Where(one => one.Directory is not null && (IsReplaced(one) || (one.NotAfter <= now && !Hosts.Any(one.Covers))))
                .Select(one => one.Secret)
                .Where(secret => !NeededSecrets.Contains(secret.Id)),
        ];

    /// <summary>The certificates in the specs of services, including the users' own.</summary>
    internal IEnumerable<(Service Service, SiteCertificate Certificate)> Mounted =>
        from service in Certificates.Count == 0 ? [] : CertificateMounts.PossibleUsers(view)
        from used in service.Spec.Task.Container.Secrets
        join certificate in Certificates on used.Id equals certificate.Secret.Id
        select (service, certificate);

    /// <summary>The certificates of running tasks, once any is in its last third. After a failed restart, no spec names them.</summary>
    internal IEnumerable<(Service Service, SiteCertificate Certificate)> Held =>
        from service in Certificates.Any(one => one.RenewAt <= now) ? CertificateMounts.PossibleUsers(view) : []
        from task in view.TasksOfService(service.Id)
        from used in CertificateMounts.HeldBy(task)
        join certificate in Certificates on used.Id equals certificate.Secret.Id
        select (service, certificate);

    /// <summary>When the next certificate enters its last third or ends, either of which can change this plan.</summary>
    internal DateTimeOffset? NextChange =>
        Certificates.SelectMany(one => new DateTimeOffset?[] { one.RenewAt, one.NotAfter }).Where(at => at > now).Min();

    /// <summary>Orders for hosts that no longer need a certificate.</summary>
    internal List<CertificateOrder> AbandonedOrders =>
        [.. Settings.Orders.Where(order => !Hosts.Contains(order.Host) || WhyNotRequested(order.Host) is not null)];

    /// <summary>The valid certificates that the cluster's CA will be asked to renew.</summary>
    internal List<SiteCertificate> Renewable =>
        field ??= [
            .. Hosts
                .Where(host => WhyNotRequested(host) is null)
                .Select(CurrentOf)
                .OfType<SiteCertificate>()
                .Where(one => one.NotAfter > now)
                .Distinct(),
        ];

    private HashSet<string> NeededSecrets => field ??= CertificateMounts.NeededSecrets(view);

    private HashSet<string> MountedHosts =>
        field ??= [.. Mounted.Select(mount => mount.Certificate).Where(one => one.Directory is not null).SelectMany(one => one.Hosts)];

    internal SiteCertificate? PresentedFor(string host) => SiteCertificate.Best(Certificates, host, now, Settings.AcmeDirectory);

    /// <summary>Returns whether a certificate that clients trust takes over when the presented one ends.</summary>
    internal bool HasSuccessor(string host, SiteCertificate presented) =>
        SiteCertificate.Best(Certificates, host, presented.NotAfter, Settings.AcmeDirectory) is { IsForTests: false } next
        && next.NotBefore <= presented.NotAfter
        && next.NotAfter > presented.NotAfter;

    /// <summary>Returns the last certificate that the cluster's CA has issued for a host.</summary>
    internal SiteCertificate? CurrentOf(string host) =>
        Certificates.Where(one => one.Covers(host) && one.Directory == Settings.AcmeDirectory).MaxBy(one => one.Secret.Meta.Version);

    internal DateTimeOffset? AdviceFor(SiteCertificate certificate) =>
        Settings.Renewals.FirstOrDefault(one => one.SecretId == certificate.Secret.Id)?.At;

    internal CertificateOrder? OrderOf(string host) => Settings.Orders.FirstOrDefault(order => order.Host == host);

    /// <summary>Returns why no certificate is requested for a host, or <c>null</c> if one is.</summary>
    internal string? WhyNotRequested(string host) =>
        HasFreshOwn(host) && !IsMounted(host) ? "the certificate is your own"
        : Settings.AcmeDirectory.Length == 0 ? "ACME is off"
        : host.StartsWith('*') ? "a wildcard needs a certificate of your own"
        : IsReserved(host) && Settings.AcmeDirectory == ClusterProxy.LetsEncrypt ? "Let's Encrypt does not certify private names"
        : null;

    /// <summary>Returns when the next request for a host is due.</summary>
    internal DateTimeOffset DueAt(string host)
    {
        var order = OrderOf(host);
        var renewal =
            order is not ({ IsForced: true } or { Placed: not null }) && CurrentOf(host) is { } current ? RenewalOf(current) : now;
        var allowed = order?.NextAttempt ?? TurnOf(host);
        return allowed > renewal ? allowed : renewal;
    }

    /// <summary>Returns the end of the certificate that a request for a host must forestall.</summary>
    internal DateTimeOffset? DeadlineOf(string host) =>
        IsMounted(host) && CurrentOf(host) is { } current ? current.NotAfter : PresentedFor(host)?.NotAfter;

    /// <summary>Only a host that can do with the user's own certificate meanwhile waits for others.</summary>
    private DateTimeOffset TurnOf(string host)
    {
        if (PresentedFor(host) is not { Directory: null } own || IsMounted(host))
        {
            return DateTimeOffset.MinValue;
        }

        if (!_turns.TryGetValue(own.Secret.Id, out var turn))
        {
            _turns[own.Secret.Id] = turn = FirstOrders.TurnOf(own, view, Certificates);
        }

        return turn;
    }

    private bool HasFreshOwn(string host) => Certificates.Any(one => one.Directory is null && one.RenewAt > now && one.Covers(host));

    /// <summary>Only a certificate from ACME succeeds a mounted one from ACME, whatever the site presents.</summary>
    private bool IsMounted(string host) => MountedHosts.Contains(host);

    /// <summary>Follows the CA's advice, as long as a tenth of the lifetime remains for failures.</summary>
    private DateTimeOffset RenewalOf(SiteCertificate certificate)
    {
        if (AdviceFor(certificate) is not { } advice)
        {
            return certificate.RenewAt;
        }

        var (earliest, latest) = (
            view.TimeOfDay(certificate.Secret.Meta.CreatedAt) + MinAge,
            certificate.NotAfter - ((certificate.NotAfter - certificate.NotBefore) / 10)
        );
        return new[] { advice > earliest ? advice : earliest, latest }.Min();
    }

    private bool IsReplaced(SiteCertificate old) =>
        Certificates.Any(one =>
            one.Directory is not null
            && (one.Directory == old.Directory || old.NotAfter <= now)
            && one.Secret.Meta.Version > old.Secret.Meta.Version
            && one.NotBefore <= now
            && old.Hosts.All(one.Covers)
        );

    private static bool IsReserved(string host) =>
        !host.Contains('.', StringComparison.Ordinal) || ReservedDomains.Any(domain => host.EndsWith(domain, StringComparison.Ordinal));
}
