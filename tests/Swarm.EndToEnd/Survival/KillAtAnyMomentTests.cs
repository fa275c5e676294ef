using System.Globalization;

namespace Swarm.EndToEnd.Survival;

/// <summary>
/// Kills the daemon repeatedly while clients create, start, commit, build, load and remove. The next daemon must finish
/// or clean up whatever was interrupted. SWARM_KILLS sets the number of kills, SWARM_KILL_SEED their timing.
/// </summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class KillAtAnyMomentTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Clients = 4;
    private static readonly int Kills = FromEnvironment("SWARM_KILLS", 4),
        Seed = FromEnvironment("SWARM_KILL_SEED", 1);
    private readonly string _context = Directory.CreateTempSubdirectory("survival-").FullName;
    private OneNode _node = null!;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(
            Path.Combine(_context, "Dockerfile"),
            "FROM busybox\nARG n\nRUN echo $n > /n\nCOPY Dockerfile /d\nVOLUME /v\n"
        );
        _node = await OneNode.UpAsync("kills", output.WriteLine);
        await _node.LoadBusyboxAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Directory.Delete(_context, recursive: true);
        await _node.DisposeAsync();
    }

    [Fact]
    public async Task Next_daemon_finishes_or_cleans_up_after_a_kill_at_any_moment()
    {
        var random = new Random(Seed);
        for (var kill = 0; kill < Kills; kill++)
        {
            var done = 0;
            using var stop = new CancellationTokenSource();
            var seeds = Enumerable.Range(0, Clients).Select(_ => random.Next()).ToArray();
            var clients = seeds
                .Select(seed =>
                    Task.Run(async () =>
                    {
                        var clientRandom = new Random(seed);
                        while (!stop.IsCancellationRequested)
                        {
                            await RunRandomCommandAsync(clientRandom);
                            Interlocked.Increment(ref done);
                        }
                    })
                )
                .ToArray();

            // The time of the kill is a random number of actions plus a random delay.
            var enough = random.Next(2, 10);
            var fraction = TimeSpan.FromMilliseconds(random.Next(400));
            await _node.UntilAsync($"{enough} actions are done", () => Task.FromResult(Volatile.Read(ref done) >= enough ? "yes" : null));
            await Task.Delay(fraction);
            await _node.KillDaemonAsync();
            await stop.CancelAsync();
            await Task.WhenAll(clients);
            await _node.StartDaemonAsync();
            await CheckAsync(kill);
        }

        await _node.EmptyAsync();
    }

    /// <summary>Runs a random command. It may fail because of a kill or another client; only the resulting state is checked.</summary>
    private Task RunRandomCommandAsync(Random random)
    {
        var number = random.Next(5).ToString(CultureInfo.InvariantCulture);
        var name = "c" + number;
        return random.Next(8) switch
        {
            0 => _node.TryDockerAsync("create", "--name", name, "-v", "/v", "-v", "kept:/k", "busybox", "sleep", "1000"),
            1 => _node.TryDockerAsync(
                "run",
                "-d",
                "--name",
                name,
                "--network",
                "none",
                "-v",
                "/v",
                "busybox",
                "sh",
                "-c",
                "echo x > /file; sleep 1000"
            ),
            2 => _node.TryDockerAsync("run", "--rm", "-v", "/v", "busybox", "true"),
            3 => _node.TryDockerAsync("rm", "-fv", name),
            4 => _node.TryDockerAsync("commit", name, "committed:" + number),
            5 => _node.TryDockerAsync("build", "-q", "-t", "built:" + number, "--build-arg", "n=" + random.Next(), _context),
            6 => _node.TryDockerAsync("rmi", "-f", "built:" + number, "committed:" + number),
            _ => _node.TryDockerAsync("restart", "-t", "0", name),
        };
    }

    /// <summary>Checks that all listed containers and images are complete: files can be read, and running containers still run.</summary>
    private async Task CheckAsync(int kill)
    {
        foreach (var id in OneNode.Lines(await _node.DockerAsync("ps", "-aq", "--no-trunc")))
        {
            await _node.DockerAsync("cp", id + ":/etc/hostname", Path.Combine(_context, "hostname"));
            if ((await _node.DockerAsync("inspect", "-f", "{{.State.Running}}", id)).Trim() == "true")
            {
                await _node.DockerAsync("exec", id, "true");
            }
        }

        foreach (var id in OneNode.Lines(await _node.DockerAsync("images", "-q", "--no-trunc")).Distinct())
        {
            await _node.DockerAsync("run", "--rm", "--network", "none", id, "true");
        }

        var listed = OneNode.Lines(await _node.DockerAsync("ps", "-aq", "--no-trunc")).Order();
        var stored = Directory.GetDirectories(Path.Combine(_node.Paths.Data, "containers")).Select(Path.GetFileName).Order();
        Assert.Equal(listed, stored!);
        output.WriteLine($"kill {kill}: {listed.Count()} containers are complete");
    }

    private static int FromEnvironment(string name, int fallback) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : fallback;
}
