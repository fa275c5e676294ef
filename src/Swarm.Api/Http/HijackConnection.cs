using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Swarm.Linux;

namespace Swarm.Api.Http;

internal static class HijackConnections
{
    internal static void UseHijack(this ListenOptions listen, TimeProvider time) =>
        listen.Use(next =>
            async connection =>
            {
                using var hijackable = new HijackConnection(connection, time);
                await next(hijackable);
            }
        );
}

/// <summary>
/// Wraps the socket's connection before HTTP sees it. Once the connection is hijacked, HTTP is not notified when the client
/// closes its sending half, and it cannot abort pending output. Kestrel closes the socket after HTTP has returned and all output is sent.
/// </summary>
internal sealed class HijackConnection : ConnectionContext, IDisposable
{
    private readonly ConnectionContext _socket;
    private readonly CancellationTokenSource _httpClosed = new();

    /// <summary>Never disposed, because the watch may cancel it after the connection has been disposed.</summary>
    private readonly CancellationTokenSource _hungUp = new();
    private readonly CancellationTokenRegistration _registration;
    private volatile bool _taken;

    /// <summary>
    /// Interval of the checks whether a client that has closed its sending half is still connected. The kernel has no event for this.
    /// </summary>
    private static readonly TimeSpan PeerCheckInterval = TimeSpan.FromMilliseconds(500);
    private readonly CancellationTokenSource _disposed = new();
    private readonly TimeProvider _time;

    internal HijackConnection(ConnectionContext socket, TimeProvider time)
    {
        (_socket, _time) = (socket, time);
        ConnectionClosed = _httpClosed.Token;
        Features.Set(this);
        _registration = socket.ConnectionClosed.UnsafeRegister(static state => ((HijackConnection)state!).SocketClosed(), this);
    }

    internal bool IsTaken => _taken;

    /// <summary>Cancelled when the client of a Unix socket has closed both halves. Its last input may still be unread.</summary>
    internal CancellationToken HungUp => _hungUp.Token;

    /// <summary>The socket, or <c>null</c> if the connection uses TLS.</summary>
    internal Socket? PlainSocket => Features.Get<ITlsConnectionFeature>() is null ? Features.Get<IConnectionSocketFeature>()?.Socket : null;

    public override string ConnectionId
    {
        get => _socket.ConnectionId;
        set => _socket.ConnectionId = value;
    }

    public override IFeatureCollection Features => _socket.Features;

    public override IDictionary<object, object?> Items
    {
        get => _socket.Items;
        set => _socket.Items = value;
    }

    public override IDuplexPipe Transport
    {
        get => _socket.Transport;
        set => _socket.Transport = value;
    }

    public override CancellationToken ConnectionClosed { get; set; }

    public override EndPoint? LocalEndPoint
    {
        get => _socket.LocalEndPoint;
        set => _socket.LocalEndPoint = value;
    }

    public override EndPoint? RemoteEndPoint
    {
        get => _socket.RemoteEndPoint;
        set => _socket.RemoteEndPoint = value;
    }

    public override void Abort(ConnectionAbortedException abortReason)
    {
        if (!_taken)
        {
            _socket.Abort(abortReason);
        }
    }

    public void Dispose()
    {
        _registration.Dispose();
        _disposed.Cancel();
        _disposed.Dispose();
        _httpClosed.Dispose();
    }

    internal HijackedStream Take()
    {
        _taken = true;
        return new HijackedStream(_socket.Transport);
    }

    /// <summary>
    /// Called when the client has closed its sending half. HTTP would treat it as disconnected, but it may still wait for the response.
    /// </summary>
    private void SocketClosed()
    {
        if (PlainSocket is { AddressFamily: AddressFamily.Unix } socket)
        {
            _ = WatchPeerAsync(socket, endsHttp: !_taken);
        }
        else if (!_taken)
        {
            // For TCP, there is no way to tell whether the other end still reads.
            _httpClosed.Cancel();
        }
    }

    private async Task WatchPeerAsync(Socket socket, bool endsHttp)
    {
        try
        {
            while (!LocalSocket.IsHungUp(socket.SafeHandle))
            {
                await Task.Delay(PeerCheckInterval, _time, _disposed.Token);
            }

            await _hungUp.CancelAsync();
            if (endsHttp)
            {
                await _httpClosed.CancelAsync();
            }
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException)
        {
            // The connection has ended.
        }
    }
}
