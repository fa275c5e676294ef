using System.Globalization;
using System.Text.RegularExpressions;

namespace Swarm.Benchmarks.Application;

/// <param name="HappenAsync">
/// Does the harm, and then calls <see cref="Trial.AwaitRecoveryAsync"/> and <see cref="Trial.RepairAsync"/>. It returns the figures that
/// only this event has.
/// </param>
internal sealed record Event(string Name, Func<Trial, Task<Figure[]>> HappenAsync)
{
    /// <summary>The service of which <see cref="Layout.Victim"/> has a task. That node has no other task.</summary>
    public string? Hits { get; init; }

    public bool HitsLeader { get; init; }

    /// <summary>Runs when the tasks are in their places, before the customers come.</summary>
    public Func<Shop, Task>? PrepareAsync { get; init; }

    /// <summary>Otherwise the customers enter at <see cref="Layout.Entrance"/>.</summary>
    public bool UsesFloatingAddress { get; init; }

    /// <summary>The file of tests/application/releases with which the shop is built before the event.</summary>
    public string? Release { get; init; }

    /// <summary>Docker keeps no copy of a volume, and neither stops nor undoes a deployment as a whole.</summary>
    public bool NeedsSwarm { get; init; }

    /// <inheritdoc cref="Cluster.HasDefaultChecks"/>
    public bool HasDefaultChecks { get; init; }
}

/// <summary>What happens to the cluster while the shop takes orders.</summary>
internal static partial class Events
{
    /// <summary>
    /// The events of the network come between the losses of power, so that the lost nodes regain their standing. The releases come last,
    /// because not every node gets their images.
    /// </summary>
    public static readonly IReadOnlyList<Event> All =
    [
        new("a web replica's node loses power", LosePowerAsync) { Hits = Shop.Web },
        new("the worker's node loses power", LosePowerAsync) { Hits = Shop.Worker },
        new("Redis's node loses power", LosePowerAsync) { Hits = Shop.Redis },
        new("a partition of 2 s", PartitionAsync),
        new("2 % packet loss for a minute", LosePacketsAsync),
        new("the leader with a web replica loses power", LosePowerAsync) { Hits = Shop.Web, HitsLeader = true },
        new("the leader with the worker loses power", LosePowerAsync) { Hits = Shop.Worker, HitsLeader = true },
        new("the leader with Redis loses power", LosePowerAsync) { Hits = Shop.Redis, HitsLeader = true },
        new("the database's node is off for 40 s", OutlastAsync) { Hits = Shop.Database, NeedsSwarm = true },
        new("the database's node is lost, and its standby takes over", RecoverStandbyAsync) { Hits = Shop.Database, NeedsSwarm = true },
        new("the database's node is lost, and it switches by itself", SwitchAsync)
        {
            Hits = Shop.Database,
            NeedsSwarm = true,
            PrepareAsync = ArmAsync,
        },
        new("each node is drained and rebooted", RebootInTurnAsync) { UsesFloatingAddress = true },
        new("the nightly backup", BackUpAsync),
        new("a release with a migration", Releases.MigrateAsync) { Release = "migration" },
        new("a failing migration", Releases.FailAsync) { Release = "failing", NeedsSwarm = true },
        new("a bad release, and stack rollback", Releases.RollBackAsync) { Release = "bad", NeedsSwarm = true },
    ];

    /// <summary>Requests overtake each other, and nodes learn of a move one by one, so its failures reach beyond its ends.</summary>
    private static readonly TimeSpan MoveMargin = TimeSpan.FromMilliseconds(500);

    private static async Task<Figure[]> LosePowerAsync(Trial trial)
    {
        await trial.Cluster.PowerOffAsync(trial.Layout.Victim);
        await trial.AwaitRecoveryAsync();
        await trial.RepairAsync();
        return [];
    }

    private static async Task<Figure[]> BackUpAsync(Trial trial)
    {
        var (start, sets) = (Trial.Now, Bench.Folder(trial.Cluster.Lab));
        if (trial.Cluster.IsSwarm)
        {
            await trial.Cluster.RunAsync($"SWARM_BACKUP_PASSPHRASE=word $0 backup {sets}/ --all --keep 14");
        }
        else
        {
            // Docker has no such command. This copies the one volume, equally consistent.
            await trial.Cluster.RunAsync(
                $"db=$($0 ps -qf name={Shop.Database}); $0 pause $db; "
                    + $"$0 cp $db:/var/lib/postgresql/data - | zstd >{sets}/db; $0 unpause $db",
                await trial.Shop.NodeOfAsync(Shop.Database)
            );
        }

        var duration = Trial.Now - start;
        await trial.AwaitRecoveryAsync();
        await trial.RepairAsync();
        return [new("the backup", duration.TotalSeconds, "s")];
    }

    /// <summary>The node has a web replica too, so connections of each kind cross the cut.</summary>
    private static Task<Figure[]> PartitionAsync(Trial trial) =>
        DisturbNetworkAsync(trial, TimeSpan.FromSeconds(2), () => trial.Cluster.Lab.PartitionAsync([trial.Layout.Worker], default));

    private static Task<Figure[]> LosePacketsAsync(Trial trial) =>
        DisturbNetworkAsync(trial, TimeSpan.FromMinutes(1), () => trial.Cluster.Lab.LossAsync(0.02, [], default));

    private static async Task<Figure[]> DisturbNetworkAsync(Trial trial, TimeSpan duration, Func<Task> disturb)
    {
        var (connections, tasks) = (await trial.Shop.ConnectionsAsync(), await trial.Cluster.TaskIdsAsync());
        await disturb();
        await Task.Delay(duration);
        await trial.Cluster.Lab.HealAsync(default);
        await trial.AwaitRecoveryAsync();
        var ended = connections.Except(await trial.Shop.ConnectionsAsync()).Count();
        var replaced = (await trial.Cluster.TaskIdsAsync()).Except(tasks).Count();
        await trial.RepairAsync();
        return [new("connections to reopen", ended), new("new tasks", replaced)];
    }

