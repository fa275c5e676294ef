using System.Net.Sockets;

namespace Swarm.Registry;

/// <summary>Connects a node of a lab to the machine that pulls for it.</summary>
internal sealed class MachineConnection(LabRoute route, string socket) : IDisposable
{
    public HttpClient Http { get; } =
        new(new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, cancellation) => ConnectAsync(route, socket, cancellation) })
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };

    /// <summary>Returns the address at which the machine serves a registry, or <c>null</c> if the registry runs in the lab.</summary>
    /// <param name="host">The host as in image references.</param>
    /// <param name="own">The registry's own address.</param>
    public async Task<Uri?> RootAsync(string host, Uri own, TimeProvider time, CancellationToken cancellation) =>
        host != RegistryClient.DockerHub && await route.IsInsideAsync(own, time, cancellation)
            ? null
            : new Uri($"http://machine/v2/{Uri.EscapeDataString(host)}/");

    public void Dispose() => Http.Dispose();

    private static async ValueTask<Stream> ConnectAsync(LabRoute route, string path, CancellationToken cancellation)
    {
        var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await connection.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellation);
            return new NetworkStream(connection, ownsSocket: true);
        }
        catch (SocketException e)
        {
            connection.Dispose();

            // Without an inner exception, because messages of failed requests show only the innermost one.
            throw new IOException(
                $"the process that pulls for lab {route.Lab} does not answer ({e.Message}): run 'swarm lab start {route.Lab}'"
            );
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }
}
