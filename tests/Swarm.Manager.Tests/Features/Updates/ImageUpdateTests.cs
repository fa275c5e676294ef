using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Updates;
using Swarm.Manager.Labels;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Tests.Operations.Logs;
using Swarm.Model;
using Swarm.Rpc.Work;

namespace Swarm.Manager.Tests.Features.Updates;

public sealed class ImageUpdateTests : IOutsideRegistries
{
    private const string Name = LabelledCluster.Name;
    private const int Interval = 300;

    private readonly LabelledCluster _cluster = new();
    private readonly Dictionary<string, FindImageResponse> _onManagers = [];
    private readonly ImageFollower _follower;
    private readonly ImageUpdateLoop _loop;
    private int? _version = 1;
    private int _lookups;
    private int _logins;

    public ImageUpdateTests()
    {
        var nodes = new ScriptedNodeWork { Images = (_, name, _) => Task.FromResult(_onManagers.GetValueOrDefault(name, new())) };
        var (store, time) = (_cluster.Loops.Store, _cluster.Loops.Time);
        _follower = new ImageFollower(store, new ClusterImages(store, nodes, time), this, time);
        _loop = new ImageUpdateLoop(store, _follower, time, NullLogger<ImageUpdateLoop>.Instance);
        _cluster.Loops.Node("node0", node => node with { Role = NodeRole.Manager });
    }

    private IEnumerable<ImageUpdateState> States => _cluster.Service.ImageUpdates?.History.Select(one => one.State) ?? [];

    private string Wanted => _cluster.Service.Spec.Task.Container.Image;

    Task<string> IOutsideRegistries.DigestOfAsync(string tag, string auth, CancellationToken cancellation)
    {
        _lookups++;
        return Task.FromResult(_version is { } version ? Digest(version) : throw new TagLookupException("unreachable"));
    }

    Task<string> IOutsideRegistries.CredentialsAsync(string image, CancellationToken cancellation) => Task.FromResult($"token{++_logins}");

    [Fact]
    public async Task Service_follows_its_tag_at_the_interval_and_a_check_without_news_writes_nothing()
    {
        await CreateAsync();
        _cluster.Advance(5);
        var version = _cluster.Service.Meta.Version;
        await PassAsync(0);
        _version = 2;
        await PassAsync(Interval - 1);
        Assert.Equal((Image(1), version), (Wanted, _cluster.Service.Meta.Version));
        await PassAsync(1, 6, 6);
        Assert.Equal([Image(2), Image(2)], _cluster.Running.Select(task => task.Spec.Container.Image));
        Assert.Equal([ImageUpdateState.Completed], States);
    }

    [Theory]
    [InlineData(FailureAction.Pause)]
    [InlineData(FailureAction.Continue)]
    public async Task Failed_update_is_rolled_back_and_not_repeated_until_the_tag_moves(FailureAction action)
    {
        await CreateAsync();
        await _cluster.UpdateAsync(spec => spec with { Update = new UpdateConfig { FailureAction = action } });
        _version = 2;
        await PassAsync(0);
        await _cluster.UpdateAsync(spec => spec with { Replicas = 3 });
        _cluster.End(TaskState.Failed, task => task.Slot == 1);
        await PassAsync(6, 6, Interval, Interval);
        Assert.Equal([Image(1), Image(1), Image(1)], _cluster.Running.Select(task => task.Spec.Container.Image));
        Assert.Equal([ImageUpdateState.RolledBack], States);
        Assert.Equal(1, _cluster.Service.History.Current);
        Assert.Matches("^rollback completed: update rolled back .*: exit 1$", _cluster.Service.UpdateStatus!.Message);
        Assert.Equal(TagOutcome.Blocked, _follower.StateOf(_cluster.Service).Outcome);

        _version = 3;
        await PassAsync(Interval);
        Assert.Equal(Image(3), Wanted);
    }

