using Swarm.Model;
using Swarm.Simulation.Years;
using Swarm.Store;

namespace Swarm.Simulation;

/// <summary>
/// Runs the real certificates, connections, consensus, control loops and agents with a calendar that skips days.
/// SWARM_SIM_SEED=n selects another sequence of events.
/// </summary>
[Collection(nameof(RealTime))]
public sealed class TwoYearTests(ITestOutputHelper output)
{
    private const int Days = 730;

    /// <summary>
    /// Restarts per node on random days. In addition, all managers restart in a simulated upgrade between two root
    /// rotations.
    /// </summary>
    private const int Restarts = 3;
    private const int HalfYear = Days / 4;

    /// <summary>
    /// Times offline in days, used in turn: some exceed the 90 days that a certificate is valid.
    /// </summary>
    private static readonly (int From, int To)[] Absences = [(91, 120), (7, 16)];

    [Fact(Explicit = true)]
    public async Task A_cluster_survives_two_years_of_renewals_rotations_restarts_and_absences()
    {
        var seed = int.TryParse(Environment.GetEnvironmentVariable("SWARM_SIM_SEED"), out var asked) ? asked : 1;
        output.WriteLine($"SWARM_SIM_SEED={seed}");
        await using var cluster = await LongRunningCluster.StartAsync(seed);
        var random = cluster.Random;
        var service = new Service
        {
            Id = "s1",
            Spec = new ServiceSpec
            {
                Annotations = new Annotations { Name = "everywhere" },
                Mode = ServiceMode.Global,
            },
        };
        Assert.True((await cluster.Leader!.CommitAsync(new StoreTransaction().Create(service), cluster.Token)).IsCommitted);

        var restarts = new Queue<(int Day, LongRunningNode Node)>(
            cluster
                .Nodes.SelectMany(node => Enumerable.Range(0, Restarts).Select(_ => (Day: random.Next(Days), Node: node)))
                .OrderBy(one => one.Day)
        );
        var roots = new HashSet<string> { cluster.View.Cluster!.RootCa.Digest };
        var rotations = 0;
        var certificates = cluster.Nodes.ToDictionary(node => node, _ => new HashSet<string>());
        (int Day, LongRunningNode Node)? absent = null;
        var absences = 0;
        var (rotation, upgrade) = (HalfYear, HalfYear / 2);
        for (var day = 0; day < Days; )
        {
            var step = random.Next(1, 8);
            day += step;
            await cluster.PassAsync(step);
            if (absent is { } back && back.Day <= day)
            {
                cluster.Note($"day {day}: {back.Node.Name} is back");
                await back.Node.StartAsync(cluster.Token);
                absent = null;
            }

            while (restarts.TryPeek(out var next) && next.Day <= day)
            {
                restarts.Dequeue();
                if (!next.Node.IsOn)
                {
                    continue;
                }

                await next.Node.StopAsync();
                if (absent is null && random.Next(3) == 0)
                {
                    var (from, to) = Absences[absences++ % Absences.Length];
                    absent = (day + random.Next(from, to), next.Node);
                    cluster.Note($"day {day}: {next.Node.Name} is off until day {absent.Value.Day}");
                }
                else
                {
                    cluster.Note($"day {day}: {next.Node.Name} restarts");
                    await next.Node.StartAsync(cluster.Token);
                }
            }

            await cluster.SettleAsync();
            if (day >= upgrade && absent is null)
            {
                cluster.Note($"day {day}: all managers restart one after another, then the original leader takes over again");
                upgrade += HalfYear;
                var leader = await cluster.LeadingNodeAsync();
                foreach (var manager in cluster.Nodes.Where(node => node.Store is not null).ToList())
                {
                    await manager.StopAsync();
                    await cluster.SettleAsync();
                    await manager.StartAsync(cluster.Token);
                    await cluster.SettleAsync();
                }

                await cluster.LeadAsync(leader);
                await cluster.SettleAsync();
            }

            if (day >= rotation)
            {
                cluster.Note($"day {day}: root and join tokens are rotated");
                await cluster.RotateAsync();
                rotation += HalfYear;
                rotations++;
            }

            if (cluster.View.Cluster is { RootCa.Rotation: null } settled)
            {
                roots.Add(settled.RootCa.Digest);
            }

            foreach (var node in cluster.Nodes.Where(node => node.IsOn))
            {
                if (certificates[node].Add(node.Certificate.Certificate.Thumbprint))
                {
                    cluster.Note($"day {day}: {node.Name} has a new certificate");
                }
            }
        }

        if (absent is { } last)
        {
            await last.Node.StartAsync(cluster.Token);
        }

        await cluster.SettleAsync();
        await cluster.UntilAsync(() => cluster.View.Cluster is { RootCa.Rotation: null } ? "" : "the last rotation has not completed");
        await cluster.UntilAsync(() =>
            cluster.Nodes.All(node => node.Containers.Running == 1) ? "" : "the service is not running on all nodes"
        );
        output.WriteLine(cluster.Log);
        Assert.Equal(5, cluster.View.Nodes.Count);
        Assert.All(certificates, one =>
            Assert.True(one.Value.Count >= 10, $"{one.Key.Name} had {one.Value.Count} certificates in two years")
        );
        roots.Add(cluster.View.Cluster!.RootCa.Digest);
        Assert.Equal(1 + rotations, roots.Count);
    }
}
