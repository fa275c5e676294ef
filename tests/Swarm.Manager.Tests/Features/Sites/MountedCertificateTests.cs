using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Swarm.Manager.Control;
using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Manager.Tests.Features.Sites;

/// <summary>A service mounts the certificate of a site, which is then renewed.</summary>
public sealed class MountedCertificateTests
{
    private const string Host = "mail.example.com";

    private readonly LabelledCluster _cluster = new();

    public MountedCertificateTests()
    {
        _cluster.Loops.Write(change => change.Create(new Cluster { Id = "c" }));
        Issue("old", startDay: -75);
    }

    private DateTimeOffset Now => _cluster.Loops.Time.GetUtcNow();

    private CertificatePlan Plan => new(_cluster.Loops.View, Now);

    private IEnumerable<string> Running =>
        _cluster.Running.Select(task =>
            $"{task.Spec.Container.Image} {string.Join(' ', task.Spec.Container.Secrets.Select(one => one.Id))}".Trim()
        );

    [Fact]
    public async Task Service_is_restarted_once_and_the_old_secret_outlives_its_tasks()
    {
        await CreateAsync(Mounting("old", "mail:1", ServiceMode.Replicated, "swarm.update.canary=1") with { Replicas = 2 });
        Issue("new");
        _cluster.Loops.Settle();
        Assert.Empty(Plan.Garbage);

        Pass();

        Assert.Equal(["mail:1 new", "mail:1 new"], Running);
        Assert.Equal("tls", _cluster.Service.Spec.Task.Container.Secrets.Single().TargetPath);
        Assert.Equal(["", "certificate renewal"], _cluster.Service.History.Revisions.Select(revision => revision.Author));
        Assert.Equal("old", Assert.Single(Plan.Garbage).Id);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1)]
    public async Task Rollback_undoes_the_last_release_and_keeps_the_new_certificate(int? revision)
    {
        await CreateAsync(Mounting("old", "mail:1"));
        await UpdateAsync(Mounting("old", "mail:2"));
        Issue("new");
        Pass();
        _cluster.Loops.Write(change => change.Delete(Assert.Single(Plan.Garbage)));

        await _cluster.Control.RollbackAsync(LabelledCluster.Name, _cluster.Service.Meta.Version, revision, default);
        Pass();

        Assert.Equal(["mail:1 new"], Running);
    }

    [Fact]
    public async Task Secret_stays_for_a_revision_that_alone_mounts_it()
    {
        await CreateAsync(Mounting("old", "mail:1"));
        await UpdateAsync(LabelledCluster.Spec(ServiceMode.Replicated, "mail:2"));
        await UpdateAsync(LabelledCluster.Spec(ServiceMode.Replicated, "mail:3"));
        Issue("new");
        Pass();
        Assert.Empty(Plan.Garbage);

        await _cluster.Control.RollbackAsync(LabelledCluster.Name, _cluster.Service.Meta.Version, revision: 1, default);
        Pass();

        Assert.Equal(["mail:1 new"], Running);
    }

    [Theory]
    [InlineData("old")]
    [InlineData("new")]
    public async Task Deployment_of_the_same_file_changes_nothing(string named)
    {
        const string stack = $"{StackName.Label}=mail";
        await CreateAsync(Mounting("old", "mail:1", ServiceMode.Replicated, stack));
        Issue("new");
        Pass();
        var task = _cluster.Running.Single().Id;

        var release = new StackRelease("mail", [Mounting(named, "mail:1", ServiceMode.Replicated, stack)]);
        Assert.Null(await _cluster.Control.Deployments.DeployAsync(release, default));

        Pass();
        Assert.Equal(task, _cluster.Running.Single().Id);
        Assert.Equal(["mail:1 new"], Running);
    }

    [Fact]
    public async Task Canary_is_not_promoted_by_a_renewal()
    {
        await CreateAsync(WithCanary("mail:1"));
        await UpdateAsync(WithCanary("mail:2"));
        Issue("new");
        Pass();
        Assert.Equal(["mail:1 old", "mail:2 old"], Running.Order());
        Assert.Contains("that service app mounts expires at", Assert.Single(CertificateExpiry.Of(Plan, Now)).Message);

        await _cluster.Control.PromoteAsync(LabelledCluster.Name, _cluster.Service.Meta.Version, default);
        Pass();

        Assert.Equal(["mail:2 new", "mail:2 new"], Running);
        Assert.Empty(CertificateExpiry.Of(Plan, Now));

        static ServiceSpec WithCanary(string image) =>
            Mounting("old", image, ServiceMode.Replicated, "swarm.update.canary=1") with
            {
                Replicas = 2,
            };
    }

    [Theory]
    [InlineData(FailureAction.Pause)]
    [InlineData(FailureAction.Rollback)]
    public async Task Restart_that_fails_is_not_repeated_and_spares_a_replica(FailureAction action)
    {
        await CreateAsync(
            Mounting("old", "mail:1") with
            {
                Replicas = 3,
                Update = new() { Parallelism = 1, FailureAction = action },
            }
        );
        Issue("new");

        for (var step = 0; step < 200; step++)
        {
            _cluster.Advance(1);
            _cluster.End(TaskState.Failed, task => task.Spec.Container.Secrets[0].Id == "new");
        }

        Assert.Contains("mail:1 old", Running);
        Assert.Equal(2, _cluster.Service.History.Revisions.Length);
        Assert.Contains("old that service app mounts expires at", Assert.Single(CertificateExpiry.Of(Plan, Now)).Message);
        Assert.Empty(Plan.Garbage);
    }

    [Fact]
    public async Task Job_is_not_disturbed_and_its_next_run_gets_the_new_certificate()
    {
        await CreateAsync(Mounting("old", "export", ServiceMode.ReplicatedJob));
        Issue("new");
        Pass();
        Assert.Equal(["export old"], Running);
        Assert.Empty(Plan.Garbage);
        _cluster.End(TaskState.Complete);
        Pass();
        Assert.Empty(Running);

        await _cluster.UpdateAsync(spec => spec with { Task = spec.Task with { ForceUpdate = 1 } });

        Assert.Equal(["export new"], Running);
    }

    [Fact]
    public async Task Service_gets_a_new_key_only_with_consent()
    {
        await CreateAsync(Mounting("old", "mail:1", ServiceMode.Replicated, $"{StackName.Label}=mail"));
        var spec = LabelledCluster.Spec(ServiceMode.Replicated, "web", $"swarm.http={Host}") with { Replicas = 0 };
        spec = spec with { Annotations = spec.Annotations with { Name = "web" } };
        await CreateAsync(spec);
        Issue("new");
        Pass();
        Assert.Equal(["mail:1 old"], Running);

        spec = spec with { Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.Add(SiteLabels.ShareKey, "mail") } };
        await _cluster.Control.UpdateAsync("web", _cluster.Loops.View.Services.FindByName("web")!.Meta.Version, spec, default);
        Pass();

        Assert.Equal(["mail:1 new"], Running);
    }

    [Fact]
    public async Task Certificate_of_a_staging_CA_does_not_replace_a_trusted_one()
    {
        await CreateAsync(Mounting("old", "mail:1"));
        Issue("staged", directory: "https://acme-staging.test/");
        Pass();
        Assert.Equal(["mail:1 old"], Running);
    }

    [Fact]
    public async Task Own_certificate_is_not_exchanged_and_its_end_is_reported()
    {
        Issue("own", startDay: -91, directory: null);
        await CreateAsync(Mounting("own", "mail:1"));
        Pass();
        Assert.Equal(["mail:1 own"], Running);
        Assert.Contains("own that service app mounts expired at", Assert.Single(CertificateExpiry.Of(Plan, Now)).Message);
    }

    private static ServiceSpec Mounting(string secret, string image, ServiceMode mode = ServiceMode.Replicated, params string[] labels)
    {
        var spec = LabelledCluster.Spec(mode, image, labels);
        var file = new FileReference
        {
            Id = secret,
            Name = secret,
            TargetPath = "tls",
        };
        return spec with { Task = spec.Task with { Container = spec.Task.Container with { Secrets = [file] } } };
    }

    private async Task CreateAsync(ServiceSpec spec)
    {
        await _cluster.CreateAsync(spec);
        Pass();
    }

    private async Task UpdateAsync(ServiceSpec spec)
    {
        await _cluster.UpdateAsync(_ => spec);
        Pass();
    }

    /// <summary>Leaves enough time for two updates in a row.</summary>
    private void Pass()
    {
        for (var step = 0; step < 20; step++)
        {
            _cluster.Advance(10);
        }
    }

    private void Issue(string name, int startDay = 0, string? directory = ClusterProxy.LetsEncrypt)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(Host);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(Now.AddDays(startDay), Now.AddDays(startDay + 90));
        var labels = new Annotations().Labels.Add(SiteCertificate.Label, Host);
        var secret = new Secret
        {
            Id = name,
            Annotations = new()
            {
                Name = name,
                Labels = directory is null ? labels : labels.Add(SiteCertificate.DirectoryLabel, directory),
            },
            Data = Encoding.ASCII.GetBytes($"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}"),
        };
        _cluster.Loops.Write(change => change.Create(secret));
    }
}