    [Fact]
    public async Task Update_whose_task_does_not_start_is_rolled_back()
    {
        await CreateAsync("swarm.update.timeout=1m");
        await _cluster.UpdateAsync(spec =>
            spec with
            {
                Update = new() { Order = UpdateOrder.StartFirst },
                Task = spec.Task with { Placement = new() { MaxReplicasPerNode = 1 } },
                Replicas = 0,
            }
        );
        _cluster.Advance(6);
        await _cluster.UpdateAsync(spec => spec with { Replicas = 2 });
        _cluster.Advance(6);
        _version = 2;
        await PassAsync(0, 64);
        Assert.Equal(Image(2), Wanted);
        await PassAsync(1);
        Assert.Equal(Image(1), Wanted);
        Assert.Contains(
            "within 60s: waiting for a node: no suitable node",
            _cluster.Service.ImageUpdates!.History[0].Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Rollback_of_an_image_keeps_what_a_user_has_changed_meanwhile()
    {
        await CreateAsync();
        _version = 2;
        await PassAsync(6);
        await _cluster.UpdateAsync(spec => spec with { Task = spec.Task with { PidsLimit = 9 } });
        _cluster.End(TaskState.Failed, task => task.Spec.PidsLimit == 9);
        await PassAsync(6, 6, 6);
        Assert.Equal(
            [(Image(1), 9, 4), (Image(1), 9, 4)],
            _cluster.Running.Select(task => (task.Spec.Container.Image, task.Spec.PidsLimit, task.Revision))
        );
        Assert.NotNull(_cluster.Service.PreviousSpec);
    }

    [Fact]
    public async Task Manual_rollback_is_not_undone_unless_a_user_forces_it()
    {
        await CreateAsync();
        _version = 2;
        await PassAsync(0, 6);
        await _cluster.Control.RollbackAsync(Name, _cluster.Service.Meta.Version, default);
        await PassAsync(0, 6, Interval);
        Assert.Equal(Image(1), Wanted);
        Assert.Equal(TagOutcome.Updating, (await _follower.CheckAsync(Name, isForced: true, default)).Outcome);
        Assert.Equal(Image(2), Wanted);
    }

    [Fact]
    public async Task Update_of_a_user_that_tolerates_failures_names_them()
    {
        await CreateAsync();
        var (config, once) = (new UpdateConfig { MaxFailureRatio = 0.5 }, new RestartPolicy { Condition = RestartCondition.None });
        await _cluster.UpdateAsync(spec => spec with { Update = config, Task = spec.Task with { Restart = once } });
        _cluster.End(TaskState.Failed, task => task.Slot == 1);
        await PassAsync(6, 6);
        Assert.Equal("update completed, but 1 of 2 new tasks failed", _cluster.Service.UpdateStatus!.Message);
    }

    [Fact]
    public async Task Webhook_needs_its_token_and_the_update_waits_for_the_window()
    {
        await CreateAsync("swarm.update.interval=off", "swarm.update.window=Fri 14:00-15:00", "swarm.update.timezone=Europe/Berlin");
        _version = 2;
        await PassAsync(Interval);
        await RefusedAsync(Name, "");
        var (old, token) = (await _follower.CreateHookAsync(Name, default), await _follower.CreateHookAsync(Name, default));
        await RefusedAsync(Name, old);
        await RefusedAsync("other", token);
        Assert.Equal(0, _lookups);

        Assert.Equal(TagOutcome.Waiting, (await _follower.CallHookAsync(Name, token, default)).Outcome);
        await PassAsync(3599 - Interval);
        Assert.Equal(Image(1), Wanted);
        await PassAsync(1);
        Assert.Equal(Image(2), Wanted);
        await _follower.RemoveHookAsync(Name, default);
        await RefusedAsync(Name, token);

        async Task RefusedAsync(string service, string sent) =>
            Assert.Equal(403, (await Assert.ThrowsAsync<ControlException>(() => _follower.CallHookAsync(service, sent, default))).Status);
    }

    [Theory]
    [InlineData("Fri-Mon 22:00-02:00", "2026-03-31T01:59Z", true)]
    [InlineData("Fri-Mon 22:00-02:00", "2026-03-27T01:00Z", false)]
    [InlineData("Fri-Mon 22:00-02:00", "2026-03-31T22:00Z", false)]
    [InlineData("sat,sun 00:00-24:00", "2026-03-29T23:59Z", true)]
    [InlineData("2:00-05:00", "2026-03-25T05:00Z", false)]
    public void Window_belongs_to_the_day_on_which_it_opens(string window, string time, bool isOpen) =>
        Assert.Equal(isOpen, UpdateWindow.TryParse(window)!.Contains(DateTimeOffset.Parse(time, null).ToUniversalTime()));

    [Fact]
    public async Task Failed_check_is_shown_until_one_succeeds()
    {
        await CreateAsync("swarm.update.interval=1d");
        _version = null;
        await PassAsync(0);
        Assert.Equal(new TagCheck(TagOutcome.Failed, "", "unreachable"), _follower.StateOf(_cluster.Service));
        _version = 1;
        await PassAsync(ImageUpdateLoop.RetryInterval.TotalSeconds);
        Assert.Equal(TagOutcome.Current, _follower.StateOf(_cluster.Service).Outcome);
    }

    [Fact]
    public async Task Failed_check_of_a_user_is_repeated_only_after_the_pause()
    {
        await CreateAsync("swarm.update.interval=off");
        _version = null;
        await _follower.CheckAsync(_cluster.Service.Id, isForced: false, default);
        _version = 1;
        await PassAsync(1);
        Assert.Equal(TagOutcome.Failed, _follower.StateOf(_cluster.Service).Outcome);
        await PassAsync(ImageUpdateLoop.RetryInterval.TotalSeconds);
        Assert.Equal(TagOutcome.Current, _follower.StateOf(_cluster.Service).Outcome);
    }

    [Fact]
    public async Task Credentials_are_renewed_without_replacing_tasks()
    {
        var asked = LabelledCluster.Spec(ServiceMode.Replicated, "app", "swarm.update.credentials=manager");
        await _cluster.CreateAsync((await _follower.PrepareAsync(asked, null, default)).Spec);
        var task = Assert.Single(_cluster.Running);
        await PassAsync(0, 1, ImageUpdateLoop.RenewalInterval.TotalSeconds);
        Assert.Equal(("token1", "token3"), (task.Spec.Container.RegistryAuth, _cluster.Service.Spec.Task.Container.RegistryAuth));
        Assert.Equal((task.Id, 0), (Assert.Single(_cluster.Running).Id, _lookups));
    }

    [Fact]
    public async Task Tag_of_a_manager_is_never_replaced_by_an_older_image_or_one_of_Docker_Hub()
    {
        await CreateAsync();
        _version = 9;
        foreach (var built in new[] { 3, 2 })
        {
            _onManagers["app:latest"] = _onManagers[Image(built)] = new FindImageResponse
            {
                Reference = Image(built),
                Created = DateTimeOffset.UnixEpoch.AddDays(built),
            };
            await PassAsync(Interval, 6);
        }

        _onManagers.Clear();
        await PassAsync(Interval);
        Assert.Equal((Image(3), 0), (Wanted, _lookups));
        Assert.Equal(TagOutcome.Failed, _follower.StateOf(_cluster.Service).Outcome);
    }

    [Fact]
    public async Task Job_uses_a_new_image_from_its_next_run_on()
    {
        var asked = LabelledCluster.Spec(ServiceMode.ReplicatedJob, "app", "swarm.update=digest", "swarm.cron=@hourly");
        await _cluster.CreateAsync((await _follower.PrepareAsync(asked, null, default)).Spec);
        Assert.Equal(Image(1), Wanted);
        _version = 2;
        await PassAsync(0);
        Assert.Empty(_cluster.Running);
        await PassAsync(3600);
        Assert.Equal(Image(2), Assert.Single(_cluster.Running).Spec.Container.Image);
    }

    private static string Digest(int version) => $"sha256:{version:d64}";

    private static string Image(int version) => $"app:latest@{Digest(version)}";

    private Task CreateAsync(params string[] labels) =>
        _cluster.CreateAsync(
            LabelledCluster.Spec(ServiceMode.Replicated, Image(1), ["swarm.update=digest", .. labels]) with
            {
                Replicas = 2,
            }
        );

    private async Task PassAsync(params double[] steps)
    {
        foreach (var seconds in steps)
        {
            _cluster.Advance(seconds);
            await _loop.CheckDueAsync(default);
            _cluster.Advance(0);
        }
    }
}
