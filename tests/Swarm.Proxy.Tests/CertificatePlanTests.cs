using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Sites.Acme;
using Swarm.Manager.Operations.Checkups;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Proxy.Tests;

/// <summary>When certificates are requested and deleted.</summary>
public sealed class CertificatePlanTests
{
    private const string Host = "shop.example.com",
        Ours = ClusterProxy.LetsEncrypt;

    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly FakeTimeProvider _time = new(Start);
    private readonly MemoryStore _store;

    public CertificatePlanTests() => _store = new MemoryStore(_time);

    private CertificatePlan Plan => new(_store.View, _time.GetUtcNow());

    [Theory]
    [InlineData(Host, true)]
    [InlineData("http://shop.example.com", false)]
    [InlineData("*.example.com", false)]
    [InlineData("shop.test", false)]
    [InlineData("nas.home.arpa", false)]
    [InlineData("localhost", false)]
    public async Task Only_public_names_are_sent_to_the_public_CA(string address, bool isRequested)
    {
        await AddAsync(ServiceOf(address));
        Assert.Equal(isRequested, Plan.Next is not null);
    }

    [Theory]
    [InlineData(Ours, 60)]
    [InlineData("https://staging.test/", 0)]
    public async Task Certificate_is_renewed_after_two_thirds_of_its_time_or_when_the_CA_changes(string directory, int days)
    {
        await AddAsync(ServiceOf(Host), Certificates.SecretOf("first", Host, Start, directory));
        Assert.Equal((Host, Start.AddDays(days)), Plan.Next);
        Assert.Empty(Plan.Garbage);
    }

    [Fact]
    public async Task Leader_whose_clock_is_behind_the_CA_keeps_both_certificates_and_requests_no_third()
    {
        await AddAsync(ServiceOf(Host), Certificates.SecretOf("old", Host, Start.AddDays(-70), Ours));
        await AddAsync(Certificates.SecretOf("new", Host, Start.AddDays(1), Ours));
        Assert.Equal((Host, Start.AddDays(61)), Plan.Next);
        Assert.Empty(Plan.Garbage);
    }

    [Fact]
    public async Task Own_certificate_stands_in_for_ACME_until_its_last_third_and_is_never_deleted()
    {
        await AddAsync(ServiceOf(Host), Certificates.SecretOf("own", "*.example.com", Start));
        _time.Advance(TimeSpan.FromDays(59));
        Assert.Null(Plan.Next);
        _time.Advance(TimeSpan.FromDays(1));
        Assert.Equal((Host, Start.AddDays(60)), Plan.Next);
        _time.Advance(TimeSpan.FromDays(31));
        Assert.Empty(Plan.Garbage);
    }

    [Fact]
    public async Task Next_certificate_of_the_user_ends_the_order_that_would_replace_the_last_one()
    {
        var settings = new ClusterProxy { Orders = [new() { Host = Host }] };
        await AddAsync(new Cluster { Id = "c", Proxy = settings }, ServiceOf(Host), Certificates.SecretOf("own", Host, Start.AddDays(-70)));
        Assert.Empty(Plan.AbandonedOrders);
        await AddAsync(Certificates.SecretOf("next", Host, Start));
        Assert.Single(Plan.AbandonedOrders);
    }

    [Theory]
    [InlineData(Ours, "^$")]
    [InlineData("https://acme-staging.test/", "swarm proxy ls")]
    public async Task End_of_an_own_certificate_is_reported_unless_a_trusted_successor_is_ready(string directory, string remedy)
    {
        var settings = new ClusterProxy { AcmeDirectory = directory };
        await AddAsync(new Cluster { Id = "c", Proxy = settings }, ServiceOf(Host), Certificates.SecretOf("ready", Host, Start, directory));
        await AddAsync(Certificates.SecretOf("own", Host, Start.AddDays(-80)));
        Assert.Equal("own", Plan.PresentedFor(Host)!.Secret.Id);
        Assert.Matches(remedy, CertificateExpiry.Of(Plan, Start).SingleOrDefault()?.Remedy ?? "");
    }

