using Swarm.Manager.Forecasts;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Manager.Tests.Forecasts.ForecastCluster;

namespace Swarm.Manager.Tests.Forecasts;

public sealed class ForecasterTests
{
    private static readonly Mount Data = new()
    {
        Type = MountType.Volume,
        Source = "data",
        Target = "/data",
    };

    private readonly ForecastCluster _cluster = new("a", "b");

    [Fact]
    public async Task Drain_names_the_anonymous_volume_that_stays_behind()
    {
        await _cluster.StartAsync(Spec("wiki", 2), anonymous: "/db");

        Assert.Equal(
            [
                "wiki.1 would move from a to b",
                "Data of wiki would stay behind on a, and no new task would get it: an anonymous volume at /db",
            ],
            await LinesAsync(Drain("a"))
        );
    }

    [Fact]
    public async Task Drain_names_the_shared_volume_that_stays_behind()
    {
        var shared = Data with { VolumeLabels = Data.VolumeLabels.Add(VolumeLabel.Name, VolumeLabel.Shared) };
        await _cluster.StartAsync(Spec("cache", 2, shared));

        Assert.Equal(
            ["cache.1 would move from a to b", "Data of cache would stay behind on a, and no new task would get it: volume data"],
            await LinesAsync(Drain("a"))
        );
    }

    [Fact]
    public async Task Drain_promises_no_move_that_no_node_can_take()
    {
        await _cluster.StartAsync(Reserving(Spec("web", 2)));

        Assert.Equal(
            [
                "web.1 would stop on a and wait for a node: "
                    + "no suitable node (1 node not available for new tasks; insufficient resources on 1 node)",
            ],
            await LinesAsync(Drain("a"))
        );
    }

    [Fact]
    public async Task Drain_promises_no_move_of_data_that_no_node_can_take()
    {
        await _cluster.StartAsync(Reserving(Spec("db", 1, Data)));
        await _cluster.StartAsync(Reserving(Spec("web", 1)));

        var forecast = await _cluster.TryAsync(Drain("a"));

        Assert.Empty(forecast.Data);
        Assert.DoesNotContain(forecast.Slots, slot => slot.ToNodeId.Length > 0);
        Assert.Equal(new Outage("db", Lasts: true), Assert.Single(forecast.Outages));
    }

    /// <summary>A real move needs both nodes, and these have no agents. Agents also act only on what the store's watchers see.</summary>
    [Fact]
    public async Task Dry_run_of_a_move_needs_no_node_and_leaves_the_store_alone()
    {
        await _cluster.StartAsync(Spec("db", 1, Data));
        var before = _cluster.Loops.View;
        using var watch = _cluster.Loops.Store.Watch();

        var running = _cluster.TryAsync(Drain("a"));

        Assert.True(running.IsCompleted, "the dry run waits for something");
        Assert.Equal(new DataChange("db", "volume data", DataFate.Moves, "a", "b"), Assert.Single((await running).Data));
        Assert.Same(before, _cluster.Loops.View);
        Assert.Null(watch.TryRead());
    }

    [Fact]
    public async Task Dry_run_that_uses_up_its_work_lists_the_first_steps_and_says_so()
    {
        await _cluster.StartAsync(Spec("web", 40));

        var whole = await _cluster.TryAsync(_cluster.Update("web"));
        var part = await _cluster.TryAsync(_cluster.Update("web"), maxWork: 20_000);

        Assert.Equal(40, whole.Slots.Count(slot => slot.IsCertain));
        Assert.Empty(whole.Caveats);
        Assert.InRange(part.Slots.Count, 1, 39);
        Assert.Equal(whole.Slots.Take(part.Slots.Count).Select(slot => slot with { IsCertain = false }), part.Slots);
        Assert.Equal(Caveats.Unfinished, Assert.Single(part.Caveats));
    }

    [Fact]
    public async Task Dry_run_has_work_enough_for_ten_thousand_new_tasks()
    {
        var forecast = await _cluster.TryAsync(_cluster.Create(Spec("web", 10_000)));

        Assert.Equal(10_000, forecast.Slots.Count(slot => slot.Action == SlotAction.Start));
        Assert.Empty(forecast.Caveats);
    }