    /// <summary>The outage is longer than the three health checks that would stop a web replica whose workers all hang.</summary>
    private static async Task<Figure[]> OutlastAsync(Trial trial)
    {
        await trial.Cluster.PowerOffAsync(trial.Layout.Victim);
        var lostAt = Trial.Now;
        await Task.Delay(TimeSpan.FromSeconds(40));
        await trial.Cluster.PowerOnAsync();
        await trial.AwaitRecoveryAsync();
        await trial.RepairAsync();
        return [Trial.Duration("from the power cut to the first error", trial.Failed.Min(order => order.EndedAt) - lostAt)];
    }

    private static async Task ArmAsync(Shop shop)
    {
        await shop.Cluster.RunAsync($"$0 service update --detach --label-add swarm.volume.switch=after=10s,max-age=1m {Shop.Database}");
        await shop.Cluster.UntilAsync("the database has a lease", async (manager, cancellation) =>
            (await manager.ClusterVolumeAsync(Shop.Volume, cancellation)).Note.Contains("switches after", StringComparison.Ordinal)
        );
    }

    /// <summary>The doctor has the same sentence as the alert.</summary>
    private static async Task<Figure[]> SwitchAsync(Trial trial)
    {
        await trial.Cluster.PowerOffAsync(trial.Layout.Victim);
        var lostAt = Trial.Now;
        await trial.Cluster.UntilAsync("the volume is on another node", async (manager, cancellation) =>
            (await manager.ClusterVolumeAsync(Shop.Volume, cancellation)).Node != trial.Layout.Victim
        );
        await trial.AwaitRecoveryAsync();
        await trial.RepairAsync();
        var told = LostWrites().Match(await trial.Cluster.RunAsync("$0 doctor || true"));
        var (seconds, from) = (told.Groups[1].Value, DateTimeOffset.Parse(told.Groups[2].Value, CultureInfo.InvariantCulture));
        var loss = TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture));
        await trial.Cluster.RunAsync($"$0 service update --detach --label-rm swarm.volume.switch {Shop.Database}");
        return
        [
            Trial.Duration("from the power cut to a completed order", trial.FirstCompletionAfter(lostAt) - lostAt),
            Trial.Duration("lost writes according to the alert", loss),
            new("lost orders outside that time", trial.Lost.Count(order => order.EndedAt < from || order.SentAt > from + loss)),
        ];
    }

    [GeneratedRegex(@"Up to (\d+) seconds of writes are lost, from (.+?Z) on")]
    private static partial Regex LostWrites();

    private static async Task<Figure[]> RecoverStandbyAsync(Trial trial)
    {
        // The standby must have some of this trial's orders, or nothing would show that it keeps them.
        var (cluster, begin) = (trial.Cluster, Trial.Now);
        var copiedAt = begin;
        await cluster.UntilAsync("the standby is refreshed", async (manager, cancellation) =>
        {
            copiedAt = (await manager.ClusterVolumeAsync(Shop.Volume, cancellation)).TakenAt ?? begin;
            return copiedAt > begin;
        });
        await cluster.PowerOffAsync(trial.Layout.Victim);
        var lostAt = Trial.Now;
        await cluster.UntilAsync("the volume is away", async (manager, cancellation) =>
            (await manager.ClusterVolumeAsync(Shop.Volume, cancellation)).State == "away"
        );
        await cluster.RunAsync($"$0 volume recover {Shop.Volume} --standby");
        await trial.Shop.NodeOfAsync(Shop.Database);
        var healthyAt = Trial.Now;
        await trial.AwaitRecoveryAsync();
        await trial.RepairAsync();
        return
        [
            Trial.Duration("from the healthy database to a completed order", trial.FirstCompletionAfter(lostAt) - healthyAt),
            new("lost orders from before the standby's refresh", trial.Lost.Count(order => order.EndedAt < copiedAt)),
        ];
    }

    private static async Task<Figure[]> RebootInTurnAsync(Trial trial)
    {
        var cluster = trial.Cluster;
        List<(DateTimeOffset From, DateTimeOffset To)> moves = [];
        foreach (var node in cluster.Nodes)
        {
            var hasDatabase = await trial.Shop.NodeOfAsync(Shop.Database) == node;
            await cluster.DrainAsync(node);
            await cluster.PowerOffAsync(node);
            await cluster.PowerOnAsync();
            await cluster.SetAvailabilityAsync(node, "active");
            if (hasDatabase)
            {
                await trial.Shop.AwaitTasksAsync();
                moves.Add(await trial.Shop.LatestDowntimeAsync());
            }
        }

        await trial.AwaitRecoveryAsync();
        await trial.RepairAsync();

        // A request that the floating address holds back during its own move arrives a second late, so the time of its answer counts.
        var others = trial.Failed.FindAll(order =>
            !moves.Exists(move => order.EndedAt > move.From - MoveMargin && order.EndedAt < move.To + MoveMargin)
        );
        moves.ForEach(move => Console.Error.WriteLine($"the database moved from {move.From:mm:ss.f} to {move.To:mm:ss.f}"));
        Console.Error.WriteLine($"failed at other times: {Trial.Describe(others)}");
        return
        [
            new("moves of the database", moves.Count),
            new("failed requests while the database moves", trial.Failed.Count - others.Count),
            new("failed requests at other times", others.Count),
        ];
    }
}
