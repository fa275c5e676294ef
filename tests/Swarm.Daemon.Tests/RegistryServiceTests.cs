using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Daemon.Managers;
using Swarm.Manager.Tests;
using Swarm.Model;
using Swarm.Registry;
using Swarm.RegistryServer.Content;
using Swarm.Store;
using Swarm.Testing;

namespace Swarm.Daemon.Tests;

public sealed class RegistryServiceTests
{
    [Fact]
    public async Task Damaged_blob_that_is_found_without_a_quorum_is_reported_later()
    {
        using var folder = new TemporaryFolder();
        var hex = new string('a', 64);
        await File.WriteAllTextAsync($"{folder.Make("sha256")}/{hex}", "other content");
        await using var pair = await StorePair.StartAsync();
        var blob = new RegistryBlob { Id = $"sha256:{hex}", Holders = ["m1", "m2"] };
        await pair.RunAsync(pair.Store.CommitAsync(new StoreTransaction().Create(blob), default));
        await pair.LoseQuorumAsync();

        var (time, log) = (new FakeTimeProvider(), new LogLines());
        using var client = new RegistryClient(new(), time);
        using var loggers = new LoggerFactory([new OneLogger(log)]);
        using var stop = new CancellationTokenSource();
        var member = new RegistryMember(pair.Store, peers: null!, NullLogger<RegistryMember>.Instance);
        var service = new RegistryService(member, "m1", new(folder.Path, client, time), new(), time, loggers).RunAsync(stop.Token);
        await SweepUntilAsync("the report has failed", () => log.Any(line => line.StartsWith("Could not report")));

        pair.Heal();
        await SweepUntilAsync("only m2 counts", () => pair.Store.View.RegistryBlobs.Find(blob.Id)!.Holders is ["m2"]);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => service);

        Task SweepUntilAsync(string what, Func<bool> holds) => pair.UntilAsync(what, () =>
            {
                time.Advance(TimeSpan.FromMinutes(1));
                return holds();
            });
    }

    private sealed class OneLogger(ILogger logger) : ILoggerProvider
    {
        public ILogger CreateLogger(string categoryName) => logger;

        public void Dispose() { }
    }
}
