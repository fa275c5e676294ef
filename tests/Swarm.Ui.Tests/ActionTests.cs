using System.Text.RegularExpressions;
using Swarm.Model;
using Swarm.Store;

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
        var (path, form) = ($"actions/rollback/{Web.Id}", $"state={Web.SpecVersion}");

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
        await _page.SendAsync(_page.Tokens, $"actions/restart/{Web.Id}", $"state={Web.SpecVersion}");
        var path = $"actions/returntorevision1/{Web.Id}";

        Assert.Matches(
            $"(?s)History.*3 \\(current\\).*session .*force.*env.*{path}",
            (await _page.SendAsync(_page.Tokens, "services/web")).Text
        );
        Assert.Equal(303, (await _page.SendAsync(_page.Tokens, path, $"state={Web.SpecVersion}")).Status);
        Assert.Equal(("KEY=first-value", 1), (Web.Spec.Task.Container.Env.Single(), Web.History.Current));
    }

    [Fact]
    public async Task Scale_warns_of_losing_the_rollback_and_keeps_it_if_the_number_stays()
    {
        var (path, before) = ($"actions/scale/{Web.Id}", Web);

        Assert.Contains("a rollback undoes only this action", (await _page.SendAsync(_page.Tokens, path)).Text);
        Assert.Equal(303, (await _page.SendAsync(_page.Tokens, path, $"state={Web.SpecVersion}&replicas=2")).Status);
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
        var answer = await _page.SendAsync(_page.Tokens, $"actions/scale/{Web.Id}", $"state={Web.SpecVersion}&replicas={typed}");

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
        Assert.Equal(403, (await _page.SendAsync(reader, $"{path}/{Web.Id}", $"state={Web.SpecVersion}&replicas=0")).Status);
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
        var actions = new Pages.ClusterActions(_page.Services, new(_page.Store));
        var drain = actions.Of(_page.Store.View, "a").Single(action => action.Label == "Drain");
        var node = _page.Store.View.Nodes.Find("a")!;
        var changed = node with
        {
            Status = new() { State = NodeState.Ready },
            Spec = node.Spec with { Annotations = new() { Name = "new" } },
        };
        await _page.Store.CommitAsync(new StoreTransaction().Update(changed), CancellationToken.None);

        await drain.Run(0, "page", CancellationToken.None);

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

    /// <summary>Returns what a browser sends for the hidden fields of a page.</summary>
    private static string FormOf(string page) =>
        string.Join(
            '&',
            Regex.Matches(page, @"type=""hidden"" name=""(\w+)"" value=""(\w*)""").Select(field => $"{field.Groups[1]}={field.Groups[2]}")
        );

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
