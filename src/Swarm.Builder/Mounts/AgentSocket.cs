using System.Net.Sockets;
using Swarm.Images;
using Swarm.Images.Archives;

namespace Swarm.Builder.Mounts;

/// <summary>A unix socket that relays to the client's SSH agent while a step runs.</summary>
internal sealed class AgentSocket : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly CancellationTokenSource _stepEnded = new();
    private readonly string _folder;

    /// <param name="folder">Created by this constructor.</param>
    /// <param name="owner">Host ids of the socket's owner.</param>
    public AgentSocket(string folder, (uint Uid, uint Gid) owner, int mode, Func<Stream, CancellationToken, Task> forward)
    {
        _folder = folder;
        Directory.CreateDirectory(folder);
        Path = System.IO.Path.Combine(folder, "agent");
        _listener.Bind(new UnixDomainSocketEndPoint(Path));
        using (var parent = DirectoryCalls.OpenRoot(folder))
        {
            DirectoryCalls.ChangeOwnerAt(parent, "agent"u8, owner.Uid, owner.Gid);
        }

        File.SetUnixFileMode(Path, (UnixFileMode)mode);
        _listener.Listen();
        _ = AcceptAsync(forward);
    }

    public string Path { get; }

    public void Dispose()
    {
        _stepEnded.Cancel();
        _listener.Dispose();
        _stepEnded.Dispose();
        Tree.Delete(_folder);
    }

    private async Task AcceptAsync(Func<Stream, CancellationToken, Task> forward)
    {
        var stepEnded = _stepEnded.Token;
        try
        {
            while (true)
            {
                _ = ServeAsync(await _listener.AcceptAsync(stepEnded), forward, stepEnded);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // The step has ended.
        }
    }

    private static async Task ServeAsync(Socket connection, Func<Stream, CancellationToken, Task> forward, CancellationToken stepEnded)
    {
        await using var stream = new NetworkStream(connection, ownsSocket: true);
        try
        {
            await forward(stream, stepEnded);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or EngineException)
        {
            // The program in the container sees a closed connection, as if the agent had refused.
        }
    }
}
