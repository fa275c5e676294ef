using System.Net.Security;
using System.Security.Authentication;
using Swarm.Api.Client;

namespace Swarm.Cli.Sessions;

public sealed class TlsTransport(EngineEndpoint endpoint, TlsFiles files) : EngineTransport
{
    private readonly EngineTransport _socket = For(endpoint);

    public override async ValueTask<Stream> OpenAsync(CancellationToken cancellation)
    {
        var stream = new SslStream(await _socket.OpenAsync(cancellation));
        try
        {
            await stream.AuthenticateAsClientAsync(files.Options(endpoint.Host), cancellation);
            return stream;
        }
        catch (Exception e)
        {
            await stream.DisposeAsync();
            throw e is AuthenticationException ? new IOException($"TLS with {endpoint} failed: {e.Message}", e) : e;
        }
    }

    public override async ValueTask FinishAsync(Stream connection) => await ((SslStream)connection).ShutdownAsync();
}
