using System.Collections.Concurrent;
using Swarm.Engine.Runtime;

namespace Swarm.Engine.Tests.Security;

public sealed class SeccompCacheTests : IDisposable
{
    private const int Starts = 8;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    /// <summary>
    /// Without the lock, concurrent writers of the same file fail on each other's temporary file, which used to prevent
    /// containers from starting.
    /// </summary>
    [Fact]
    public void Concurrent_containers_can_cache_the_same_filter()
    {
        byte[] filter = [1, 2, 3];
        File.WriteAllBytes(Path.Combine(_folder.Make("state/c1"), "seccomp.bpf"), filter);
        var cacheFolder = _folder["cacheFolder"];
        for (var round = 0; round < 50; round++)
        {
            var errors = new ConcurrentQueue<IOException>();
            var cache = new SeccompCache(cacheFolder, _folder["state"], errors.Enqueue);
            var key = $"round{round}";
            using var start = new Barrier(Starts);
            var threads = Enumerable
                .Range(0, Starts)
                .Select(_ => new Thread(() =>
                {
                    start.SignalAndWait();
                    cache.Harvest(key, "c1");
                }))
                .ToList();
            threads.ForEach(thread => thread.Start());
            threads.ForEach(thread => thread.Join());
            Assert.Empty(errors);
            Assert.Equal(filter, File.ReadAllBytes(Path.Combine(cacheFolder, key + ".bpf")));
        }
    }

    [Fact]
    public void Failure_to_cache_a_filter_is_only_reported()
    {
        File.WriteAllBytes(Path.Combine(_folder.Make("state/c1"), "seccomp.bpf"), [1]);
        File.WriteAllText(_folder["cacheFolder"], "a file where the folder should be");
        var errors = new List<IOException>();
        new SeccompCache(_folder["cacheFolder"], _folder["state"], errors.Add).Harvest("key", "c1");
        Assert.Single(errors);
    }
}
