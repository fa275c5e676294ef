using System.Net.Sockets;
using System.Text;
using Swarm.Linux;

namespace Swarm.Api.Client;

/// <summary>Opens the connections of an <see cref="EngineClient"/>. Callers can provide their own transport, for example for TLS.</summary>
public abstract class EngineTransport
{
    /// <exception cref="IOException">The engine cannot be reached.</exception>
    /// <exception cref="SocketException">The engine cannot be reached.</exception>
    public abstract ValueTask<Stream> OpenAsync(CancellationToken cancellation);

    /// <summary>Closes the sending half of a connection. The engine may continue to send.</summary>
    public virtual ValueTask FinishAsync(Stream connection)
    {
        (connection as NetworkStream)?.Socket.Shutdown(SocketShutdown.Send);
        return ValueTask.CompletedTask;
    }

    /// <summary>The engine's address in requests. Only proxies read it.</summary>
    public virtual Uri Address { get; } = new("http://localhost");

    /// <summary>Creates the handler that sends requests. By default, it uses connections of this transport.</summary>
    public virtual SocketsHttpHandler NewHandler() =>
        new()
        {
            UseProxy = false,
            RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
            ConnectCallback = (_, cancellation) => OpenAsync(cancellation),
        };

    /// <summary>Returns the default transport for an endpoint.</summary>
    public static EngineTransport For(EngineEndpoint endpoint) =>
        endpoint.Ssh is { } ssh ? new SshTransport(ssh, endpoint.Host)
        : endpoint.SocketPath is { } path ? new UnixTransport(path)
        : new TcpTransport(endpoint.Host, endpoint.Port);

    /// <summary>Returns a transport that runs ssh for each connection. The remote command must connect its streams to an engine.</summary>
    public static EngineTransport OverSsh(IReadOnlyList<string> arguments) => new SshTransport(arguments);

    private sealed class UnixTransport(string path) : EngineTransport
    {
        public override ValueTask<Stream> OpenAsync(CancellationToken cancellation) => UnixConnection.OpenAsync(path, cancellation);
    }

    private sealed class TcpTransport(string host, int port) : EngineTransport
    {
        public override async ValueTask<Stream> OpenAsync(CancellationToken cancellation) =>
            new NetworkStream(await TcpDialer.ConnectAsync(host, port, cancellation), ownsSocket: true);
    }
}
