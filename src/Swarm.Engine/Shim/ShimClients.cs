using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>The shim's clients by descriptor, and broadcasts to them.</summary>
/// <param name="onDrop">Called for each dropped client before its descriptor is closed.</param>
internal sealed class ShimClients(Action<ShimClientConnection> onDrop)
{
    private readonly Dictionary<int, ShimClientConnection> _clients = [];

    public int Count => _clients.Count;

    public IReadOnlyCollection<ShimClientConnection> All => _clients.Values;

    /// <summary>Whether a client has pending data. The process's output is not read meanwhile.</summary>
    public bool AnyPending
    {
        get
        {
            foreach (var client in _clients.Values)
            {
                if (client.HasPending)
                {
                    return true;
                }
            }

            return false;
        }
    }

    public ShimClientConnection? Find(int fd) => _clients.GetValueOrDefault(fd);

    public void Add(ShimClientConnection client) => _clients.Add(client.Descriptor, client);

    public void Drop(ShimClientConnection client)
    {
        _clients.Remove(client.Descriptor);
        onDrop(client);
        FileDescriptors.Close(client.Descriptor);
    }

    /// <summary>Drops the clients that meet a condition. Clients that connect meanwhile are not checked.</summary>
    public void DropWhere(Predicate<ShimClientConnection> condition)
    {
        foreach (var client in _clients.Values.ToArray())
        {
            if (condition(client))
            {
                Drop(client);
            }
        }
    }

    /// <summary>Sends a frame. Returns `false` if the socket has failed.</summary>
    public static bool Send(ShimClientConnection client, ShimFrameKind kind, ReadOnlySpan<byte> payload) =>
        client.Send(ShimFrame.Of(kind, payload));

    public void Announce(ShimInterest interest, ShimFrameKind kind, ReadOnlySpan<byte> payload) =>
        Broadcast(interest, ShimFrame.Of(kind, payload));

    public void Broadcast(ShimInterest interest, ReadOnlySpan<byte> frame)
    {
        List<ShimClientConnection>? gone = null;
        foreach (var client in _clients.Values)
        {
            if (client.Interest.HasFlag(interest) && !client.Send(frame))
            {
                (gone ??= []).Add(client);
            }
        }

        gone?.ForEach(Drop);
    }

    /// <summary>
    /// Notifies clients that the log has grown. A full socket is skipped, because it already holds unread
    /// notifications.
    /// </summary>
    public void NotifyLogReaders()
    {
        Span<byte> frame = stackalloc byte[ShimFrame.HeaderSize];
        ShimFrame.WriteHeader(frame, ShimFrameKind.Logged, 0);
        foreach (var client in _clients.Values)
        {
            if (client.Interest.HasFlag(ShimInterest.Log))
            {
                LocalSocket.Send(client.Descriptor, frame);
            }
        }
    }
}
