using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Manager.Dispatch;
using Swarm.Manager.Loops;
using Swarm.Manager.Membership;
using Swarm.Manager.Tests.Membership;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Store;

namespace Swarm.Manager.Tests;

/// <summary>Work that began under a leader meets a store that has lost its quorum.</summary>
public sealed class LostLeadershipTests : IAsyncLifetime
{
    private StorePair _pair = null!;

    public async ValueTask InitializeAsync()
    {
        _pair = await StorePair.StartAsync();
        await _pair.LoseQuorumAsync();
    }

    public ValueTask DisposeAsync() => _pair.DisposeAsync();

    [Fact]
    public async Task Read_of_a_loop_outlasts_the_outage()
    {
        var read = _pair.Store.ReadWhenLedAsync(_pair.Time, default);
        for (var failures = 0; failures < 2; failures++)
        {
            await Assert.ThrowsAsync<NoLeaderException>(() => _pair.RunAsync(_pair.Store.ReadAsync(default).AsTask()));
        }

        Assert.False(read.IsCompleted);
        _pair.Heal();
        await _pair.RunAsync(read);
    }

    [Fact]
    public Task Search_for_a_network_is_sent_to_another_manager()
    {
        var attachments = new ContainerAttachments(_pair.Store, new Random(1), _pair.Time, NullLogger.Instance);
        return AssertFaultAsync(RpcStatus.Unavailable, attachments.FindAsync("front", default));
    }

    [Fact]
    public async Task Report_after_the_end_of_the_term_is_sent_to_the_next_leader()
    {
        var writer = new StatusWriter(_pair.Store, NullLogger.Instance);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writer.RunAsync(new CancellationToken(canceled: true)));
        await AssertFaultAsync(RpcStatus.NotLeader, writer.WriteAsync("w1", [new() { TaskId = "t" }], default));
    }

    /// <summary>The fixture's store has not yet learned what the consensus knows.</summary>
    [Fact]
    public async Task Joining_manager_is_sent_to_the_next_leader()
    {
        await using var managers = new ManagersFixture("self", "m3");
        managers.Start(managers.Queue.RunAsync);
        var service = new MembershipService(
            managers.Store,
            _pair.Store.Consensus,
            managers.Queue,
            managers.Book,
            managers.Time,
            NullLogger<MembershipService>.Instance
        );
        await AssertFaultAsync(
            RpcStatus.NotLeader,
            service.JoinManagerAsync(new("m3", NodeRole.Manager, "c1"), new() { Address = "m3.example:2377" }, default)
        );
    }

    private async Task AssertFaultAsync(RpcStatus status, Task call) =>
        Assert.Equal(status, (await Assert.ThrowsAsync<RpcFault>(() => _pair.RunAsync(call))).Status);
}
