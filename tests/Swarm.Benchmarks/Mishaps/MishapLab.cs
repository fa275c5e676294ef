using System.Diagnostics;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks.Mishaps;

/// <summary>The mishaps, for a lab with m1, w1 and w2. Each has its own services, and leaves all nodes ready and active.</summary>
internal sealed class MishapLab(LabApi lab, Action<MishapOutcome> report)
{
    private const string OnWorkers = "--constraint node.role==worker";
    private static readonly CancellationToken None = CancellationToken.None;

    /// <summary>How long a service is watched after a mishap, because a cluster may stop tasks only when it is whole again.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(12);

    /// <summary>How long an update is watched if it does not end.</summary>
    private static readonly TimeSpan UpdateTime = TimeSpan.FromSeconds(45);

    /// <param name="groups">As for `swarm lab partition`.</param>
    public async Task CutOffAsync(string who, string groups, int seconds)
    {
        // The manager can replace the tasks of only one of them.
        var starting = WatchedService.StartAsync(lab, 3, "--replicas 3");
        await using var onWorkers = await WatchedService.StartAsync(lab, 6, $"--replicas 6 {OnWorkers}");
        await using var anywhere = await starting;
        await PartitionAsync(groups, seconds);
        await RecoverAsync(onWorkers, anywhere);
        await ReportAsync($"{who} cut off for {seconds} s, 6 replicas on workers", onWorkers);
        await ReportAsync($"{who} cut off for {seconds} s, 3 replicas anywhere", anywhere);
    }

    public async Task CutOffVolumeAsync(int seconds)
    {
        await using var service = await WatchedService.StartAsync(lab, 1, $"--mount src=state,dst=/state {OnWorkers}");
        await PartitionAsync(service.Nodes.Single(), seconds);
        await RecoverAsync(service);
        await ReportAsync($"the worker with a volume cut off for {seconds} s", service);
    }

    public async Task KillDaemonAsync(int seconds)
    {
        await using var service = await WatchedService.StartAsync(lab, 1, OnWorkers);
        var node = service.Nodes.Single();
        await lab.KillAsync([node], daemonOnly: true, None);
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        await lab.RestartAsync([node], None);
        await RecoverAsync(service);
        await ReportAsync($"a worker's daemon away for {seconds} s", service);
    }

    public async Task DrainInTurnAsync(string kind, int replicas, string flags)
    {
        await using var service = await WatchedService.StartAsync(lab, replicas, flags);

        // The nodes with tasks go first, so that the result does not depend on where the tasks began.
        foreach (var node in service.Nodes.Union(lab.Running()).ToList())
        {
            using var client = lab.Connect(node);
            await SetAvailabilityAsync(node, "drain");
            await Bench.UntilAsync(Stopwatch.StartNew(), $"{node} is empty", async cancellation =>
                (await client.ContainersAsync(all: false, cancellation)).Count == 0
            );
            await SetAvailabilityAsync(node, "active");
        }

        await RecoverAsync(service);
        await ReportAsync($"all nodes drained in turn, {kind}", service);
    }

    public async Task UpdateBadlyAsync()
    {
        const string rollsBack = "--update-failure-action rollback";
        var outcomes = await Task.WhenAll(
            TryAsync("an update with a missing image", 1, "", "--image 127.0.0.1:1/busybox:typo"),
            TryAsync("an update that fits no node", 1, rollsBack, "--constraint-add node.labels.disk==sdd"),
            TryAsync(
                "a bad version, failure ratio 0.5, no restarts",
                4,
                $"{rollsBack} --restart-condition none --update-max-failure-ratio 0.5",
                "--entrypoint /missing"
            )
        );
        Array.ForEach(outcomes, report);

        async Task<MishapOutcome> TryAsync(string mishap, int replicas, string flags, string change)
        {
            await using var service = await WatchedService.StartAsync(lab, replicas, $"--replicas {replicas} {OnWorkers} {flags}");
            await UpdateAsync(service, change);
            return await OutcomeAsync(mishap, service);
        }
    }

    public async Task UpdateWithPausedNodeAsync()
    {
        await using var service = await WatchedService.StartAsync(lab, 2, $"--mode global {OnWorkers}");
        await SetAvailabilityAsync("w2", "pause");
        await UpdateAsync(service, "--env-add V=2");
        await ReportAsync("a global update with a paused node", service);
        await SetAvailabilityAsync("w2", "active");
    }

    public async Task UpdateWithDownNodeAsync()
    {
        await using var service = await WatchedService.StartAsync(lab, 2, $"--mode global {OnWorkers}");
        await lab.PartitionAsync(["w2"], None);
        await UntilAwayAsync(1);
        await UpdateAsync(service, "--env-add V=2");
        await ReportAsync("a global update with a node that is down", service);
        await lab.HealAsync(None);
        await UntilAwayAsync(0);
    }

    private async Task PartitionAsync(string groups, int seconds)
    {
        await lab.PartitionAsync([groups], None);
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        await lab.HealAsync(None);
    }

    private async Task RecoverAsync(params WatchedService[] services)
    {
        await UntilAwayAsync(0);
        await Task.Delay(Aftermath);
        await UntilAwayAsync(0);
        await Task.WhenAll(services.Select(service => service.UntilHealthyAsync()));
    }

    private async Task UpdateAsync(WatchedService service, string flags)
    {
        await service.UpdateAsync(flags);
        var watch = Stopwatch.StartNew();
        await Bench.UntilAsync(watch, "the update ends", async cancellation =>
            watch.Elapsed > UpdateTime || await UpdateStateAsync(service, cancellation) is not (null or "updating" or "rollback_started")
        );
        await Task.Delay(Aftermath);
    }

    private async Task UntilAwayAsync(int nodes)
    {
        using var manager = lab.Connect("m1");
        await Bench.UntilAsync(Stopwatch.StartNew(), $"{nodes} nodes are away", async cancellation =>
            (await manager.NodesAsync(cancellation)).Count(node => node.Status?.State != "ready") == nodes
        );
    }

    private async Task<string?> UpdateStateAsync(WatchedService service, CancellationToken cancellation)
    {
        using var manager = lab.Connect("m1");
        return (await manager.ServiceAsync(service.Name, cancellation)).UpdateStatus?.State;
    }

    private Task SetAvailabilityAsync(string node, string availability) =>
        WatchedService.DockerAsync(lab, $"node update --availability {availability} {node}");

    private async Task ReportAsync(string mishap, WatchedService service) => report(await OutcomeAsync(mishap, service));

    private async Task<MishapOutcome> OutcomeAsync(string mishap, WatchedService service)
    {
        var (stopped, unserved) = await service.FinishAsync();
        Console.Error.WriteLine($"measured {mishap}");
        return new MishapOutcome(mishap, stopped, unserved, service.Healthy, service.Replicas, await UpdateStateAsync(service, None));
    }
}
