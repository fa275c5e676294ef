using System.Collections.Immutable;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent.Tests;

public sealed class NetworkApplierTests : IAsyncDisposable
{
    private readonly FakeTimeProvider _time = new();
    private readonly FakeNetworks _networks = new();
    private readonly FakeManager _manager = new();
    private readonly CancellationTokenSource _daemon = new();
    private readonly NetworkApplier _applier;
    private readonly Task _running;

    public NetworkApplierTests()
    {
        _networks.Tables = _networks.Tables.Add("old", Table("old", "t0"));
        _applier = new NetworkApplier("n1", _networks, _time, NullLogger.Instance);
        _running = _applier.RunAsync(new ConditionBoard(_time), _daemon.Token);
    }

    [Fact]
    public async Task First_message_replaces_the_existing_networks_and_later_ones_update_them()
    {
        _applier.Take(
            new Assignments
            {
                Complete = true,
                NetworksIndex = 5,
                Networks = [NetworkChange.Between(null, Table("a", "t1"))],
            }
        );
        await _applier.WaitForNetworkAsync("a", "t1", (_, _) => { }, _daemon.Token);
        Assert.Equal(["a"], _networks.Tables.Keys);
        _applier.Take(
            new Assignments
            {
                NetworksIndex = 6,
                Networks = [NetworkChange.Between(Table("a", "t1"), Table("a", "t1", "t2")), NetworkChange.Between(null, Table("b", "t3"))],
            }
        );
        await _applier.WaitForNetworkAsync("a", "t2", (_, _) => { }, _daemon.Token);
        Assert.Equal(["a", "b"], _networks.Tables.Keys.Order());
        _applier.Take(new Assignments { NetworksIndex = 7, RemovedNetworks = ["a"] });
        await _networks.UntilAsync(tables => !tables.ContainsKey("a"));
        await _applier.RemoveAllAsync(_daemon.Token);
        Assert.Empty(_networks.Tables);
    }

