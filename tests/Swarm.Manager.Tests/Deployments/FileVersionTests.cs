using System.Text;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Files;
using Swarm.Manager.History;
using Swarm.Model;

namespace Swarm.Manager.Tests.Deployments;

/// <summary>How the managers number and remove the versions of a stack's secrets.</summary>
public sealed class FileVersionTests
{
    private readonly LoopDriver _loops = new(new FakeTimeProvider(), new FileLoop());
    private readonly IdSource _ids = new(new Random(7));

    public FileVersionTests() => _loops.Write(transaction => transaction.Create(new Cluster { Id = "c" }));

    private string[] Names => [.. _loops.View.Secrets.Select(secret => secret.Annotations.Name).Order(StringComparer.Ordinal)];

    private FileControl Files => new(_loops.Store, _ids);

    private Service Web => _loops.View.Services.FindByName("shop_web")!;

    [Fact]
    public async Task Version_goes_when_neither_the_service_nor_its_rollback_needs_it()
    {
        await DeployAsync(Key("one"));
        await DeployAsync(Key("two"));
        Assert.Equal(["shop_key", "shop_key.2"], Names);
        await DeployAsync(Key("three"));
        Assert.Equal(["shop_key.2", "shop_key.3"], Names);
        Assert.Equal("shop_key.2", (await DeployAsync(Key("two"))).Name);
    }

    [Fact]
    public async Task Running_task_keeps_its_version()
    {
        await DeployAsync(Key("one"));
        var task = new SwarmTask
        {
            Id = "t",
            ServiceId = Web.Id,
            Spec = Web.Spec.Task,
            Status = new() { State = TaskState.Running },
        };
        _loops.Write(transaction => transaction.Create(task));
        await DeployAsync(Key("two"));
        await DeployAsync(Key("three"));
        Assert.Contains("shop_key", Names);

        _loops.Report(_loops.View.Tasks.Find("t")!, TaskState.Shutdown);
        _loops.Settle();
        Assert.DoesNotContain("shop_key", Names);
    }

    [Fact]
    public async Task Entry_that_has_left_the_files_goes_only_by_pruning_and_a_users_secret_never()
    {
        var own = new PayloadSpec(Named("shop_own"), [1], null, null);
        await new PayloadControl(_loops.Store, _ids, PayloadKind.Secret).CreateAsync(own, default);
        await Files.DeployAsync(ReleaseOfWeb(), [Key("one"), Key("x", "old")], false, CompleteAsync, default);
        await DeployAsync(Key("one"));
        Assert.Equal(["shop_key", "shop_old", "shop_own"], Names);
        var view = _loops.View;
        Assert.Equal(["shop_old"], FileRules.UnusedAfter(view, view, PayloadKind.Secret, "shop", ["shop_key"], prunes: true, []));

        await DeployAsync(Key("one"), prunes: true);
        Assert.Equal(["shop_key", "shop_own"], Names);
    }

    [Theory]
    [InlineData("new")]
    [InlineData("one")]
    public async Task Deployment_gets_its_content_although_others_complete_before_it_is_recorded(string content)
    {
        await DeployAsync(Key("one"));
        await DeployAsync(Key("two"));
        var recording = new ServiceControl(_loops.Store, _ids, _loops.Time).Deployments;
        var attempts = 0;

        var (deployment, versions) = await Files.DeployAsync(ReleaseOfWeb(), [Key(content)], false, OvertakenAsync, default);

        Assert.Equal(2, attempts);
        Assert.NotNull(deployment);
        Assert.Equal(content, Encoding.UTF8.GetString(_loops.View.Secrets.Find(Assert.Single(versions).Id)!.Data));

        async Task<Deployment?> OvertakenAsync(StackRelease release)
        {
            if (++attempts == 1)
            {
                await DeployAsync(Key("other"));
            }

            return await recording.DeployAsync(release, default);
        }
    }

    [Fact]
    public async Task Version_that_is_gone_is_asked_for()
    {
        var gone = new AskedFile(PayloadKind.Secret, "planned", "no-such-id", null);
        Assert.Equal(410, (await Assert.ThrowsAsync<ControlException>(() => DeployAsync(gone))).Status);
    }

