using Swarm.Engine.Containers;
using Swarm.Engine.Shim;
using Swarm.Engine.Tests.Containers;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Shim;

/// <summary>The shim delivers all input of a client, even if it can no longer write to that client.</summary>
public sealed class LeavingClientTests
{
    private const string CountInput = "exit $(($(wc -c) / 1000))";

    [Fact]
    public async Task Input_arrives_if_the_client_leaves_before_the_shim_has_replied()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync(CountInput, stdin: true);
        var (exit, shim) = (container.NextExit, container.Run!.ShimPid);

        Assert.True(ChildProcess.Signal(shim, Signal.Stop));
        try
        {
            await EngineFixture.UntilAsync("the shim is stopped", () =>
                File.ReadLines($"/proc/{shim}/status").Contains("State:\tT (stopped)")
            );
            using var client = await ConnectAsync(fixture, container);
            await SendAsync(client, kilobytes: 3);
        }
        finally
        {
            ChildProcess.Signal(shim, Signal.Continue);
        }

        Assert.Equal(3, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
    }

    /// <summary>The input is larger than a pipe, and the process reads it only after more output than a socket holds.</summary>
    [Fact]
    public async Task Input_arrives_if_the_client_leaves_while_the_process_writes()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync($"read -r go; head -c 600000 /dev/zero; {CountInput}", stdin: true);
        var exit = container.NextExit;

        using (var client = await ConnectAsync(fixture, container))
        {
            await UntilAcceptedAsync(client);
            await client.SendAsync(ShimFrameKind.Stdin, "go\n"u8.ToArray(), CancellationToken.None);
            await SendAsync(client, kilobytes: 120);
        }

        Assert.Equal(120, (await exit.WaitAsync(EngineFixture.Deadline)).ExitCode);
    }

    /// <summary>A shim without a free connection would keep the next daemon from starting.</summary>
    [Fact]
    public async Task Clients_that_have_left_a_process_that_never_reads_make_room_for_others()
    {
        await using var fixture = await EngineFixture.StartAsync();
        var container = await fixture.RunAsync("sleep 1000", stdin: true);
        var clients = new List<ShimConnection>();

        // The engine has one connection already.
        while (clients.Count < ShimLoop.MaximumClients - 1)
        {
            clients.Add(await ConnectAsync(fixture, container));
            await UntilAcceptedAsync(clients[^1]);
            await SendAsync(clients[^1], kilobytes: 120);
        }

        clients.ForEach(client => client.Dispose());
        using var next = await ConnectAsync(fixture, container);
        await UntilAcceptedAsync(next);
    }

    /// <summary>A frame waits while the process does not read, and epoll reports the hang-up anyway if output is pending.</summary>
    [Fact]
    public void Disconnection_is_reported_after_the_last_frame_has_been_handled()
    {
        var (shimEnd, clientEnd) = LocalSocket.Pair();
        LocalSocket.Send(clientEnd, ShimFrame.Of(ShimFrameKind.Stdin, "last"u8));
        FileDescriptors.Close(clientEnd);
        var client = new ShimClientConnection(shimEnd);

        Assert.True(client.Receive());
        Assert.True(client.Receive());
        Assert.True(client.TryPeek(out _, out var payload));
        client.Consume(payload.Length);
        Assert.False(client.Receive());
        FileDescriptors.Close(shimEnd);
    }

    private static async Task<ShimConnection> ConnectAsync(EngineFixture fixture, Container container) =>
        Assert.IsType<ShimConnection>(
            await ShimConnection.ConnectAsync(
                fixture.Store.Bundle(container.Id),
                ShimInterest.Stdin | ShimInterest.Stdout,
                CancellationToken.None
            )
        );

    private static async Task UntilAcceptedAsync(ShimConnection client)
    {
        using var limit = new CancellationTokenSource(EngineFixture.Deadline);
        Assert.Equal(ShimFrameKind.Attached, (await client.ReadAsync(limit.Token))?.Kind);
    }

    private static async Task SendAsync(ShimConnection client, int kilobytes)
    {
        foreach (var payload in new byte[kilobytes * 1000].Chunk(ShimFrame.MaximumPayload))
        {
            await client.SendAsync(ShimFrameKind.Stdin, payload, CancellationToken.None);
        }
    }
}