    [Fact]
    public async Task Manager_without_support_for_networks_removes_none_and_gets_no_acknowledgement()
    {
        _applier.Take(
            new Assignments
            {
                Complete = true,
                NetworksIndex = 5,
                Networks = [NetworkChange.Between(null, Table("a", "t1"))],
            }
        );
        await _applier.WaitForNetworkAsync("a", "t1", (_, _) => { }, _daemon.Token);
        _applier.BeginSession();
        _applier.Take(new Assignments { Complete = true });
        using var session = new CancellationTokenSource();
        var acknowledging = _applier.AcknowledgeAsync(_manager, "session", proxy: null, session.Token);
        Assert.Equal(["a"], _networks.Tables.Keys);
        session.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acknowledging);
        Assert.Empty(_manager.Acknowledged);
    }

    [Fact]
    public async Task Applied_networks_are_acknowledged_and_failures_are_retried_and_explained()
    {
        _networks.Failures = int.MaxValue;
        var acknowledging = _applier.AcknowledgeAsync(_manager, "session", proxy: null, _daemon.Token);
        _applier.Take(new Assignments { NetworksIndex = 9, Networks = [NetworkChange.Between(null, Table("a", "t1"))] });
        var progress = new List<string>();
        void OnProgress(string text, string error)
        {
            progress.Add(error);
            _networks.Failures = text.Contains(": ") ? 0 : _networks.Failures;
        }

        var waiting = _applier.WaitForNetworkAsync("a", "t1", OnProgress, _daemon.Token);
        while (!waiting.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }

        await waiting;
        Assert.Contains("waiting for network a: no such device", progress);
        Assert.Equal(9, await _manager.NextAsync());
        _daemon.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acknowledging);
    }

    [Fact]
    public async Task Network_that_fails_alone_delays_neither_the_acknowledgement_nor_the_next_change()
    {
        _networks.Broken = "a";
        var acknowledging = _applier.AcknowledgeAsync(_manager, "session", proxy: null, _daemon.Token);
        _applier.Take(new Assignments { NetworksIndex = 9, Networks = [NetworkChange.Between(null, Table("a", "t1"))] });
        Assert.Equal(9, await _manager.NextAsync());

        // The fake clock is not advanced, so the retry timer never fires.
        _applier.Take(new Assignments { NetworksIndex = 10, Networks = [NetworkChange.Between(null, Table("b", "t2"))] });
        await _applier.WaitForNetworkAsync("b", "t2", (_, error) => Assert.Equal("", error), _daemon.Token);
        _daemon.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => acknowledging);
    }

    [Fact]
    public async Task Task_on_a_network_that_this_node_cannot_create_is_rejected()
    {
        _networks.Failures = int.MaxValue;
        _networks.Unsupported = _networks.Unsupported.Add("a", "encrypted networks need /dev/net/tun");
        _applier.Take(new Assignments { NetworksIndex = 9, Networks = [NetworkChange.Between(null, Table("a", "t1"))] });
        var rejected = await Assert.ThrowsAsync<TaskRejectedException>(() =>
            _applier.WaitForNetworkAsync("a", "t1", (_, _) => { }, _daemon.Token)
        );
        Assert.Equal("encrypted networks need /dev/net/tun", rejected.Message);
    }

    [Fact]
    public async Task Network_that_failed_at_the_start_is_tried_again_without_a_manager_and_its_tasks_wait_for_that()
    {
        var networks = new FakeNetworks { Tables = _networks.Tables };
        networks.Failed = networks.Failed.Add("old", "the port is taken");
        var attempt = networks.PauseNextCall();
        var applier = new NetworkApplier("n1", networks, _time, NullLogger.Instance);
        var running = applier.RunAsync(new ConditionBoard(_time), _daemon.Token);
        var waiting = applier.WaitForNetworkAsync("old", "t0", (_, _) => { }, _daemon.Token);
        Assert.False(waiting.IsCompleted);

        await attempt.Started;
        networks.Failed = networks.Failed.Clear();
        attempt.Resume();
        await waiting;
        await _daemon.CancelAsync();
        await running;
    }

    [Fact]
    public async Task Failure_while_the_daemon_stops_is_no_error()
    {
        var creation = _networks.PauseNextCall();
        _applier.Take(new Assignments { NetworksIndex = 6, Networks = [NetworkChange.Between(null, Table("a", "t1"))] });
        await creation.Started;
        _networks.Failures = 1;
        await _daemon.CancelAsync();
        creation.Resume();
        Assert.Null(await Record.ExceptionAsync(() => _running));
    }

    [Fact]
    public async Task Leaving_waits_for_a_network_that_is_being_created()
    {
        _applier.Take(new Assignments { Complete = true, NetworksIndex = 5 });
        await _networks.UntilAsync(tables => tables.IsEmpty);
        var creation = _networks.PauseNextCall();
        _applier.Take(new Assignments { NetworksIndex = 6, Networks = [NetworkChange.Between(null, Table("a", "t1"))] });
        await creation.Started;
        var leaving = _applier.RemoveAllAsync(_daemon.Token);
        Assert.False(leaving.IsCompleted);
        creation.Resume();
        await leaving;
        Assert.Empty(_networks.Tables);
    }

    [Fact]
    public async Task Leaving_completes_even_if_a_network_cannot_be_removed()
    {
        _networks.Failures = int.MaxValue;
        var leaving = _applier.RemoveAllAsync(_daemon.Token);
        while (!leaving.IsCompleted)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }

        await leaving;
        Assert.Equal(["old"], _networks.Tables.Keys);
    }

    public async ValueTask DisposeAsync()
    {
        _daemon.Cancel();
        await _running;
        _daemon.Dispose();
    }

    private static NetworkTable Table(string id, params string[] endpoints) =>
        new()
        {
            Network = new Network
            {
                Id = id,
                Annotations = new Annotations { Name = id },
            },
            Endpoints = ImmutableSortedDictionary.CreateRange(
                StringComparer.Ordinal,
                endpoints.Select(one => KeyValuePair.Create(one, new NetworkEndpoint { NodeId = one }))
            ),
        };

    private sealed class FakeNetworks : INodeNetworks
    {
        private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private PausedCall? _pausedCall;

        public ImmutableDictionary<string, NetworkTable> Tables { get; set; } = ImmutableDictionary<string, NetworkTable>.Empty;

        public ImmutableDictionary<string, string> Unsupported { get; set; } = ImmutableDictionary<string, string>.Empty;

        public ImmutableDictionary<string, string> Failed { get; set; } = ImmutableDictionary<string, string>.Empty;

        public ImmutableArray<ContainerAttachment> Attachments => [];

        internal int Failures { get; set; }

        /// <summary>Id of a network that cannot be created.</summary>
        internal string Broken { get; set; } = "";

        /// <summary>Pauses the next call until the test resumes it.</summary>
        internal PausedCall PauseNextCall() => _pausedCall = new PausedCall();

        public Task<ImmutableArray<string>> GetDifferencesAsync(string networkId, CancellationToken cancellation) =>
            Task.FromResult(ImmutableArray<string>.Empty);

        public async Task ApplyAsync(string nodeId, ImmutableDictionary<string, NetworkTable> tables, CancellationToken cancellation)
        {
            if (Interlocked.Exchange(ref _pausedCall, null) is { } paused)
            {
                await paused.WaitAsync();
            }

            if (Failures-- > 0)
            {
                throw new IOException("no such device");
            }

            Tables = tables.Remove(Broken);
            (var changed, _changed) = (_changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            changed.SetResult();
            if (tables.ContainsKey(Broken))
            {
                throw new NetworksIncompleteException(new Dictionary<string, string> { [Broken] = "no link" }, new IOException("no link"));
            }
        }

        internal async Task UntilAsync(Func<ImmutableDictionary<string, NetworkTable>, bool> done)
        {
            while (true)
            {
                var changed = _changed.Task;
                if (done(Tables))
                {
                    return;
                }

                await changed;
            }
        }
    }

    private sealed class PausedCall
    {
        private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly TaskCompletionSource _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal Task Started => _started.Task;

        internal void Resume() => _resumed.SetResult();

        internal Task WaitAsync()
        {
            _started.SetResult();
            return _resumed.Task;
        }
    }

    private sealed class FakeManager : IDispatcherClient
    {
        private readonly TaskCompletionSource<long> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal List<long> Acknowledged { get; } = [];

        internal Task<long> NextAsync() => _first.Task;

        public Task AcknowledgeNetworksAsync(AcknowledgeNetworksRequest request, CancellationToken cancellation)
        {
            Acknowledged.Add(request.Index);
            _first.TrySetResult(request.Index);
            return Task.CompletedTask;
        }

        public IAsyncEnumerable<SessionMessage> SessionAsync(SessionRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public Task UpdateTaskStatusAsync(UpdateTaskStatusRequest request, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}
