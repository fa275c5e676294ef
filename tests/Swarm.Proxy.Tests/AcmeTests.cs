using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Proxy.Tests.ProxyRig;

namespace Swarm.Proxy.Tests;

/// <summary>The leader's loop and a node's proxy get certificates from pebble.</summary>
public sealed class AcmeTests : IAsyncLifetime
{
    private const int ClosedPort = 18001;
    private const string Key = "c2VjcmV0IG9mIHRoZSBjdXN0b21lciB3aXRoIGVub3VnaCBiaXRzPz8_";

    private readonly ProxyRig _rig = new(TimeProvider.System);
    private readonly MemoryStore _store = new(new FakeTimeProvider(Now.AddDays(-1)));
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    private SiteStatus Status => SiteStatus.Of(_store.View, TimeProvider.System.GetUtcNow()).Single();

    public async ValueTask InitializeAsync()
    {
        var service = new Service { Id = "shop", Spec = SpecOf("shop", "shop.test") };
        await _store.CommitAsync(new StoreTransaction().Create(new Cluster { Id = "cluster" }).Create(service), default);
        await _rig.StartTaskAsync("shop.1");
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        await _rig.DisposeAsync();
    }

    [Theory]
    [InlineData(HttpPort, ClosedPort)]
    [InlineData(ClosedPort, HttpsPort)]
    public async Task Site_gets_a_certificate_if_the_CA_reaches_either_port(int httpPort, int tlsPort)
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, httpPort, tlsPort);
        await StartAsync(pebble.Directory, pebble.Roots);
        await UntilAsync(() => Status.Expires is not null, () => Status.Problem);

        await UntilPresentedAsync(pebble);
        Assert.StartsWith("tls-shop.test-", Assert.Single(_store.View.Secrets).Annotations.Name);
        Assert.Empty(_store.View.Cluster!.Proxy!.Orders);
        Assert.DoesNotContain("PRIVATE", _store.View.Cluster.Proxy.AcmeRoots);
    }

    [Theory]
    [InlineData(HttpPort, ClosedPort)]
    [InlineData(ClosedPort, HttpsPort)]
    public async Task Private_site_gets_a_certificate_too(int httpPort, int tlsPort)
    {
        var closed = _store.View.Services.Find("shop")! with { Spec = SpecOf("shop", "shop.test", "allow=10.0.0.1", "users=staff") };
        await _store.CommitAsync(new StoreTransaction().Update(closed), default);
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, httpPort, tlsPort);
        await StartAsync(pebble.Directory, pebble.Roots);
        await UntilAsync(() => Status.Expires is not null, () => Status.Problem);
        Assert.Equal(System.Net.HttpStatusCode.Forbidden, (await _rig.Client.GetAsync("https://shop.test/")).StatusCode);
    }

    [Fact]
    public async Task Old_certificate_is_replaced_and_so_is_a_new_one_on_request()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, HttpPort, HttpsPort);
        var old = Certificates.SecretOf("old", "shop.test", TimeProvider.System.GetUtcNow().AddDays(-61), pebble.Directory);
        await _store.CommitAsync(new StoreTransaction().Create(old), default);
        await StartAsync(pebble.Directory, pebble.Roots);
        await UntilAsync(() => _store.View.Secrets.ToList() is [{ Id: not "old" }], () => Status.Problem);
        await UntilPresentedAsync(pebble);

        var second = _store.View.Secrets.Single().Id;
        await new ProxyControl(_store, TimeProvider.System).RenewAsync("shop.test", default);
        await UntilAsync(() => _store.View.Secrets.ToList() is [var third] && third.Id != second, () => Status.Problem);
    }

    [Fact]
    public async Task Service_that_mounts_the_certificate_gets_the_renewed_one()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, HttpPort, HttpsPort);
        await StartAsync(pebble.Directory, pebble.Roots);
        await UntilPresentedAsync(pebble);
        var first = _store.View.Secrets.Single();
        var container = new ContainerSpec { Secrets = [new() { Id = first.Id, Name = first.Annotations.Name }] };
        var mail = new Service
        {
            Id = "mail",
            Spec = new()
            {
                Annotations = new() { Name = "mail" },
                Task = new() { Container = container },
            },
        };
        await _store.CommitAsync(new StoreTransaction().Create(mail), default);
        var supervisor = new LoopSupervisor(new(TimeProvider.System), TimeProvider.System, NullLogger.Instance);
        var runner = new ControlLoopRunner(_store, supervisor, TimeProvider.System, NullLogger<ControlLoopRunner>.Instance);
        _running = Task.WhenAll(_running, runner.RunAsync(new CertificateFollower(), _stop.Token));

        await new ProxyControl(_store, TimeProvider.System).RenewAsync("shop.test", default);

        await UntilReplacedAsync(first.Id);
        var (second, mounted) = (_store.View.Secrets.Single(), _store.View.Services.Find("mail")!.Spec.Task.Container.Secrets.Single());
        Assert.Equal((second.Id, second.Annotations.Name), (mounted.Id, mounted.Name));
    }

    [Fact]
    public async Task Own_certificate_is_replaced_when_its_last_third_begins()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, HttpPort, HttpsPort);
        var own = Certificates.SecretOf("own", "shop.test", Now.AddDays(-60).AddSeconds(3));
        await _store.CommitAsync(new StoreTransaction().Create(own), default);
        await StartAsync(pebble.Directory, pebble.Roots);

        await UntilAsync(() => Status.Issuer != "own", () => $"{Status}");

        await UntilPresentedAsync(pebble);
        Assert.NotNull(_store.View.Secrets.Find("own"));
    }

    [Fact]
    public async Task Attempts_come_closer_as_an_own_certificate_ends()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, ClosedPort, ClosedPort);
        var own = Certificates.SecretOf("own", "shop.test", Now.AddDays(-90).AddHours(4));
        await _store.CommitAsync(new StoreTransaction().Create(own), default);
        await StartAfterFailuresAsync(pebble, nextAttempt: Now);

        await UntilAsync(() => Status.Problem.Length > 0);

        Assert.InRange(Status.NextRequest!.Value, Now.AddHours(1), Now.AddHours(2));
    }

    [Fact]
    public async Task Visitor_brings_the_order_of_a_name_that_has_moved_forward()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, HttpPort, HttpsPort);
        await StartAfterFailuresAsync(pebble, nextAttempt: Now.AddDays(1));

        await _rig.Client.GetStringAsync("https://shop.test/");
        var cluster = EarlyOrders.After(_store.View, _rig.Proxy.TakeUncertifiedHosts(), Now);
        await _store.CommitAsync(new StoreTransaction().Update(cluster!), default);

        await UntilPresentedAsync(pebble);
    }

    [Fact]
    public async Task Failed_validation_is_reported_with_the_reason_of_the_CA()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, ClosedPort, ClosedPort);
        await StartAsync(pebble.Directory, pebble.Roots);
        await UntilAsync(() => Status.Problem.StartsWith("tls-alpn-01", StringComparison.Ordinal), () => Status.Problem);
        Assert.Matches($@"Failed to connect to .*{ClosedPort}.*\(", Status.Problem);
        Assert.True(_store.View.Cluster!.Proxy!.Orders is [{ Attempts: 2, KeyAuthorization: "" }]);
        Assert.InRange(_store.View.Cluster.Proxy.Orders[0].EarliestAttempt, Now, Now.AddMinutes(1));
        Assert.Empty(_rig.Proxy.TakeUncertifiedHosts());
    }

    [Fact]
    public async Task CA_with_an_unknown_root_is_not_used()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, HttpPort, HttpsPort);
        await StartAsync(pebble.Directory, roots: "");
        await UntilAsync(() => Status.Problem.Length > 0);
        Assert.Matches("^cannot reach .*UntrustedRoot", Status.Problem);
    }

    [Fact]
    public async Task CA_that_requires_an_account_binding_issues_once_it_is_right()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, HttpPort, HttpsPort, Key);
        await StartAsync(pebble.Directory, pebble.Roots);
        await UntilAsync(() => Status.Problem.Contains("--acme-eab-id"), () => Status.Problem);
        await BindAsync(Key.Replace('c', 'd'));
        await UntilAsync(() => Status.Problem.Contains("(unauthorized)"), () => Status.Problem);
        await BindAsync(Key);
        await UntilAsync(() => Status.Expires is not null, () => Status.Problem);

        Task BindAsync(string text) =>
            new ProxyControl(_store, TimeProvider.System).UpdateAsync(
                _store.View.Cluster!.Proxy! with
                {
                    AcmeBinding = new AcmeBinding { KeyId = "ann", Key = text },
                },
                floating: null,
                trusted: null,
                default
            );
    }

    [Fact]
    public async Task Certificate_whose_download_failed_is_fetched_by_the_next_leader_without_a_new_order()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, HttpPort, HttpsPort);
        await using var ca = new CaFilter(pebble) { Refuse = line => line.StartsWith("/certZ", StringComparison.Ordinal) ? 503 : null };
        await ca.StartAsync();
        await StartAsync(ca.Directory, pebble.Roots);
        await UntilAsync(() => Status.Problem.Contains("503"), () => Status.Problem);
        await StopAsync();
        ca.Refuse = _ => null;
        await new ProxyControl(_store, TimeProvider.System).RenewAsync("shop.test", default);
        await StartAsync(ca.Directory, pebble.Roots);
        await UntilPresentedAsync(pebble);
        Assert.Single(ca.Requests, line => line.Contains("\"csr\""));
    }

    [Fact]
    public async Task Account_with_a_used_binding_survives_a_new_address_and_a_visit_to_another_CA()
    {
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, HttpPort, HttpsPort, Key);
        await using var ca = new CaFilter(pebble);
        await ca.StartAsync();
        await StartAsync(ca.Directory, pebble.Roots);
        var (control, settings) = (new ProxyControl(_store, TimeProvider.System), _store.View.Cluster!.Proxy!);
        await control.UpdateAsync(
            settings with
            {
                AcmeBinding = new AcmeBinding { KeyId = "ann", Key = Key },
            },
            floating: null,
            trusted: null,
            default
        );
        await UntilAsync(() => Status.Expires is not null, () => Status.Problem);
        ca.Refuse = line => line.Contains("externalAccountBinding") ? 403 : null;
        foreach (var between in (string[])[ca.Directory, ""])
        {
            var old = _store.View.Secrets.Single().Id;
            await control.UpdateAsync(settings with { AcmeDirectory = between }, floating: null, trusted: null, default);
            await control.UpdateAsync(settings with { AcmeEmail = "ops@shop.test" }, floating: null, trusted: null, default);
            await control.RenewAsync("shop.test", default);
            await UntilReplacedAsync(old);
        }

        Assert.Contains(ca.Requests, line => line.EndsWith("""{"contact":["mailto:ops@shop.test"]}""", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Certificate_is_renewed_when_the_CA_advises_it(bool isAlreadyReplaced)
    {
        var later = (Start: Now.AddDays(10), End: Now.AddDays(12));
        using var pebble = await Pebble.StartAsync(_rig.Host.Address, HttpPort, HttpsPort);
        await using var ca = new CaFilter(pebble) { Window = later };
        await ca.StartAsync();
        await StartAsync(ca.Directory, pebble.Roots);
        await UntilAsync(() => Status.NextRequest >= later.Start && Status.NextRequest <= later.End, () => $"{Status}");
        await StopAsync();

        var (old, id) = (_store.View.Secrets.Single().Id, ca.Requests.Last()["/advice/".Length..].Trim());
        ca.Refuse = line =>
        {
            ca.Window = line.Contains(id) ? (Now.AddHours(-2), Now.AddHours(-1)) : later;
            return isAlreadyReplaced && line.Contains("replaces") ? 409 : null;
        };
        await StartAsync(ca.Directory, pebble.Roots);
        await UntilReplacedAsync(old);
        Assert.Equal(!isAlreadyReplaced, ca.Requests.Any(line => line.Contains($"\"replaces\":\"{id}\"")));
    }

    private Task UntilReplacedAsync(string secretId) =>
        UntilAsync(() => _store.View.Secrets.ToList() is [var only] && only.Id != secretId, () => Status.Problem);

    private async Task StopAsync()
    {
        await _stop.CancelAsync();
        var failure = await Record.ExceptionAsync(() => _running);
        Assert.True(failure is null or OperationCanceledException, $"{failure}");
        _stop = new();
    }

    private async Task StartAfterFailuresAsync(Pebble pebble, DateTimeOffset nextAttempt)
    {
        var settings = new ClusterProxy
        {
            AcmeDirectory = pebble.Directory,
            AcmeEmail = "ann@shop.test",
            AcmeRoots = X509Certificate2.CreateFromPem(pebble.Roots).ExportCertificatePem(),
            Orders =
            [
                new()
                {
                    Host = "shop.test",
                    Attempts = 20,
                    NextAttempt = nextAttempt,
                    EarliestAttempt = Now,
                },
            ],
        };
        await _store.CommitAsync(new StoreTransaction().Update(_store.View.Cluster! with { Proxy = settings }), default);
        await StartAsync(pebble.Directory, pebble.Roots);
    }

    private async Task StartAsync(string directory, string roots)
    {
        var settings = new ClusterProxy
        {
            HttpPort = HttpPort,
            HttpsPort = HttpsPort,
            AcmeDirectory = directory,
            AcmeEmail = "ann@shop.test",
            AcmeRoots = roots,
        };
        await new ProxyControl(_store, TimeProvider.System).UpdateAsync(settings, floating: null, trusted: null, default);
        await _rig.ApplyAsync(SiteCatalog.ConfigurationOf(_store.View));
        var loop = new CertificateLoop(_store, TimeProvider.System, new Random((int)_store.View.Index), NullLogger.Instance);
        _running = Task.WhenAll(FeedAsync(), loop.RunAsync(_stop.Token));
    }

    /// <summary>Does the work of the dispatcher and the agent.</summary>
    private async Task FeedAsync()
    {
        using var watch = _store.Watch();
        while (true)
        {
            await watch.WaitForAsync(_ => true, _stop.Token);
            await _rig.ApplyAsync(SiteCatalog.ConfigurationOf(_store.View));
        }
    }

    private async Task UntilPresentedAsync(Pebble pebble)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        do
        {
            using var client = new HttpClient(_rig.Handler());
            Assert.Equal("shop.1", await client.GetStringAsync("https://shop.test/", deadline.Token));
        } while (!await pebble.HasIssuedAsync(_rig.Presented));
    }
}
