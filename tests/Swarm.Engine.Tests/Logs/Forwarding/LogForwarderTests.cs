using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Swarm.Engine.Logs;
using Swarm.Engine.Logs.Forwarding;

namespace Swarm.Engine.Tests.Logs.Forwarding;

public sealed class LogForwarderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("logs").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly List<Exception> _errors = [];

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Forwarding_resumes_after_the_last_line_even_with_equal_timestamps()
    {
        Write(("one", 1), ("two", 2), ("three", 2));
        var target = new Target();
        await ForwardAsync(target);
        Assert.Equal(["one", "two", "three"], target.Received);
        Write(("four", 2), ("five", 3));
        await ForwardAsync(target);
        await ForwardAsync(target);
        Assert.Equal(["one", "two", "three", "four", "five"], target.Received);
        Assert.Empty(_errors);
    }

    [Fact]
    public async Task Lines_are_forwarded_after_the_clock_was_set_back()
    {
        Write(("one", 5), ("two", 6));
        var target = new Target();
        await ForwardAsync(target);
        Write(("three", 1), ("four", 2));
        await ForwardAsync(target);
        Assert.Equal(["one", "two", "three", "four"], target.Received);
        Write(("five", 3));
        await ForwardAsync(target);
        Assert.Equal(["one", "two", "three", "four", "five"], target.Received);
    }

    [Fact]
    public async Task Forwarding_resumes_with_the_later_lines_if_the_last_one_is_gone()
    {
        Write(("one", 1), ("two", 2));
        var target = new Target();
        await ForwardAsync(target);
        File.Delete(Path.Combine(_folder, "log"));
        Write(("one", 1), ("three", 3));
        await ForwardAsync(target);
        Assert.Equal(["one", "two", "three"], target.Received);
    }

    [Fact]
    public async Task Lines_are_retried_and_an_outage_is_reported_once()
    {
        Write(("one", 1), ("two", 2));
        var target = new Target { Failures = 3 };
        var forwarding = ForwardAsync(target);
        while (!forwarding.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        await forwarding;
        Assert.Equal(["one", "two"], target.Received);
        Assert.Single(_errors);
    }

    private Task ForwardAsync(Target target) =>
        new LogForwarder(
            new LogReader(Path.Combine(_folder, "log"), _folder),
            Path.Combine(_folder, "forwarded"),
            _time,
            _errors.Add
        ).RunAsync(target, default);

    private void Write(params (string Text, int Second)[] lines) =>
        File.AppendAllLines(
            Path.Combine(_folder, "log"),
            lines.Select(line => $$"""{"log":"{{line.Text}}\n","stream":"stdout","time":"2026-01-01T00:00:0{{line.Second}}Z"}""")
        );

    private sealed class Target : ILogTarget
    {
        public int Failures { get; set; }

        public List<string> Received { get; } = [];

        public ValueTask SendAsync(LogLine line, CancellationToken cancellation)
        {
            if (Failures-- > 0)
            {
                throw new SocketException((int)SocketError.ConnectionRefused);
            }

            Received.Add(LogSource.Text(line));
            return ValueTask.CompletedTask;
        }

        public void Dispose() { }
    }
}