    [Theory]
    [InlineData(-61, true)]
    [InlineData(-91, false)]
    public async Task Failed_order_is_only_a_warning_while_an_own_certificate_is_valid(int startDay, bool isWarning)
    {
        var settings = new ClusterProxy { Orders = [new() { Host = Host, Error = "refused" }] };
        await AddAsync(new Cluster { Id = "c", Proxy = settings }, Certificates.SecretOf("own", Host, Start.AddDays(startDay)));
        var board = new ConditionBoard(_time);
        ClusterConditions.Report(_store.View, board);
        _time.Advance(ConditionBoard.Delay);
        Assert.Equal(isWarning, Assert.Single(board.Current).IsWarning);
    }

    [Fact]
    public async Task Expiry_is_reported_when_it_happens()
    {
        var start = Start.AddDays(-90).AddMinutes(1);
        await AddAsync(new Cluster { Id = "c" }, ServiceOf("shop.test"), Certificates.SecretOf("own", "shop.test", start));
        var board = new ConditionBoard(_time);
        using var stop = new CancellationTokenSource();
        var running = new CertificateLoop(_store, _time, new Random(1), NullLogger.Instance) { Conditions = board }.RunAsync(stop.Token);

        _time.Advance(TimeSpan.FromMinutes(1));

        await ProxyRig.UntilAsync(() => board.Current.Any(condition => condition.Message.Contains("expired at")));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task Certificate_of_a_removed_site_stays_until_it_expires()
    {
        await AddAsync(Certificates.SecretOf("left", Host, Start, Ours));
        Assert.Empty(Plan.Garbage);
        _time.Advance(TimeSpan.FromDays(91));
        Assert.Equal("left", Assert.Single(Plan.Garbage).Id);
    }

    [Fact]
    public async Task Replaced_certificate_stays_while_a_service_uses_it_as_a_secret()
    {
        await AddAsync(ServiceOf(Host), Mail("old"), Certificates.SecretOf("old", Host, Start, Ours));
        _time.Advance(TimeSpan.FromDays(60));
        await AddAsync(Certificates.SecretOf("new", Host, _time.GetUtcNow(), Ours));
        Assert.Empty(Plan.Garbage);
        await _store.CommitAsync(new StoreTransaction().Delete(_store.View.Services.Find("mail")!), default);
        Assert.Equal("old", Assert.Single(Plan.Garbage).Id);
    }

    [Fact]
    public async Task Mounted_certificate_is_renewed_while_the_site_presents_an_own_one()
    {
        await AddAsync(new Cluster { Id = "c" }, ServiceOf(Host), Certificates.SecretOf("old", Host, Start.AddDays(-60), Ours));
        await AddAsync(Mail("old"), Certificates.SecretOf("own", "*.example.com", Start));
        Assert.Equal((Host, Start), Plan.Next);
        Assert.Equal(Start.AddDays(30), Plan.DeadlineOf(Host));
        await new ProxyControl(_store, _time).RenewAsync(Host, default);
        Assert.Empty(Plan.AbandonedOrders);

        await _store.CommitAsync(new StoreTransaction().Delete(_store.View.Services.Find("mail")!), default);
        Assert.Null(Plan.Next);
    }

    [Theory]
    [InlineData(-59, "own")]
    [InlineData(-60, "renewed")]
    [InlineData(1, "renewed")]
    public async Task Own_certificate_comes_before_a_later_one_from_ACME_until_its_last_third(int startDay, string presented)
    {
        await AddAsync(Certificates.SecretOf("own", "*.example.com", Start.AddDays(startDay)));
        await AddAsync(Certificates.SecretOf("renewed", Host, Start, Ours));
        Assert.Equal(presented, Plan.PresentedFor(Host)!.Secret.Id);
    }

    [Fact]
    public async Task Certificate_that_only_a_task_still_has_is_reported_until_that_ends()
    {
        var task = new SwarmTask
        {
            Id = "task",
            ServiceId = "mail",
            Spec = Mail("old").Spec.Task,
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Running },
        };
        await AddAsync(new Cluster { Id = "c" }, task, Certificates.SecretOf("old", Host, Start.AddDays(-80), Ours));
        await AddAsync(Mail("new"), Certificates.SecretOf("new", Host, Start, Ours));
        var board = new ConditionBoard(_time);
        using var stop = new CancellationTokenSource();
        var running = new CertificateLoop(_store, _time, new Random(1), NullLogger.Instance) { Conditions = board }.RunAsync(stop.Token);
        _time.Advance(ConditionBoard.Delay);
        Assert.Contains("the certificate old", Assert.Single(board.Current).Message);

        var ended = _store.View.Tasks.Find("task")! with { Status = new() { State = TaskState.Shutdown } };
        await _store.CommitAsync(new StoreTransaction().Update(ended), default);

        await ProxyRig.UntilAsync(() => !board.Current.Any());
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Theory]
    [InlineData(-60)]
    [InlineData(-70)]
    public async Task Sites_of_one_own_wildcard_change_to_ACME_in_weekly_groups(int startDay)
    {
        await AddAsync(SitesOf(90), Certificates.SecretOf("own", "*.example.com", Start.AddDays(startDay)));
        List<int> days = [];
        while (days.Count < 90)
        {
            var (host, at) = Plan.Next!.Value;
            _time.SetUtcNow(at);
            await AddAsync(Certificates.SecretOf($"issued{days.Count}", host, at, Ours));
            days.Add((at - Start).Days);
        }

        Assert.Equal([(0, 40), (7, 40), (14, 10)], days.CountBy(day => day).Select(count => (count.Key, count.Value)));
    }

