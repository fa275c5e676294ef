using System.Buffers.Text;
using System.Collections.Immutable;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Features.Sites;

/// <summary>Implements the requests of an administrator that concern the HTTP proxy.</summary>
public sealed class ProxyControl(IObjectStore store, TimeProvider time)
{
    private const int MaxRootsLength = 64 << 10,
        MaxUrlLength = 2048,
        MaxBindingLength = 1024,
        MaxTrustedProxies = 256;

    /// <summary>Changes the settings. If those of ACME change, failed certificates are requested again at once.</summary>
    /// <param name="wanted">
    /// The new settings. Its account key, orders, floating addresses and trusted proxies are ignored. Without a binding, the current one
    /// stays as long as the CA does. An empty binding removes it.
    /// </param>
    /// <param name="floating">The result of <see cref="FloatingControl.CheckAsync"/>, or <c>null</c> to keep the addresses.</param>
    /// <param name="trusted">The addresses or networks of load balancers, or <c>null</c> to keep them.</param>
    /// <exception cref="ControlException">400: a setting is invalid, or a service publishes one of the ports.</exception>
    public Task UpdateAsync(
        ClusterProxy wanted,
        IReadOnlyList<IPAddress>? floating,
        IReadOnlyList<string>? trusted,
        CancellationToken cancellation
    )
    {
        Check(trusted is not { Count: > MaxTrustedProxies }, $"at most {MaxTrustedProxies} networks of proxies can be trusted");
        var networks = trusted?.Select(NetworkOf).Distinct().ToImmutableArray();
        Check(wanted is { HttpPort: > 0 and <= ushort.MaxValue, HttpsPort: > 0 and <= ushort.MaxValue }, "ports must be from 1 to 65535");
        Check(wanted.HttpPort != wanted.HttpsPort, "HTTP and HTTPS need different ports");
        Check(wanted.AcmeDirectory.Length == 0 || IsHttps(wanted.AcmeDirectory), "the ACME directory must be an https URL");
        Check(
            wanted.AcmeEmail.Length == 0 || wanted.AcmeEmail.Split('@') is [{ Length: > 0 }, { Length: > 0 }],
            $"\"{wanted.AcmeEmail}\" is no email address"
        );
        if (wanted.AcmeBinding is { } given && given != new AcmeBinding())
        {
            Check(
                given.KeyId.Length is > 0 and <= MaxBindingLength,
                $"the id of the account binding must have 1 to {MaxBindingLength} characters"
            );
            Check(
                given.Key.Length <= MaxBindingLength && Base64Url.IsValid(given.Key, out var bytes) && bytes > 0,
                "the key of the account binding must be base64url, as the CA shows it"
            );
        }

        var roots = CertificatesOf(wanted.AcmeRoots);
        return ChangeAsync(
            (view, current) =>
            {
                if (SiteCatalog.SitesOf(view).Any())
                {
                    SiteConflicts.EnsurePortsFree(view, wanted, exceptService: null);
                }

                var binding = wanted.AcmeBinding ?? (wanted.AcmeDirectory == current.AcmeDirectory ? current.AcmeBinding : null);
                binding = binding is { KeyId.Length: > 0 } ? binding : null;

                // A binding may serve only one key, once. So the key stays, also for a return to its CA, until a new binding is given.
                var keepsKey = binding is null || binding == current.AcmeBinding;
                var orders = keepsKey && wanted.AcmeDirectory == current.AcmeDirectory ? current.Orders : [];
                var isUnchanged = (wanted.AcmeEmail, roots, binding) == (current.AcmeEmail, current.AcmeRoots, current.AcmeBinding);
                return current with
                {
                    HttpPort = wanted.HttpPort,
                    HttpsPort = wanted.HttpsPort,
                    AcmeDirectory = wanted.AcmeDirectory,
                    AcmeEmail = wanted.AcmeEmail,
                    AcmeRoots = roots,
                    AcmeBinding = binding,
                    FloatingAddresses = floating is null ? current.FloatingAddresses : [.. floating.Select(one => one.ToString())],
                    TrustedProxies = networks ?? current.TrustedProxies,
                    AccountKey = keepsKey ? current.AccountKey : [],
                    Orders = isUnchanged ? orders : [.. orders.Select(Restarted)],
                };
            },
            cancellation
        );
    }

    /// <summary>Requests a new certificate for a host now.</summary>
    /// <exception cref="ControlException">404: no site has this host with HTTPS. 409: its certificate is not requested by ACME.</exception>
    public Task RenewAsync(string host, CancellationToken cancellation) =>
        ChangeAsync(
            (view, current) =>
            {
                var plan = new CertificatePlan(view, time.GetUtcNow());
                if (!plan.Hosts.Contains(host))
                {
                    throw ControlException.NotFound($"no site has the address https://{host}");
                }

                if (plan.WhyNotRequested(host) is { } reason)
                {
                    throw new ControlException(409, $"no certificate is requested for {host}: {reason}");
                }

                var order = Restarted(plan.OrderOf(host) ?? new CertificateOrder { Host = host }) with { IsForced = true };
                return current with { Orders = current.Orders.RemoveAll(one => one.Host == host).Add(order) };
            },
            cancellation
        );

    /// <summary>Ends the wait of an order. An attempt in progress keeps its challenge, and its order at the CA.</summary>
    private static CertificateOrder Restarted(CertificateOrder order) => order with { Attempts = 0, NextAttempt = default, Error = "" };

    private Task ChangeAsync(Func<StoreView, ClusterProxy, ClusterProxy> change, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var changed = (view.Cluster ?? throw new NoLeaderException()) with { Proxy = change(view, SiteCatalog.SettingsOf(view)) };
                return (new StoreTransaction().Update(changed), changed);
            },
            nameTaken: null,
            cancellation
        );

    /// <inheritdoc cref="NetworkText.TryRead"/>
    public static string? TryReadNetwork(string? text) => NetworkText.TryRead(text);

    private static string NetworkOf(string text) =>
        TryReadNetwork(text) ?? throw new ControlException(400, $"\"{text}\" is no IP address, and no network such as 10.0.0.0/24");

    private static bool IsHttps(string url) =>
        url.Length <= MaxUrlLength && Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri is { Scheme: "https", UserInfo: "" };

    /// <summary>Returns only the certificates of a PEM file, because the API shows the result and the file may contain a key.</summary>
    private static string CertificatesOf(string pem)
    {
        Check(pem.Length <= MaxRootsLength, $"the roots of the ACME server must be at most {MaxRootsLength} bytes");
        X509Certificate2Collection roots = [];
        try
        {
            roots.ImportFromPem(pem);
        }
        catch (CryptographicException e)
        {
            throw new ControlException(400, $"invalid roots of the ACME server: {e.Message}", e);
        }

        Check(pem.Length == 0 || roots.Count > 0, "the roots of the ACME server must be certificates as PEM");
        return roots.ExportCertificatePems();
    }

    private static void Check(bool isValid, string problem)
    {
        if (!isValid)
        {
            throw new ControlException(400, problem);
        }
    }
}
