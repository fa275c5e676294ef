using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Swarm.Builder;
using Swarm.BuildKit.Protocol;
using Swarm.Images;

namespace Swarm.BuildKit.Sessions;

/// <summary>
/// Sends a folder to the other end: lists all files in the order of their names, and sends the contents that are requested.
/// </summary>
internal sealed class FolderSender
{
    private const int ChunkSize = 256 * 1024;

    /// <summary>Mode bits in Go's notation.</summary>
    private const uint Folder = 1u << 31,
        Link = 1 << 27,
        SetUid = 1 << 23,
        SetGid = 1 << 22,
        Sticky = 1 << 20;

    private readonly ConcurrentDictionary<uint, string> _files = new();
    private readonly SemaphoreSlim _writeLock = new(1);
    private readonly BuildFiles _root;
    private readonly IAsyncStreamReader<Packet> _requests;
    private readonly IAsyncStreamWriter<Packet> _replies;
    private readonly CancellationToken _cancellation;

    private FolderSender(
        BuildFiles root,
        IAsyncStreamReader<Packet> requests,
        IAsyncStreamWriter<Packet> replies,
        CancellationToken cancellation
    ) => (_root, _requests, _replies, _cancellation) = (root, requests, replies, cancellation);

    /// <param name="files">The files of <paramref name="root"/> to list.</param>
    /// <param name="sent">Receives the total number of bytes sent so far.</param>
    /// <exception cref="EngineException">400: the other end reported an error.</exception>
    public static Task SendAsync(
        BuildFiles root,
        IEnumerable<BuildFile> files,
        IAsyncStreamReader<Packet> requests,
        IAsyncStreamWriter<Packet> replies,
        Action<long> sent,
        CancellationToken cancellation
    )
    {
        var sender = new FolderSender(root, requests, replies, cancellation);

        // The receiver starts to request files before the list is complete.
        return Task.WhenAll(sender.ListFilesAsync(files), sender.SendRequestedAsync(sent));
    }

    /// <summary>Sends a whole folder to a client.</summary>
    /// <param name="sent">Receives the total number of bytes sent so far.</param>
    /// <exception cref="EngineException">400: the client reported an error.</exception>
    public static async Task SendAsync(
        ClientSession client,
        Metadata headers,
        BuildFiles root,
        Action<long> sent,
        CancellationToken cancellation
    )
    {
        try
        {
            using var call = new FileSend.FileSendClient(client.Invoker).DiffCopy(headers, cancellationToken: cancellation);
            await SendAsync(root, root.List(), call.ResponseStream, call.RequestStream, sent, cancellation);
            await call.RequestStream.CompleteAsync();
            await call.ResponseStream.MoveNext(cancellation);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            throw new EngineException(400, e.Status.Detail, e);
        }
    }

    public static bool IsHardLink(Stat stat) => stat.LinkName.Length > 0 && (stat.Mode & Link) == 0;

    public static Stat StatOf(BuildFile file) =>
        new()
        {
            Path = file.Path,
            Mode =
                (uint)file.Mode & 0b111_111_111
                | (file.Mode.HasFlag(UnixFileMode.SetUser) ? SetUid : 0)
                | (file.Mode.HasFlag(UnixFileMode.SetGroup) ? SetGid : 0)
                | (file.Mode.HasFlag(UnixFileMode.StickyBit) ? Sticky : 0)
                | (
                    file.IsFolder ? Folder
                    : file.Link is null ? 0
                    : Link
                ),
            Size = file.Size,
            Modified = (file.Modified - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick,
            LinkName = file.Link ?? "",
            Version = file.Version,
        };

    private async Task ListFilesAsync(IEnumerable<BuildFile> files)
    {
        uint id = 0;
        Dictionary<(uint, uint, ulong), string> firstPaths = [];
        foreach (var file in files)
        {
            _files[id++] = file.Path;
            var stat = StatOf(file);
            if (file.SharedInode is { } inode && !firstPaths.TryAdd(inode, file.Path))
            {
                // A regular file with a link name is a hard link.
                (stat.LinkName, stat.Size) = (firstPaths[inode], 0);
            }

            await WriteAsync(new Packet { Kind = Packet.Types.Kind.Stat, Stat = stat });
        }

        await WriteAsync(new Packet { Kind = Packet.Types.Kind.Stat });
    }

    private async Task SendRequestedAsync(Action<long> sent)
    {
        var chunk = new byte[ChunkSize];
        var total = 0L;
        await foreach (var packet in _requests.ReadAllAsync(_cancellation))
        {
            switch (packet.Kind)
            {
                case Packet.Types.Kind.Request when _files.TryGetValue(packet.Id, out var path):
                    await using (var file = _root.Open(path))
                    {
                        for (int read; (read = await file.ReadAsync(chunk, _cancellation)) > 0; sent(total += read))
                        {
                            await WriteAsync(
                                new Packet
                                {
                                    Kind = Packet.Types.Kind.Data,
                                    Id = packet.Id,
                                    Data = ByteString.CopyFrom(chunk, 0, read),
                                }
                            );
                        }
                    }

                    await WriteAsync(new Packet { Kind = Packet.Types.Kind.Data, Id = packet.Id });
                    break;
                case Packet.Types.Kind.Finish:
                    await WriteAsync(new Packet { Kind = Packet.Types.Kind.Finish });
                    return;
                default:
                    throw EngineException.BadRequest(packet.Data.ToStringUtf8());
            }
        }
    }

    private async Task WriteAsync(Packet packet)
    {
        await _writeLock.WaitAsync(_cancellation);
        try
        {
            await _replies.WriteAsync(packet, _cancellation);
        }
        finally
        {
            _writeLock.Release();
        }
    }
}
