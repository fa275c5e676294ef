using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Exec;
using Swarm.Engine.Logs;
using Swarm.Engine.Shim;
using Swarm.Engine.Tests.Streams;

namespace Swarm.Engine.Tests.Containers;

/// <summary>Clients and processes that do not read neither lose data nor block commands to the container.</summary>
public sealed class SlowClientTests
{
    private const int Size = 8 << 20;
    private static readonly AttachRequest Output = new(false, true, true, null);

    [Fact]
    public async Task Client_that_reads_after_the_end_of_the_run_gets_all_output()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync($"head -c {Size} /dev/zero; exit 3", new HostConfig { AutoRemove = true });
        await using var client = new PausingClient();
        var exit = container.NextExit;
        var running = (await fixture.Engine.Streams.AttachAsync(container, Output, CancellationToken.None)).RunAsync(
            client,
            CancellationToken.None
        );
        await fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None);
        Assert.Equal(3, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
        await container.Removed.WaitAsync(EngineFixture.Deadline);
        client.BeginReading();
        await running.WaitAsync(EngineFixture.Deadline);
        Assert.Equal(Size, client.Payloads(ShimFrameKind.Stdout).Length);
    }

    [Fact]
    public async Task Exec_whose_client_pauses_delivers_all_output()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000");
        var exec = fixture.Engine.Execs.Create(
            container,
            new ExecCreateRequest { Cmd = ["/bin/busybox", "head", "-c", $"{Size}", "/dev/zero"], AttachStdout = true }
        );
        var session = await fixture.Engine.Execs.StartAsync(exec, new ExecStartRequest(), CancellationToken.None);
        await using var client = new PausingClient();
        var running = session!.RunAsync(client, CancellationToken.None);
        await exec.Gone.WaitAsync(EngineFixture.Deadline);
        Assert.Equal(0, exec.ExitCode);
        client.BeginReading();
        await running.WaitAsync(EngineFixture.Deadline);
        Assert.Equal(Size, client.Payloads(ShimFrameKind.Stdout).Length);
    }

    [Fact]
    public async Task Exec_delivers_what_a_child_writes_after_its_end_but_does_not_wait_for_the_child()
    {
        await using var fixture = await EngineFixture.StartAsync();
        const string script = "(while [ -e /proc/$$ ]; do :; done; sleep 0.05; echo late; sleep 1000) &";
        var exec = fixture.Engine.Execs.Create(
            await fixture.RunAsync("sleep 1000"),
            new ExecCreateRequest { Cmd = ["/bin/busybox", "sh", "-c", script], AttachStdout = true }
        );
        var session = await fixture.Engine.Execs.StartAsync(exec, new ExecStartRequest(), CancellationToken.None);
        await using var client = new PausingClient();
        client.BeginReading();
        await session!.RunAsync(client, CancellationToken.None).WaitAsync(EngineFixture.Deadline);
        Assert.Equal("late\n"u8.ToArray(), client.Payloads(ShimFrameKind.Stdout));
    }

    [Fact]
    public async Task Observer_that_does_not_read_delays_neither_the_log_nor_others()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("while [ ! -e /tmp/go ]; do sleep 0.02; done; seq 300000; echo end; sleep 1000");
        await using var stuck = new PausingClient();
        await using var quick = new PausingClient();
        quick.BeginReading();
        using var leave = new CancellationTokenSource();
        var observing = (await fixture.Engine.Streams.AttachAsync(container, Output, CancellationToken.None)).RunAsync(stuck, leave.Token);
        var reading = (await fixture.Engine.Streams.AttachAsync(container, Output, CancellationToken.None)).RunAsync(quick, leave.Token);
        await File.WriteAllTextAsync(Path.Combine(fixture.Roots.Mount(container.Id), "tmp/go"), "");
        var last = new LogRequest(true, true, Follow: false, Timestamps: false, null, null, Tail: 1);
        await EngineFixture.UntilAsync("the last line is in the log", () =>
            fixture
                .Engine.Logs.Open(container)
                .ReadAsync(last, CancellationToken.None)
                .ToBlockingEnumerable()
                .Any(line => line.Text.Span.SequenceEqual("end\n"u8))
        );
        await EngineFixture.UntilAsync("the other client has all", () =>
            quick.Payloads(ShimFrameKind.Stdout).AsSpan().EndsWith("\nend\n"u8)
        );
        await leave.CancelAsync();
        await Record.ExceptionAsync(() => Task.WhenAll(observing, reading)); // they may end by the cancellation
    }

    [Fact]
    public async Task Container_that_does_not_read_its_input_can_be_killed()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.CreateAsync("sleep 1000", stdin: true);
        using var client = new DuplexMemory(new string('x', 1 << 20));
        var running = (
            await fixture.Engine.Streams.AttachAsync(container, new AttachRequest(true, true, true, null), CancellationToken.None)
        ).RunAsync(client, CancellationToken.None);
        await fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None);
        await fixture.Engine.Lifecycle.KillAsync(container, "KILL", container.Id, CancellationToken.None);
        Assert.Equal(137, container.State.ExitCode);
        await running.WaitAsync(EngineFixture.Deadline);
    }

    /// <summary>The input arrives before the start and is larger than a pipe.</summary>
    [Fact]
    public async Task Container_starts_while_much_input_is_pending()
    {
        await using var fixture = await EngineFixture.StartAsync();
        for (var round = 0; round < 20; round++)
        {
            var container = await fixture.CreateAsync("wc -c", stdin: true);
            using var client = new DuplexMemory(new string('x', 300_000));
            var running = (
                await fixture.Engine.Streams.AttachAsync(container, new AttachRequest(true, true, true, null), CancellationToken.None)
            ).RunAsync(client, CancellationToken.None);
            await fixture.Engine.Lifecycle.StartAsync(container, CancellationToken.None).WaitAsync(EngineFixture.Deadline);
            await running.WaitAsync(EngineFixture.Deadline);
            Assert.Equal("300000\n", client.Payloads());
        }
    }
}
