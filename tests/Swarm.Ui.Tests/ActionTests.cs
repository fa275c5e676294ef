using Swarm.Model;
using Swarm.Store;
using static Swarm.Ui.Tests.PageRig;

namespace Swarm.Ui.Tests;

public sealed class ActionTests : IAsyncLifetime
{
    private readonly PageRig _page = new();

    private Service Web => _page.Store.View.Services.Single();

    public async ValueTask InitializeAsync()
    {
        await _page.Services.CreateAsync(SpecWith("first-value"), CancellationToken.None);
        await _page.Services.UpdateAsync("web", Web.Meta.Version, SpecWith("second-value"), CancellationToken.None);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Rollback_shows_what_changes_and_happens_once_if_its_form_is_sent_twice()
    {
        var path = $"actions/rollback/{Web.Id}";
        var form = FormOf((await _page.SendAsync(_page.Tokens, path)).Text);

        Assert.Matches("Now.*KEY=second-value.*Afterwards.*KEY=first-value", (await _page.SendAsync(_page.Tokens, path)).Text);
        Assert.Equal("KEY=second-value", Web.Spec.Task.Container.Env.Single());
        Assert.Equal(303, (await _page.SendAsync(_page.Tokens, path, form)).Status);
        Assert.Equal(409, (await _page.SendAsync(_page.Tokens, path, form)).Status);
        Assert.Equal("KEY=first-value", Web.Spec.Task.Container.Env.Single());
    }

    [Theory]
    [InlineData("PASSWORD: hunter22")]
    [InlineData("PASSWORD hunter22==")]
    public void A_reader_sees_only_the_name_of_a_mistyped_variable(string variable)
    {
        var spec = new ServiceSpec { Task = new() { Container = new() { Env = [variable] } } };

        var text = Pages.ServiceSettings.Of(_page.Store.View, spec, isReadOnly: true).ToString();

        Assert.Contains("PASSWORD", text);
        Assert.DoesNotContain("hunter22", text);
    }

    [Fact]
    public async Task History_names_the_session_and_leads_back_to_any_revision()
    {
        await ConfirmAsync($"actions/restart/{Web.Id}");
        var path = $"actions/returntorevision1/{Web.Id}";

        Assert.Matches(
            $"(?s)History.*3 \\(current\\).*session .*force.*env.*{path}",
            (await _page.SendAsync(_page.Tokens, "services/web")).Text
        );
        Assert.Equal(303, (await ConfirmAsync(path)).Status);
        Assert.Equal(("KEY=first-value", 1), (Web.Spec.Task.Container.Env.Single(), Web.History.Current));
    }

    [Fact]
    public async Task Scale_warns_of_losing_the_rollback_and_keeps_it_if_the_number_stays()
    {
        var (path, before) = ($"actions/scale/{Web.Id}", Web);

        Assert.Contains("a rollback undoes only this action", (await _page.SendAsync(_page.Tokens, path)).Text);
        Assert.Equal(303, (await ConfirmAsync(path + "?replicas=2")).Status);
        Assert.Same(before, Web);
    }

    [Theory]
    [InlineData("5", 303, 5)]
    [InlineData("0", 303, 0)]
    [InlineData("", 409, 2)]
    [InlineData("-1", 409, 2)]
    [InlineData("1.5", 409, 2)]
    public async Task Scale_takes_only_whole_numbers(string typed, int status, ulong replicas)
    {
        var answer = await ConfirmAsync($"actions/scale/{Web.Id}?replicas={typed}");

        Assert.Equal((status, replicas), (answer.Status, Web.Spec.Replicas));
    }

    [Theory]
    [InlineData("actions/scale")]
    [InlineData("actions/restart")]
    [InlineData("actions/rollback")]
    [InlineData("actions/drain")]
    [InlineData("shell")]
    public async Task Reader_has_no_actions_and_no_shells(string path)
    {
        var (reader, before) = (_page.Tokens.ForReaders(), Web);

        Assert.Equal(403, (await _page.SendAsync(reader, $"{path}/{Web.Id}")).Status);
        Assert.Equal(403, (await _page.SendAsync(reader, $"{path}/{Web.Id}?replicas=0", $"state={Web.SpecVersion}")).Status);
        Assert.Same(before, Web);
    }

    [Fact]
    public async Task Reader_sees_no_values_of_variables_and_no_commands()
    {
        var full = await _page.SendAsync(_page.Tokens, "services/web");
        var limited = await _page.SendAsync(_page.Tokens.ForReaders(), "services/web");

        Assert.Matches("(?s)actions/scale.*--key second-value.*KEY=second-value", full.Text);
        Assert.Contains("<div>KEY</div>", limited.Text);
        Assert.DoesNotMatch("-value|actions/", limited.Text);
    }

    [Theory]
    [InlineData("scale/{0}?replicas=3", "web.3 would (probably )?start on .*Scale to 3")]
    [InlineData("restart/{0}", "web.1.* would .*(be replaced|move)")]
    [InlineData("rollback/{0}", "web.1.* would .*(be replaced|move)")]
    public async Task Preview_of_a_service_is_its_dry_run_and_changes_nothing(string path, string expected)
    {
        await AddAsync(NodeState.Ready, TaskOf("t1", 1), TaskOf("t2", 2));
        var before = _page.Store.View;

        var (_, shown) = await _page.SendAsync(_page.Tokens, "actions/" + path.Replace("{0}", Web.Id, StringComparison.Ordinal));

        Assert.Matches("(?s)" + expected, shown);
        Assert.Same(before, _page.Store.View);
    }

    [Fact]
    public async Task Restart_is_refused_if_its_tasks_would_now_wait()
    {
        await AddAsync(NodeState.Ready, TaskOf("t1", 1), TaskOf("t2", 2));
        var path = $"actions/restart/{Web.Id}";
        var (_, outdated) = await _page.SendAsync(_page.Tokens, path);
        var nodes = new Manager.Control.NodeControl(_page.Store);
        await nodes.SetAvailabilityAsync("a", NodeAvailability.Pause, CancellationToken.None);
        await nodes.SetAvailabilityAsync("b", NodeAvailability.Pause, CancellationToken.None);

        Assert.Matches("(?s)Nothing was done.*wait for a", (await _page.SendAsync(_page.Tokens, path, FormOf(outdated))).Text);
        Assert.Equal(0UL, Web.Spec.Task.ForceUpdate);
    }

    [Fact]
    public async Task Of_two_drains_that_count_on_each_other_only_one_passes()
    {
        await AddAsync(NodeState.Ready, TaskOf("t1", 1), TaskOf("t2", 2) with { NodeId = "b" });
        string[] paths = ["actions/drain/a", "actions/drain/b"];
        var shown = await Task.WhenAll(paths.Select(path => _page.SendAsync(_page.Tokens, path)));

        var answers = await Task.WhenAll(
            paths.Zip(shown, (path, page) => Task.Run(() => _page.SendAsync(_page.Tokens, path, FormOf(page.Text))))
        );

        Assert.Equal([303, 409], answers.Select(answer => answer.Status).Order());
    }

    [Fact]
    public async Task Return_to_a_rejected_revision_has_the_warning_of_the_command()
    {
        await _page.Services.RollbackAsync("web", Web.Meta.Version, CancellationToken.None);

        var (_, shown) = await _page.SendAsync(_page.Tokens, $"actions/returntorevision2/{Web.Id}");

        Assert.Contains("revision 2 was rejected by an earlier rollback", shown);
    }

    [Fact]
    public async Task Rollback_that_would_change_nothing_is_refused()
    {
        var same = Web with { PreviousSpec = Web.Spec, Update = null, UpdateStatus = null };
        await _page.Store.CommitAsync(new StoreTransaction().Update(same with { History = same.History with { Previous = 2 } }), default);
        var (path, before) = ($"actions/rollback/{Web.Id}", Web);

        var (_, shown) = await _page.SendAsync(_page.Tokens, path);

        Assert.Contains("This is not possible", shown);
        Assert.DoesNotContain("<button>Roll back", shown);
        Assert.Equal(409, (await _page.SendAsync(_page.Tokens, path, FormOf(shown))).Status);
        Assert.Same(before, Web);
    }

    [Fact]
    public async Task Action_on_a_removed_service_says_that_nothing_was_done()
    {
        var (path, form) = ($"actions/restart/{Web.Id}", $"state={Web.SpecVersion}");
        await _page.Services.RemoveAsync("web", CancellationToken.None);

        Assert.Contains("Nothing was done. This action is no longer possible", (await _page.SendAsync(_page.Tokens, path, form)).Text);
    }

    [Fact]
    public async Task Paused_node_can_be_drained_and_activated()
    {
        await AddAsync(NodeState.Ready);
        await new Manager.Control.NodeControl(_page.Store).SetAvailabilityAsync("a", NodeAvailability.Pause, CancellationToken.None);

        var (_, shown) = await _page.SendAsync(_page.Tokens, "nodes");

        Assert.Matches("actions/drain/a.*actions/activate/a", shown);
        Assert.DoesNotContain("actions/activate/b", shown);
    }

    [Fact]
    public async Task Drain_shows_where_the_tasks_go_and_is_confirmed_as_shown()
    {
        await AddAsync(NodeState.Ready, TaskOf("t1", 1), TaskOf("t2", 2));

        var (_, shown) = await _page.SendAsync(_page.Tokens, "actions/drain/a");

        Assert.Matches("web.2 would (probably )?move from a to b", shown);
        Assert.Equal(NodeAvailability.Active, _page.Store.View.Nodes.Find("a")!.Spec.Availability);
        Assert.Equal(303, (await _page.SendAsync(_page.Tokens, "actions/drain/a", FormOf(shown))).Status);
        Assert.Equal(NodeAvailability.Drain, _page.Store.View.Nodes.Find("a")!.Spec.Availability);
    }

    [Fact]
    public async Task Drain_is_confirmed_although_another_service_changes_elsewhere()
    {
        await AddAsync(NodeState.Ready, TaskOf("t1", 1), TaskOf("t2", 2));
        var (_, shown) = await _page.SendAsync(_page.Tokens, "actions/drain/a");
        await _page.Services.CreateAsync(SpecWith("key") with { Annotations = new() { Name = "other" } }, CancellationToken.None);

        Assert.Equal(303, (await _page.SendAsync(_page.Tokens, "actions/drain/a", FormOf(shown))).Status);
    }

    [Fact]
    public async Task Drain_with_too_many_steps_is_confirmed_although_another_service_takes_some_of_its_work()
    {
        await _page.Services.UpdateAsync("web", Web.Meta.Version, Web.Spec with { Replicas = 500 }, CancellationToken.None);
        await AddAsync(NodeState.Ready, [.. Enumerable.Range(1, 500).Select(slot => TaskOf($"t{slot}", (ulong)slot))]);
        var (_, shown) = await _page.SendAsync(_page.Tokens, "actions/drain/a");
        var other = SpecWith("key") with
        {
            Annotations = new() { Name = "other" },
            Replicas = 1_000,
        };
        await _page.Services.CreateAsync(other, CancellationToken.None);

        Assert.Contains("too many steps", shown, StringComparison.Ordinal);
        Assert.Equal(303, (await _page.SendAsync(_page.Tokens, "actions/drain/a", FormOf(shown))).Status);
    }

    [Fact]
    public async Task Drain_with_an_outdated_preview_only_shows_the_new_one()
    {
        await AddAsync(NodeState.Ready, TaskOf("t1", 1), TaskOf("t2", 2));
        var (_, outdated) = await _page.SendAsync(_page.Tokens, "actions/drain/a");
        await new Manager.Control.NodeControl(_page.Store).SetAvailabilityAsync("b", NodeAvailability.Pause, CancellationToken.None);

        var (status, shown) = await _page.SendAsync(_page.Tokens, "actions/drain/a", FormOf(outdated));

        Assert.Equal((409, NodeAvailability.Active), (status, _page.Store.View.Nodes.Find("a")!.Spec.Availability));
        Assert.Matches("(?s)Nothing was done.*wait for a", shown);
        Assert.Equal(303, (await _page.SendAsync(_page.Tokens, "actions/drain/a", FormOf(shown))).Status);
    }

    [Fact]
    public async Task Drain_succeeds_if_the_node_changes_otherwise_while_the_form_arrives()
    {
        await AddAsync(NodeState.Suspect);
        var actions = new Pages.ClusterActions(_page.Store.View, paths: null!);
        var drain = actions.Of("a", replicas: null).Single(action => action.Label == "Drain");
        var node = _page.Store.View.Nodes.Find("a")!;
        var changed = node with
        {
            Status = new() { State = NodeState.Ready },
            Spec = node.Spec with { Annotations = new() { Name = "new" } },
        };
        await _page.Store.CommitAsync(new StoreTransaction().Update(changed), CancellationToken.None);

        await drain.Run(new(_page.Services, new(_page.Store)), CancellationToken.None);

        var spec = _page.Store.View.Nodes.Find("a")!.Spec;
        Assert.Equal(("new", NodeAvailability.Drain), (spec.Annotations.Name, spec.Availability));
    }

    [Theory]
    [InlineData(NodeState.Ready, true)]
    [InlineData(NodeState.Down, false)]
    public async Task Task_runs_and_has_a_shell_only_if_its_node_responds(NodeState state, bool runs)
    {
        await AddAsync(state, TaskOf("t1", 1));

        var (_, text) = await _page.SendAsync(_page.Tokens, "services/web");
        Assert.Equal(
            (runs, !runs),
            (text.Contains("shell/t1", StringComparison.Ordinal), text.Contains(">unknown<", StringComparison.Ordinal))
        );
    }

    [Fact]
    public async Task Update_shows_the_old_task_and_the_setting_that_changed()
    {
        var old = Web.Spec.Task with { Container = Web.Spec.Task.Container with { Env = [] } };
        await AddAsync(NodeState.Ready, TaskOf("t1", 1) with { Spec = old, SpecVersion = -1 }, TaskOf("t2", 1));

        Assert.Matches(@"(?s)web.1 \(old\).*because the variables changed", (await _page.SendAsync(_page.Tokens, "services/web")).Text);
    }

    private async Task<(int Status, string Text)> ConfirmAsync(string path) =>
        await _page.SendAsync(_page.Tokens, path, FormOf((await _page.SendAsync(_page.Tokens, path)).Text));

    private SwarmTask TaskOf(string id, ulong slot) =>
        new()
        {
            Id = id,
            ServiceId = Web.Id,
            ServiceName = "web",
            Slot = slot,
            NodeId = "a",
            Spec = Web.Spec.Task,
            SpecVersion = Web.SpecVersion,
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Running },
        };

    /// <summary>Adds two nodes in a state, and tasks on the first.</summary>
    private async Task AddAsync(NodeState state, params SwarmTask[] tasks)
    {
        var node = new Node
        {
            Id = "a",
            Status = new() { State = state },
        };
        var nodes = new StoreTransaction().Create(node).Create(node with { Id = "b" });
        await _page.Store.CommitAsync(tasks.Aggregate(nodes, (all, task) => all.Create(task)), CancellationToken.None);
    }

    private static ServiceSpec SpecWith(string key) =>
        new()
        {
            Annotations = new() { Name = "web" },
            Replicas = 2,
            Task = new()
            {
                Container = new()
                {
                    Image = "busybox",
                    Env = [$"KEY={key}"],
                    Args = ["--key", key],
                    Healthcheck = new() { Test = ["CMD", key] },
                },
            },
        };
}
