using System.Net.Sockets;
using System.Security.Cryptography;

namespace Swarm.Cli.Sessions;

/// <summary>
/// Tells a plugin to stop in the way of docker's client: the plugin connects to an abstract socket, and stops when the connection is
/// closed. A forwarded signal would arrive twice whenever it was sent to the whole process group.
/// </summary>
internal sealed class PluginSocket : IAsyncDisposable
{
    public const string Variable = "DOCKER_CLI_PLUGIN_SOCKET";

    /// <summary>A plugin may start other plugins, which connect too.</summary>
    private const int MaxConnections = 64;

    private const int NameLength = 32;
    private readonly string _name = "docker_cli_" + RandomNumberGenerator.GetHexString(NameLength, lowercase: true);
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _serving;

    public PluginSocket()
    {
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint('\0' + _name));
        listener.Listen();
        _serving = ServeAsync(listener);
    }

    /// <summary>The value of <see cref="Variable"/>, in Go's notation.</summary>
    public string Address => "@" + _name;

    /// <summary>Closes all connections.</summary>
    public async Task CloseAsync()
    {
        await _closed.CancelAsync();
        await _serving;
    }

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        _closed.Dispose();
    }

    private async Task ServeAsync(Socket listener)
    {
        List<Socket> sockets = [listener];
        try
        {
            while (sockets.Count <= MaxConnections)
            {
                sockets.Add(await listener.AcceptAsync(_closed.Token));
            }

            await new TaskCompletionSource().Task.WaitAsync(_closed.Token);
        }
        catch (OperationCanceledException)
        {
            // The plugin is to stop, or has exited.
        }
        finally
        {
            sockets.ForEach(socket => socket.Dispose());
        }
    }
}
