using System.Diagnostics;
using System.Globalization;
using Swarm.Model;
using Swarm.Store;
using Swarm.Store.Replication;

namespace Swarm.Benchmarks;

/// <summary>Measures open files and memory of a store after many log entries whose total data does not grow.</summary>
internal static class EntryBenchmark
{
    private const int Writers = 64,
        Nodes = 1000;
    private const double MiB = 1048576;

    public static async Task MeasureAsync(int entries, Results results)
    {
        var root = Path.Combine(Directory.GetCurrentDirectory(), "artifacts", "bench-entries");
        Directory.CreateDirectory(root);
        try
        {
            await using var cluster = await StoreCluster.UpAsync(root, 1, snapshotEvery: 10_000);
            var store = cluster["m1"];
            for (var i = 0; i < Nodes; i++)
            {
                await store.CommitAsync(
                    new StoreTransaction().Create(new Node { Id = i.ToString(CultureInfo.InvariantCulture) }),
                    CancellationToken.None
                );
            }

            for (var part = 1; part <= 4; part++)
            {
                var until = (long)entries * part / 4;
                await Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => Task.Run(() => ProposeAsync(store, writer, until))));
                GC.Collect();
                var open = Directory.GetFiles("/proc/self/fd").Length;
                var disk = Directory.EnumerateFiles(root, "*", SearchOption.AllDirectories).Sum(file => new FileInfo(file).Length) / MiB;
                results.Add($"after {store.View.Index:N0} entries: open files of the process", [open], "");
                results.Add(
                    $"after {store.View.Index:N0} entries: memory of the process (RSS)",
                    [Process.GetCurrentProcess().WorkingSet64 / MiB],
                    "MiB"
                );
                results.Add($"after {store.View.Index:N0} entries: the store's files", [disk], "MiB");
            }
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }

    /// <summary>Proposes each transaction as its own entry, bypassing the batcher, which would combine them.</summary>
    private static async Task ProposeAsync(ReplicatedStore store, int writer, long until)
    {
        while (store.View.Index < until)
        {
            var node = store.View.Nodes.Find((writer % Nodes).ToString(CultureInfo.InvariantCulture))!;
            var transaction = new LogTransaction { Changes = [.. new StoreTransaction().Update(node).Changes] };
            await store.Consensus.ProposeAsync(
                Codec.Serialize(new LogBatch { Proposer = "none", Transactions = [transaction] }),
                store.Leadership.Term,
                CancellationToken.None
            );
        }
    }
}
