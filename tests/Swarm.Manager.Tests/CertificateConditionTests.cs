using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Tests.Control;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests;

public sealed class CertificateConditionTests
{
    [Fact]
    public async Task Store_that_refuses_the_certificate_loop_is_reported_for_a_minute()
    {
        var cluster = new LoopDriver(new FakeTimeProvider());
        var board = new ConditionBoard(cluster.Time);
        cluster.Write(change =>
            change.Create(
                new Cluster
                {
                    Id = "c",
                    Proxy = new() { Orders = [new() { Host = "abandoned.test" }] },
                }
            )
        );
        var store = new ScriptedStore(cluster.Store);
        store.Script(CommitStatus.TooLarge);
        using var stop = new CancellationTokenSource();

        var running = new CertificateLoop(store, cluster.Time, new Random(1), NullLogger.Instance) { Conditions = board }.RunAsync(
            stop.Token
        );
        cluster.Time.Advance(ConditionBoard.Delay);

        Assert.EndsWith("too large for the cluster's log", Assert.Single(board.Current).Message, StringComparison.Ordinal);
        cluster.Time.Advance(ConditionBoard.IncidentTime);
        Assert.Empty(board.Current);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }
}
