using System.Diagnostics;
using Swarm.Model;

namespace Swarm.Store.Tests;

/// <summary>Tests a member that needs the whole state while the others keep writing.</summary>
public sealed class CatchUpTests(ITestOutputHelper output)
{
    private const int Records = 190;
    private const int RecordSize = 1_400_000;

    [Fact(Explicit = true)]
    public async Task An_empty_member_catches_up_from_a_snapshot_of_250_MB_during_writes()
    {
        await using var cluster = await RaftTestCluster.FoundAsync("a");
        await cluster.LeaderAsync();
        for (var i = 0; i < Records; i++)
        {
            var config = new Config
            {
                Id = $"c{i}",
                Annotations = new Annotations { Name = $"c{i}" },
                Data = new byte[RecordSize],
            };
            Assert.True(
                (await cluster.Run(cluster["a"].CommitAsync(new StoreTransaction().Create(config), CancellationToken.None))).IsCommitted
            );
        }

        // A snapshot that became due while another one was being written starts with the next entry.
        var folder = cluster.DirectoryOf("a");
        var written = 0;
        while (
            !Directory
                .GetFiles(Path.Combine(folder, "snapshots"), "*.snapshot")
                .Any(path => new FileInfo(path) is { Exists: true, Length: > 180_000_000 })
        )
        {
            await ConsensusContractTests.CommitAsync(cluster, "a", $"n{written++}");
        }

        // The corresponding log entries are removed: behind a snapshot, the log is limited in size.
        await cluster.Until(() => Size(Path.Combine(folder, "log")) < 180_000_000);
        await cluster.StartEmptyAsync("b");
        var added = cluster["a"].Consensus.AddMemberAsync("b", CancellationToken.None);
        var (before, worst) = (written, TimeSpan.Zero);
        while (!added.IsCompleted || written < before + 50)
        {
            var started = Stopwatch.GetTimestamp();
            await ConsensusContractTests.CommitAsync(cluster, "a", $"n{written++}");
            var took = Stopwatch.GetElapsedTime(started);
            worst = took > worst ? took : worst;
        }

        Assert.True(await added);
        await cluster.Until(() => cluster["b"].View.Configs.Count == Records && cluster["b"].View.Nodes.Count == written);
        output.WriteLine($"{written - before} commits meanwhile, the slowest in {worst.TotalMilliseconds:F1} ms");
    }

    private static long Size(string directory) => Directory.GetFiles(directory).Sum(path => new FileInfo(path).Length);
}
