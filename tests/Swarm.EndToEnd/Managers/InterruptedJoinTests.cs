using System.Diagnostics;
using Swarm.Api.Wire;

namespace Swarm.EndToEnd.Managers;

/// <summary>Kills or cuts off the newcomer or the leader at a seeded moment of a join or a promotion.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class InterruptedJoinTests(ITestOutputHelper output)
{
    private const string Newcomer = "w1";

    public static TheoryData<int> Seeds => [.. Enumerable.Range(Setting("SWARM_JOIN_SEED", 1), Setting("SWARM_JOIN_RUNS", 4))];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait(Needs.Name, Needs.Night)]
    public async Task Cluster_has_a_leader_again_and_the_same_command_succeeds(int seed)
    {
        var random = new Random(seed);
        var (isJoin, hitsLeader) = (seed % 2 == 0, seed % 4 < 2);
        await using var cluster = await MembersLab.UpAsync($"e2e-join{seed}", managers: random.Next(1, 4), workers: 1);
        string[] all = [.. cluster.Lab.Running()];
        await using var load = new WriteLoad(cluster, writers: 2);
        await cluster.UntilAsync("the log is compacted", () => Task.FromResult(load.Acknowledged.Count > 80 ? load : null));
        var command = await PrepareAsync(cluster, isJoin);

        // An undisturbed attempt shows how long the steps take on this machine.
        var watch = Stopwatch.StartNew();
        await command();
        await cluster.WaitForManagersAsync("m1", all);
        var moment = watch.Elapsed * random.NextDouble();
        command = await PrepareAsync(cluster, isJoin);

        var victim = hitsLeader ? await cluster.LeaderAsync("m1") : Newcomer;
        var attempt = Record.ExceptionAsync(command);
        await Task.Delay(moment);
        var fault = await InterruptAsync(cluster.Lab, victim, random);
        var failure = await attempt;
        output.WriteLine($"{fault} {victim} of {all.Length} after {moment.TotalMilliseconds:0} ms: {failure?.Message ?? "no error"}");

        await cluster.LeaderAsync("m1");
        if (failure is not null)
        {
            // A daemon that is killed between its success and its response has nothing left to do.
            var isUnfinished = File.Exists($"{cluster.Lab.Paths(Newcomer).Data}/swarm/joining");
            var again = await Record.ExceptionAsync(command);
            output.WriteLine($"repeated: {again?.Message ?? "no error"}");
            Assert.True(again is null || (!isUnfinished && again.Message.Contains("already part", StringComparison.Ordinal)), $"{again}");
        }

        await cluster.WaitForManagersAsync(Newcomer, all);
        await load.StopAsync();
        using var client = cluster.Lab.Connect(Newcomer);
        var services = await cluster.UntilAsync("the services are listed", async () => await client.ServicesAsync(LabFixture.Soon()));
        Assert.Empty(load.Acknowledged.Values.Except(services.Select(service => service.ID)));
    }

    private static int Setting(string name, int usual) => int.TryParse(Environment.GetEnvironmentVariable(name), out var set) ? set : usual;

    /// <summary>Makes the newcomer a worker, or takes it out of the cluster. Returns the command that makes it a manager.</summary>
    private static async Task<Func<Task>> PrepareAsync(MembersLab cluster, bool isJoin)
    {
        await cluster.SetRoleAsync("m1", Newcomer, "worker");
        await cluster.UntilAsync("the newcomer is a worker", () =>
            Task.FromResult(Directory.Exists($"{cluster.Lab.Paths(Newcomer).Data}/swarm/raft") ? null : Newcomer)
        );
        if (!isJoin)
        {
            return () => cluster.SetRoleAsync("m1", Newcomer, "manager");
        }

        await cluster.DockerOkAsync(Newcomer, "swarm", "leave");
        await cluster.DockerOkAsync("m1", "node", "rm", "--force", Newcomer);
        var request = new JoinRequest
        {
            ListenAddr = "0.0.0.0:2377",
            RemoteAddrs = [$"{cluster.Lab.Address("m1")}:2377"],
            JoinToken = await cluster.DockerOkAsync("m1", "swarm", "join-token", "-q", "manager"),
        };
        return async () =>
        {
            using var client = cluster.Lab.Connect(Newcomer);
            await client.JoinSwarmAsync(request, CancellationToken.None);
        };
    }

    private static async Task<string> InterruptAsync(Lab.Lab lab, string victim, Random random)
    {
        var fault = random.GetItems(["cut off", "killed", "powered off"], 1)[0];
        var duration = TimeSpan.FromSeconds(4 * random.NextDouble());
        if (fault == "cut off")
        {
            await lab.PartitionAsync([victim, "/", string.Join(',', lab.Running().Where(node => node != victim))], default);
            await Task.Delay(duration);
            await lab.HealAsync(default);
        }
        else
        {
            await lab.KillAsync([victim], daemonOnly: fault == "killed", default);
            await Task.Delay(duration);
            await lab.RestartAsync([victim], default);
        }

        return fault;
    }
}