    [Theory]
    [InlineData(9, 1, 0)]
    [InlineData(10, 6, 29)]
    [InlineData(10, 7, 0)]
    public async Task Sites_of_one_own_wildcard_wait_while_others_fail_often_but_not_past_its_last_day(int failing, int attempts, int days)
    {
        var orders = Enumerable.Range(1, failing).Select(one => new CertificateOrder { Host = $"{one}.example.com", Attempts = attempts });
        var settings = new ClusterProxy { Orders = [.. orders] };
        await AddAsync(new Cluster { Id = "c", Proxy = settings }, SitesOf(20));
        await AddAsync(Certificates.SecretOf("own", "*.example.com", Start.AddDays(-60)));
        await AddAsync(Certificates.SecretOf("single", "19.example.com", Start.AddDays(-60)));
        Assert.Equal(Start.AddDays(days), Plan.DueAt("20.example.com"));
        Assert.Equal(Start, Plan.DueAt("19.example.com"));

        await new ProxyControl(_store, _time).RenewAsync("20.example.com", default);
        Assert.Equal(Start, Plan.DueAt("20.example.com"));
    }

    [Fact]
    public async Task Failed_order_waits_and_is_dropped_with_its_site()
    {
        var later = Start.AddHours(1);
        CertificateOrder[] orders = [new() { Host = Host, NextAttempt = later }, new() { Host = "gone.example.com" }];
        await AddAsync(
            ServiceOf(Host),
            new Cluster
            {
                Id = "cluster",
                Proxy = new ClusterProxy { Orders = [.. orders] },
            }
        );
        Assert.Equal((Host, later), Plan.Next);
        Assert.Equal("gone.example.com", Assert.Single(Plan.AbandonedOrders).Host);
    }

    [Theory]
    [InlineData("https://acme-staging.test/", "real")]
    [InlineData("https://other.test/", "other")]
    public async Task Certificate_outlives_a_change_of_the_CA_and_serves_again_after_a_return(string directory, string presented)
    {
        var control = new ProxyControl(_store, _time);
        await AddAsync(new Cluster { Id = "c" }, ServiceOf(Host), Certificates.SecretOf("real", Host, Start, Ours));
        await control.UpdateAsync(new ClusterProxy { AcmeDirectory = directory }, floating: null, trusted: null, default);
        await AddAsync(Certificates.SecretOf("other", Host, Start, directory));
        Assert.Equal((presented, 0), (Plan.PresentedFor(Host)!.Secret.Id, Plan.Garbage.Count));
        await control.UpdateAsync(new ClusterProxy(), floating: null, trusted: null, default);
        Assert.Equal(("real", Start.AddDays(60)), (Plan.PresentedFor(Host)!.Secret.Id, Plan.DueAt(Host)));
        _time.Advance(TimeSpan.FromDays(90));
        await AddAsync(Certificates.SecretOf("new", Host, _time.GetUtcNow(), Ours));
        Assert.Equal(["other", "real"], Plan.Garbage.Select(secret => secret.Id).Order());
    }

