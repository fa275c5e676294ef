using System.Net;
using System.Net.Sockets;

namespace Swarm.Rpc.Tests;

/// <summary>
/// Forwards a port to another until it is frozen. After that, no data passes and no connection is closed, as with a
/// disconnected cable.
/// </summary>
internal sealed class FreezableProxy : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private volatile TaskCompletionSource _frozen = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly List<TcpClient> _clients = [];
    private readonly Task _accepting;

    internal FreezableProxy(string target)
    {
        _listener.Start();
        _accepting = AcceptAsync(IPEndPoint.Parse(target));
    }

    internal string Address => _listener.LocalEndpoint.ToString()!;

    internal int Connections => _clients.Count / 2;

    internal void Freeze() => _frozen.TrySetResult();

    /// <summary>Lets new connections pass. The earlier ones stay frozen.</summary>
    internal void Reopen() => _frozen = new();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        _clients.ForEach(client => client.Dispose());
        await Assert.ThrowsAnyAsync<Exception>(() => _accepting);
        _stop.Dispose();
    }

    private async Task AcceptAsync(IPEndPoint target)
    {
        while (true)
        {
            var near = await _listener.AcceptTcpClientAsync(_stop.Token);
            var far = new TcpClient();
            _clients.AddRange([near, far]);
            await far.ConnectAsync(target, _stop.Token);
            _ = PumpAsync(near, far);
            _ = PumpAsync(far, near);
        }
    }

    private async Task PumpAsync(TcpClient from, TcpClient to)
    {
        var (buffer, frozen) = (new byte[16 << 10], _frozen.Task);
        try
        {
            while (await from.GetStream().ReadAsync(buffer, _stop.Token) is var read and > 0)
            {
                if (frozen.IsCompleted)
                {
                    return;
                }

                await to.GetStream().WriteAsync(buffer.AsMemory(0, read), _stop.Token);
            }

            to.Client.Shutdown(SocketShutdown.Send);
        }
        catch (Exception failure) when (failure is IOException or SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // One side has closed the connection.
        }
    }
}
