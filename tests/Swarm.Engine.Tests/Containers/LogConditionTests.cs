using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using ConditionBoard = Swarm.Model.ConditionBoard;

namespace Swarm.Engine.Tests.Containers;

public sealed class LogConditionTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("logs").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly ConditionBoard _board;
    private readonly ContainerStore _store;
    private readonly ContainerLogs _logs;
    private readonly Container _container;

    public LogConditionTests()
    {
        _board = new ConditionBoard(_time);
        var options = new EngineOptions
        {
            DataRoot = _root,
            ExecRoot = _root,
            ShimCommand = [],
            Conditions = _board,
        };
        var log = new LogConfig
        {
            Type = "syslog",
            Config = new() { ["syslog-address"] = $"unix://{_root}/receiver" },
        };
        _store = new ContainerStore(options);
        _logs = new ContainerLogs(options, _store, _time, NullLogger.Instance, default);
        _container = new Container(
            SampleContainer.Record(new HostConfig { LogConfig = log }),
            new ContainerState { Status = ContainerStatus.Exited }
        );
        File.WriteAllText(Path.Combine(_root, "receiver"), "");
        File.WriteAllLines(
            _store.PrepareLogFile(_container.Id, "syslog"),
            ["""{"log":"one\n","stream":"stdout","time":"2026-01-01T00:00:01Z"}"""]
        );
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Receiver_that_does_not_listen_is_reported_until_a_minute_after_the_last_attempt()
    {
        _logs.StartForwarding(_container);
        await UntilAsync("the outage is reported", () => !_board.Current.IsEmpty);
        Assert.StartsWith("the log driver syslog cannot deliver lines", Assert.Single(_board.Current).Message, StringComparison.Ordinal);

        var stopping = _logs.StopForwardingAsync(_container);
        await UntilAsync("forwarding ends", () => stopping.IsCompleted);
        await stopping;
        _time.Advance(ConditionBoard.IncidentTime + TimeSpan.FromSeconds(1));
        Assert.Empty(_board.Current);
    }

    [Fact]
    public async Task Forwarding_that_has_failed_is_reported_until_the_container_is_removed()
    {
        await File.WriteAllTextAsync(Path.Combine(_store.Folder(_container.Id), "forwarded"), "no position");
        _logs.StartForwarding(_container);
        await _container.Forwarded;
        _time.Advance(ConditionBoard.IncidentTime * 2);
        Assert.StartsWith("the log driver syslog no longer forwards", Assert.Single(_board.Current).Message, StringComparison.Ordinal);

        await _logs.StopForwardingAsync(_container);
        Assert.Empty(_board.Current);
    }

    private Task UntilAsync(string what, Func<bool> holds) => EngineFixture.UntilAsync(what, () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return holds();
        });
}