    [Theory]
    [InlineData(-5, 1)]
    [InlineData(70, 70 * 24)]
    [InlineData(200, 81 * 24)]
    public async Task Advice_of_the_CA_is_followed_within_reason(int advisedDays, int dueHours)
    {
        var settings = new ClusterProxy { Renewals = [new() { SecretId = "one", At = Start.AddDays(advisedDays) }] };
        await AddAsync(new Cluster { Id = "c", Proxy = settings }, ServiceOf(Host), Certificates.SecretOf("one", Host, Start, Ours));
        Assert.Equal(Start.AddHours(dueHours), Plan.DueAt(Host));
    }

    [Theory]
    [InlineData(null, 60, "^$")]
    [InlineData(null, 70, "expires at 2030-04-01")]
    [InlineData("https://earlier.test/", 90, "expired")]
    [InlineData(Ours, 70, "^$")]
    public async Task Certificate_that_nothing_renews_is_reported(string? directory, int days, string message)
    {
        await AddAsync(ServiceOf(Host), Certificates.SecretOf("one", Host, Start, directory));
        _time.Advance(TimeSpan.FromDays(days));
        Assert.Matches(message, CertificateExpiry.Of(Plan, _time.GetUtcNow()).SingleOrDefault()?.Message ?? "");
    }

    [Fact]
    public void Years_of_failures_stay_within_the_limits_of_Lets_Encrypt()
    {
        var (expiry, days) = (TimeSpan.FromDays(30), 3650);
        List<TimeSpan> attempts = [TimeSpan.Zero];
        while (attempts[^1].TotalDays < days)
        {
            attempts.Add(attempts[^1] + RetryDelays.After(attempts.Count, expiry - attempts[^1], new AcmeException("refused")));
        }

        Assert.All(attempts.Zip(attempts.Skip(4)), pair => Assert.True((pair.Second - pair.First).TotalHours > 1));
        Assert.InRange(attempts.Count - days, 0, 20);
        Assert.Contains(attempts, at => at < expiry && (expiry - at).TotalHours <= 1);
    }

    /// <summary>The example of RFC 9773, section 4.1.</summary>
    [Fact]
    public void Certificate_is_named_by_the_key_of_its_issuer_and_its_serial_number()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(
            X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(
                Convert.FromHexString("69885B6B87464041E1B37B847BA0AE2CDE01C8D4")
            )
        );
        using var issued = request.Create(new("CN=b"), X509SignatureGenerator.CreateForECDsa(key), Start, Start, [0x87, 0x65, 0x43, 0x21]);
        var secret = new Secret
        {
            Data = System.Text.Encoding.ASCII.GetBytes($"{issued.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}"),
        };
        Assert.Equal("aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE", RenewalWindow.IdOf(new(secret, [], "", Start, Start)));
    }

    private static Service ServiceOf(string address) => new() { Id = "shop", Spec = ProxyRig.SpecOf("shop", address) };

    private static Service SitesOf(int count) =>
        ServiceOf(string.Join(',', Enumerable.Range(1, count).Select(one => $"{one}.example.com")));

    private static Service Mail(string secret) =>
        new()
        {
            Id = "mail",
            Spec = new() { Task = new() { Container = new() { Secrets = [new() { Id = secret }] } } },
        };

    private async Task AddAsync(params IStoreObject[] records) =>
        Assert.True(
            (await _store.CommitAsync(records.Aggregate(new StoreTransaction(), (all, one) => all.Create(one)), default)).IsCommitted
        );
}
