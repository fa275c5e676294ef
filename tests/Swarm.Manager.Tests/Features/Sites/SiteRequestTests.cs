using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Manager.Tests.Features.Sites;

/// <summary>Which sites and settings the managers accept, and what they send to the proxies.</summary>
public sealed class SiteRequestTests
{
    private const string Stack = StackName.Label;

    private readonly MemoryStore _store = new(TimeProvider.System);
    private readonly IdSource _ids = new(new Random(7));
    private readonly ServiceControl _services;
    private readonly ProxyControl _proxy;

    public SiteRequestTests()
    {
        _services = new ServiceControl(_store, _ids, TimeProvider.System);
        _proxy = new ProxyControl(_store, TimeProvider.System);
        _store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "c" }), default).GetAwaiter().GetResult();
    }

    [Theory]
    [InlineData("swarm.http=", "expected 1 to 100 addresses")]
    [InlineData("swarm.http=a.test:8080", "set the port of the tasks with swarm.http.port")]
    [InlineData("swarm.http=ftp://a.test", "must start with http://")]
    [InlineData("swarm.http=bücher.test", "is no host name")]
    [InlineData("swarm.http=a.*.test", "is no host name")]
    [InlineData("swarm.http=a..test", "is no host name")]
    [InlineData("swarm.http=10.0.0.1", "use http://10.0.0.1")]
    [InlineData("swarm.http=a.test/x/../y", "is no path prefix")]
    [InlineData("swarm.http=a.test/x?y", "is no path prefix")]
    [InlineData("swarm.http=a.test;swarm.http.redirect=http://A.test/", "a.test is given twice")]
    [InlineData("swarm.http=*.a.test;swarm.http.redirect=b.test", "cannot be a wildcard")]
    [InlineData("swarm.http=a.test;swarm.http.port=0", "expected a port")]
    [InlineData("swarm.http=a.test;swarm.http.sticky=yes", "expected true or false")]
    [InlineData("swarm.http=a.test;swarm.http.stiky=true", "unknown label swarm.http.stiky")]
    [InlineData("swarm.http=a.test;swarm.http.unavailable=page", "config not found: page")]
    public async Task Invalid_labels_are_refused_with_their_reason(string labels, string reason)
    {
        await RefusedAsync(() => _services.CreateAsync(Spec("shop", labels), default), reason);
        Assert.Empty(_store.View.Services);
    }

    [Fact]
    public async Task Address_belongs_to_one_service()
    {
        await _services.CreateAsync(Spec("shop", "swarm.http=a.test;swarm.http.redirect=www.a.test"), default);
        await _services.CreateAsync(Spec("api", "swarm.http=a.test/api"), default);
        await RefusedAsync(
            () => _services.CreateAsync(Spec("other", "swarm.http=http://WWW.a.test/"), default),
            "in use by service 'shop'"
        );
    }

    [Fact]
    public async Task Another_proxy_keeps_its_ports_until_ours_is_moved()
    {
        await _services.CreateAsync(Publishing("traefik", 443), default);
        await RefusedAsync(() => _services.CreateAsync(Spec("shop", "swarm.http=a.test"), default), "which service 'traefik' publishes");

        await _proxy.UpdateAsync(new ClusterProxy { HttpsPort = 8443 }, floating: null, trusted: null, default);
        await _services.CreateAsync(Spec("shop", "swarm.http=a.test"), default);
        await RefusedAsync(() => _services.CreateAsync(Publishing("caddy", 80), default), "port '80' is in use by the HTTP proxy");
        await RefusedAsync(
            () => _proxy.UpdateAsync(new ClusterProxy(), floating: null, trusted: null, default),
            "which service 'traefik' publishes"
        );
    }

    [Theory]
    [InlineData(0, "", "", "", "from 1 to 65535")]
    [InlineData(443, "", "", "", "different ports")]
    [InlineData(80, "http://ca.test/", "", "", "https URL")]
    [InlineData(80, "", "ann", "", "no email address")]
    [InlineData(80, "", "", "text", "certificates as PEM")]
    public Task Invalid_settings_are_refused(int httpPort, string directory, string email, string roots, string reason) =>
        RefusedAsync(
            () =>
                _proxy.UpdateAsync(
                    new ClusterProxy
                    {
                        HttpPort = httpPort,
                        AcmeDirectory = directory,
                        AcmeEmail = email,
                        AcmeRoots = roots,
                    },
                    floating: null,
                    trusted: null,
                    default
                ),
            reason
        );

    [Fact]
    public async Task Account_binding_stays_until_it_is_removed_or_the_CA_changes()
    {
        var bound = new ClusterProxy
        {
            AcmeBinding = new AcmeBinding { KeyId = "ann", Key = "a2V5" },
        };
        await RefusedAsync(
            () =>
                _proxy.UpdateAsync(
                    bound with
                    {
                        AcmeBinding = bound.AcmeBinding with { Key = "a+/b" },
                    },
                    floating: null,
                    trusted: null,
                    default
                ),
            "base64url"
        );
        foreach (var end in (ClusterProxy[])[new() { AcmeBinding = new() }, new() { AcmeDirectory = "https://ca.test/" }])
        {
            await _proxy.UpdateAsync(bound, floating: null, trusted: null, default);
            await _proxy.UpdateAsync(new ClusterProxy { HttpPort = 8080 }, floating: null, trusted: null, default);
            Assert.Equal(bound.AcmeBinding, _store.View.Cluster!.Proxy!.AcmeBinding);
            await _proxy.UpdateAsync(end, floating: null, trusted: null, default);
            Assert.Null(_store.View.Cluster!.Proxy!.AcmeBinding);
        }
    }

    [Fact]
    public async Task Secret_that_is_no_certificate_cannot_be_sent_to_the_proxies()
    {
        var secrets = new PayloadControl(_store, _ids, PayloadKind.Secret);
        var id = (
            await CreateAsync(
                new Secret
                {
                    Id = "s",
                    Annotations = new Annotations { Name = "password" },
                    Data = [1],
                }
            )
        ).Id;
        var secret = _store.View.Secrets.Find(id)!;
        var labelled = secret.Annotations with { Labels = secret.Annotations.Labels.Add(SiteCertificate.Label, "") };
        await RefusedAsync(() => secrets.UpdateAsync(id, secret.Meta.Version, labelled, null, default), "expected PEM");
        await _services.CreateAsync(Spec("shop", "swarm.http=a.test"), default);
        Assert.Empty(SiteCatalog.ConfigurationOf(_store.View).Certificates);
    }

    [Fact]
    public async Task Proxies_get_a_new_configuration_only_when_it_differs()
    {
        var feed = new ProxyFeed(_store.View);
        using var watch = _store.Watch();
        var page = await CreateAsync(
            new Config
            {
                Id = "p",
                Annotations = new Annotations { Name = "page" },
                Data = [7],
            }
        );
        await _services.CreateAsync(Spec("db", "other=label"), default);
        Assert.False(HasChanged());

        await _services.CreateAsync(Spec("shop", "swarm.http=a.test;swarm.http.unavailable=page"), default);
        Assert.True(HasChanged());
        Assert.Equal([7], feed.Current.Sites.Single().UnavailablePage);

        var shop = _store.View.Services.FindByName("shop")!;
        await _store.CommitAsync(new StoreTransaction().Update(shop with { Spec = shop.Spec with { Replicas = 9 } }), default);
        Assert.False(HasChanged());

        await _store.CommitAsync(new StoreTransaction().Delete(_store.View.Configs.Find(page.Id)!), default);
        Assert.True(HasChanged());

        await _store.CommitAsync(new StoreTransaction().Update(_store.View.Services.Find(shop.Id)! with { PendingDelete = true }), default);
        Assert.True(HasChanged());
        Assert.Same(ProxyConfiguration.Empty, feed.Current);

        bool HasChanged()
        {
            var hasChanged = false;
            while (watch.TryRead() is { } commit)
            {
                hasChanged |= feed.IsAffectedBy(commit) && feed.Update(commit.View);
            }

            return hasChanged;
        }
    }

    [Theory]
    [InlineData("a.test", "a.test/login")]
    [InlineData("a.test", "http://A.test/account")]
    [InlineData("a.test", "b.test;swarm.http.redirect=a.test/old")]
    [InlineData("a.test/api", "a.test")]
    [InlineData("*.a.test", "shop.a.test")]
    [InlineData("shop.a.test/api", "*.a.test")]
    public async Task Another_stack_gets_a_path_only_with_consent(string owned, string wanted)
    {
        await _services.CreateAsync(Spec("shop", $"{Stack}=one;swarm.http={owned};swarm.http.share=friend, other"), default);
        await RefusedAsync(() => _services.CreateAsync(Spec("x", $"{Stack}=two;swarm.http={wanted}"), default), "swarm.http.share=two");
        await RefusedAsync(() => _services.CreateAsync(Spec("x", $"swarm.http={wanted}"), default), "swarm.http.share=*");
        foreach (var stack in (string[])["one", "other"])
        {
            await _services.CreateAsync(Spec("x", $"{Stack}={stack};swarm.http={wanted}"), default);
            Assert.Empty(SiteConsent.Warnings(_store.View));
            await _services.RemoveAsync("x", default);
        }
    }

    [Fact]
    public async Task Path_that_a_service_already_has_stays_with_a_warning()
    {
        await _services.CreateAsync(Spec("shop", $"{Stack}=one;swarm.http=a.test"), default);
        await CreateAsync(new Service { Id = "old", Spec = Spec("old", $"{Stack}=two;swarm.http=a.test/login") });
        await UpdateAsync("old", $"{Stack}=two;swarm.http=a.test/login,b.test");
        await UpdateAsync("shop", $"{Stack}=one;swarm.http=a.test,a.test/new");
        Assert.StartsWith(
            "service old has the address https://a.test/login without consent",
            Assert.Single(SiteConsent.Warnings(_store.View))
        );
        await RefusedAsync(() => UpdateAsync("old", $"{Stack}=two;swarm.http=a.test/login,a.test/pay"), "a.test/pay without consent");

        await UpdateAsync("shop", $"{Stack}=one;swarm.http=a.test;swarm.http.share=*");
        Assert.Empty(SiteConsent.Warnings(_store.View));
    }

    [Theory]
    [InlineData("shop.a.test", "shop.a.test")]
    [InlineData("shop.a.test", "*.a.test")]
    [InlineData("*.a.test", "shop.a.test")]
    public async Task Key_reaches_only_the_proxies_and_the_stacks_that_need_it(string host, string name)
    {
        await CreateAsync(Certificate("used", name));
        await CreateAsync(Certificate("unused", "b.test"));
        await _services.CreateAsync(Spec("shop", $"{Stack}=one;swarm.http={host},http://b.test;swarm.http.share=two"), default);
        Assert.Equal("used", Assert.Single(new ProxyFeed(_store.View).Current.Certificates).Id);

        await _services.CreateAsync(Mounting("mail", "one"), default);
        await RefusedAsync(() => _services.CreateAsync(Mounting("thief", "two"), default), "swarm.http.share-key=two");
        await UpdateAsync("shop", $"{Stack}=one;swarm.http={host};swarm.http.share-key=two");
        await _services.CreateAsync(Mounting("friend", "two"), default);

        static ServiceSpec Mounting(string service, string stack) =>
            Spec(service, $"{Stack}={stack}") with
            {
                Task = new TaskSpec
                {
                    Container = new ContainerSpec
                    {
                        Image = "busybox",
                        Secrets =
                        [
                            new FileReference
                            {
                                Id = "used",
                                Name = "used",
                                TargetPath = "key",
                            },
                        ],
                    },
                },
            };
    }

    private static Secret Certificate(string id, string host)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1));
        return new Secret
        {
            Id = id,
            Annotations = new Annotations { Name = id, Labels = new Annotations().Labels.Add(SiteCertificate.Label, "") },
            Data = Encoding.ASCII.GetBytes($"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}"),
        };
    }

    private Task UpdateAsync(string name, string labels) =>
        _services.UpdateAsync(name, _store.View.Services.FindByName(name)!.Meta.Version, Spec(name, labels), default);

    private async Task<IStoreObject> CreateAsync(IStoreObject record)
    {
        await _store.CommitAsync(new StoreTransaction().Create(record), default);
        return record;
    }

    private static async Task RefusedAsync(Func<Task> request, string reason)
    {
        var refusal = await Assert.ThrowsAsync<ControlException>(request);
        Assert.Equal(400, refusal.Status);
        Assert.Contains(reason, refusal.Message);
    }

    private static ServiceSpec Publishing(string name, int port) =>
        Spec(name, "traefik.enable=true") with
        {
            Endpoint = new EndpointSpec { Ports = [new PortConfig { PublishedPort = port, TargetPort = port }] },
        };

    private static ServiceSpec Spec(string name, string labels) =>
        new()
        {
            Annotations = new Annotations
            {
                Name = name,
                Labels = labels
                    .Split(';')
                    .Select(label => label.Split('=', 2))
                    .ToImmutableSortedDictionary(parts => parts[0], parts => parts[1], StringComparer.Ordinal),
            },
            Task = new TaskSpec { Container = new ContainerSpec { Image = "busybox" } },
        };
}
