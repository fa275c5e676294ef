using System.Net.Security;
using System.Net.Sockets;
using Swarm.Linux;

namespace Swarm.Engine.Logs.Forwarding;

/// <summary>A connection to a log receiver, opened on demand and reopened after errors. Not thread-safe.</summary>
/// <param name="tls">Returns the TLS options for addresses that use TLS. Called for each connection.</param>
internal sealed class LogConnection(LogAddress address, Func<SslClientAuthenticationOptions>? tls = null) : IDisposable
{
    private Socket? _socket;
    private Stream? _stream;

    /// <inheritdoc cref="ILogTarget.SendAsync"/>
    public async ValueTask SendAsync(ReadOnlyMemory<byte> message, CancellationToken cancellation)
    {
        if (_socket is { } socket && address.IsStream && socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0)
        {
            Dispose(); // the peer has closed the connection, but a write would still succeed
        }

        try
        {
            if (_socket is null)
            {
                await ConnectAsync(cancellation);
            }

            if (_stream is null)
            {
                await _socket!.SendAsync(message, cancellation);
            }
            else
            {
                await _stream.WriteAsync(message, cancellation);
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        _stream?.Dispose();
        _socket?.Dispose();
        (_stream, _socket) = (null, null);
    }

    private async Task ConnectAsync(CancellationToken cancellation)
    {
        if (address.Protocol is LogProtocol.Unix or LogProtocol.UnixDatagram)
        {
            _socket = new Socket(AddressFamily.Unix, address.IsStream ? SocketType.Stream : SocketType.Dgram, ProtocolType.Unspecified);
            await _socket.ConnectAsync(new UnixDomainSocketEndPoint(address.Host), cancellation);
        }
        else if (address.IsStream)
        {
            _socket = await TcpDialer.ConnectAsync(address.Host, address.Port, cancellation);
        }
        else
        {
            _socket = new Socket(SocketType.Dgram, ProtocolType.Udp);
            await _socket.ConnectAsync(address.Host, address.Port, cancellation);
        }

        _stream = address.IsStream ? new NetworkStream(_socket) : null;
        if (address.Protocol == LogProtocol.Tls)
        {
            var secure = new SslStream(_stream!);
            _stream = secure;
            await secure.AuthenticateAsClientAsync(tls!(), cancellation);
        }
    }
}