    [Fact]
    public async Task Size_of_the_cluster_does_not_use_up_the_work_of_a_small_change()
    {
        await _cluster.StartAsync(Spec("large", 1_000));
        var nowhere = Spec("web", 1) with { Task = Spec("web", 1).Task with { Placement = new() { Constraints = ["node.id==none"] } } };

        var forecast = await _cluster.TryAsync(_cluster.Create(nowhere), maxWork: 1_000);

        Assert.Equal(SlotAction.Wait, Assert.Single(forecast.Slots).Action);
        Assert.Empty(forecast.Caveats);
    }

    [Fact]
    public async Task Cluster_that_is_changing_already_gets_a_caveat_and_its_changes_are_listed()
    {
        await _cluster.Create(Spec("early", 1))(_cluster.Loops.Store);

        var forecast = await _cluster.TryAsync(_cluster.Create(Spec("web", 1)));

        Assert.Equal(["early", "web"], forecast.Slots.Select(slot => slot.Service));
        Assert.StartsWith("The cluster is changing already (early).", Assert.Single(forecast.Caveats));
    }

    [Fact]
    public async Task Wait_that_goes_on_with_a_new_task_is_no_news()
    {
        await _cluster.StartAsync(Reserving(Spec("web", 3)));

        Assert.Equal(["web.1 would be replaced on a", "web.2 would be replaced on b"], await LinesAsync(_cluster.Update("web")));
    }

    [Fact]
    public async Task Wait_that_is_scaled_away_is_news()
    {
        await _cluster.StartAsync(Reserving(Spec("web", 3)));

        var lines = await LinesAsync(_cluster.Update("web", spec => spec with { Replicas = 2 }));

        Assert.Equal(["web.3 would no longer wait for a node"], lines);
    }

    [Fact]
    public async Task Drain_of_services_that_cannot_get_in_each_others_way_is_certain()
    {
        await _cluster.StartAsync(Spec("api", 4));
        await _cluster.StartAsync(Spec("web", 4));

        Assert.Equal(["api.1 and api.3 would move from a to b", "web.1 and web.3 would move from a to b"], await LinesAsync(Drain("a")));
    }

    [Fact]
    public async Task Outage_is_uncertain_if_one_task_may_be_back_before_the_other_stops()
    {
        _cluster.Loops.Node("b", node => node with { Spec = node.Spec with { Availability = NodeAvailability.Pause } });
        await _cluster.StartAsync(Spec("web", 2) with { Update = new() { Parallelism = 0 } });
        _cluster.Loops.Node("c");

        Assert.Equal(
            ["web.1 and web.2 would move from a to c", "Service web would probably have no running task for a while"],
            await LinesAsync(Drain("a"))
        );
    }

    [Fact]
    public async Task Outage_is_named_if_only_a_fast_new_replica_would_prevent_it()
    {
        await _cluster.StartAsync(Spec("web", 1) with { Update = new() { Parallelism = 2 } });

        var forecast = await _cluster.TryAsync(
            _cluster.Update("web", spec => spec with { Replicas = 2, Task = spec.Task with { ForceUpdate = 1 } })
        );

        Assert.Equal(new Outage("web", Lasts: false) { IsCertain = false }, Assert.Single(forecast.Outages));
    }

    [Fact]
    public async Task Waiting_service_that_may_win_a_race_for_room_gets_a_caveat()
    {
        var update = new UpdateConfig { Order = UpdateOrder.StartFirst, Parallelism = 1 };
        await _cluster.StartAsync(Reserving(Spec("web", 2), mebibytes: 400) with { Update = update });
        await _cluster.StartAsync(Reserving(Spec("large", 1), mebibytes: 700));

        var forecast = await _cluster.TryAsync(_cluster.Update("web"));

        Assert.Equal("Depending on timing, further tasks of large may start or move.", Assert.Single(forecast.Caveats));
    }

    /// <summary>By default, each node has room for one such task.</summary>
    private static ServiceSpec Reserving(ServiceSpec spec, long mebibytes = 600) =>
        spec with
        {
            Task = spec.Task with { Reservations = new() { MemoryBytes = mebibytes << 20 } },
        };

    private async Task<List<string>> LinesAsync(Func<IObjectStore, Task> request) => _cluster.LinesOf(await _cluster.TryAsync(request));
}