    [Fact]
    public async Task Rollback_of_the_stack_keeps_its_version_after_a_change_of_settings()
    {
        await DeployAsync(Key("one"));
        var first = RevisionArchive.WithSpec(new Revision { Number = 1 }, Web.Spec);
        await DeployAsync(Key("two"));
        var step = new DeploymentStep
        {
            ServiceId = Web.Id,
            HasBegun = true,
            From = 1,
            To = 2,
        };
        var history = Web.History with { Current = 2, Previous = 2, Revisions = [first, new Revision { Number = 2 }] };
        _loops.Write(transaction => transaction.Update(_loops.View.Deployments.Find(Deployment.IdOf("shop", 2))! with { Steps = [step] }));
        _loops.Write(transaction => transaction.Update(Web with { PreviousSpec = Web.Spec, History = history }));
        _loops.Settle();

        Assert.Equal(["shop_key", "shop_key.2"], Names);
        Assert.Empty(FileRules.UnusedAfter(_loops.View, _loops.View, PayloadKind.Secret, "shop", ["shop_key.2"], prunes: false, []));

        await DeployAsync(Key("three"));
        Assert.Equal(["shop_key.2", "shop_key.3"], Names);
    }

    [Fact]
    public async Task Refused_deployment_leaves_no_version()
    {
        await DeployAsync(Key("one"));
        await Assert.ThrowsAsync<ControlException>(() => Files.DeployAsync(ReleaseOfWeb(), [Key("two")], false, RefuseAsync, default));
        _loops.Settle();
        Assert.Equal(["shop_key"], Names);

        static Task<Deployment?> RefuseAsync(StackRelease release) => throw ControlException.FailedPrecondition("rejected");
    }

    [Fact]
    public async Task Refused_deployment_leaves_its_version_to_another_that_has_chosen_it()
    {
        await DeployAsync(Key("one"));
        await Assert.ThrowsAsync<ControlException>(() => Files.DeployAsync(ReleaseOfWeb(), [Key("two")], false, RefuseAsync, default));
        Assert.False(FileRules.IsRetired(_loops.View.Secrets.FindByName("shop_key.2")!));

        async Task<Deployment?> RefuseAsync(StackRelease release)
        {
            await DeployAsync(Key("two"));
            throw ControlException.FailedPrecondition("rejected");
        }
    }

    private static Annotations Named(string name) => new() { Name = name, Labels = new Annotations().Labels.Add(StackName.Label, "shop") };

    private static AskedFile Key(string content, string key = "key")
    {
        var named = Named($"shop_{key}");
        named = named with { Labels = named.Labels.Add(ProjectLabels.Key, key) };
        return new(PayloadKind.Secret, $"planned-{key}", null, new PayloadSpec(named, Encoding.UTF8.GetBytes(content), null, null));
    }

    private static StackRelease ReleaseOfWeb()
    {
        var key = new FileReference
        {
            Id = "planned-key",
            Name = "planned-key",
            TargetPath = "key",
        };
        var container = new ContainerSpec { Image = "busybox", Secrets = [key] };
        var web = new ServiceSpec
        {
            Annotations = Named("shop_web"),
            Task = new() { Container = container },
        };
        return new("shop", [web]);
    }

    private async Task<ChosenFile> DeployAsync(AskedFile file, bool prunes = false)
    {
        var (_, versions) = await Files.DeployAsync(ReleaseOfWeb(), [file], prunes, CompleteAsync, default);
        _loops.Settle();
        return versions[0];
    }

    /// <summary>Stands for a deployment that completes at once.</summary>
    private async Task<Deployment?> CompleteAsync(StackRelease release)
    {
        var (services, spec) = (new ServiceControl(_loops.Store, _ids, _loops.Time), release.Services[0]);
        if (_loops.View.Services.FindByName("shop_web") is { } web)
        {
            _loops.Write(transaction => transaction.Update(web with { Spec = spec, PreviousSpec = web.Spec }));
        }
        else
        {
            await services.CreateAsync(spec, default);
        }

        var number = _loops.View.Deployments.Count + 1;
        var deployment = new Deployment
        {
            Id = Deployment.IdOf("shop", number),
            Stack = "shop",
            Number = number,
            Outcome = DeploymentOutcome.Completed,
        };
        _loops.Write(transaction => transaction.Create(deployment));
        return deployment;
    }
}
