using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Swarm.Engine.Containers;
using Swarm.Engine.Records;

namespace Swarm.Engine.Tests.Containers;

/// <summary>States that a full disk refuses, on a small file system for the containers.</summary>
public sealed class UnsavedStateTests
{
    // The engine must handle every kind of refusal. Otherwise the second kind would end the retries, and the state
    // would never be saved.
    [Fact]
    public async Task Refused_state_is_retried_until_the_disk_accepts_it()
    {
        var (time, log) = (new FakeTimeProvider(DateTimeOffset.UtcNow), new EventLog());
        await using var fixture = await EngineFixture.StartAsync(time: time, log: log);
        var folder = Path.Combine(fixture.Options.DataRoot, "containers");
        Tar.Run("mount", "-t", "tmpfs", "-o", "size=1m", "swarm-test", folder);
        try
        {
            var container = await fixture.RunAsync("sleep 1000");
            var filler = Path.Combine(folder, "filler");
            using (var file = File.Create(filler))
            {
                Assert.Throws<IOException>(() => file.Write(new byte[2 << 20]));
            }

            await fixture.Engine.Lifecycle.KillAsync(container, "KILL", container.Id, CancellationToken.None);
            Assert.Equal(ContainerStatus.Exited, container.State.Status);
            await container.Run!.Gone;
            await log.WaitForAsync(4011, time);
            Assert.Equal(ContainerStatus.Running, StateOnDisk());
            Tar.Run("mount", "-o", "remount,ro", folder);
            await log.WaitForAsync(4011, time);
            Tar.Run("mount", "-o", "remount,rw", folder);
            File.Delete(filler);
            await EngineFixture.UntilAsync("the state is on the disk", () =>
            {
                time.Advance(TimeSpan.FromSeconds(5));
                return StateOnDisk() == ContainerStatus.Exited;
            });
            await fixture.Engine.RemoveAsync(container, force: true, removeVolumes: true, CancellationToken.None);
        }
        finally
        {
            Tar.Run("umount", "-l", folder);
        }

        ContainerStatus StateOnDisk() => Assert.Single(fixture.Store.Load()).State.Status;
    }

    /// <summary>Collects the ids of the engine's log events.</summary>
    private sealed class EventLog : ILogger<ContainerEngine>
    {
        private readonly Channel<int> _events = Channel.CreateUnbounded<int>();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => _events.Writer.TryWrite(eventId.Id);

        /// <summary>Advances the clock until a new event with this id is logged.</summary>
        public async Task WaitForAsync(int id, FakeTimeProvider time)
        {
            while (_events.Reader.TryRead(out _)) { }

            await EngineFixture.UntilAsync($"event {id}", () =>
            {
                time.Advance(TimeSpan.FromSeconds(5));
                return _events.Reader.TryRead(out var logged) && logged == id;
            });
        }
    }
}
