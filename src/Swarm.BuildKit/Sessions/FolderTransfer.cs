using Grpc.Core;
using Swarm.Builder.ClientFolders;
using Swarm.BuildKit.Protocol;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;

namespace Swarm.BuildKit.Sessions;

/// <summary>Reads a folder of the client. The client first lists all files and then sends the contents that are requested.</summary>
internal sealed class FolderTransfer
{
    /// <summary>Bytes between two reports of progress.</summary>
    private const long ReportInterval = 1 << 20;

    private const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>Mode bits in Go's notation.</summary>
    private const uint Folder = 1u << 31,
        Link = 1 << 27,
        Device = 1 << 26,
        Pipe = 1 << 25,
        Socket = 1 << 24,
        SetUid = 1 << 23,
        SetGid = 1 << 22,
        Characters = 1 << 21,
        Sticky = 1 << 20,
        Irregular = 1 << 19;

    private readonly AsyncDuplexStreamingCall<Packet, Packet> _call;
    private readonly CancellationToken _cancellation;
    private readonly List<ListedFile> _files = [];

    /// <summary>The client's id of each of <see cref="_files"/>.</summary>
    private readonly List<uint> _ids = [];

    private FolderTransfer(AsyncDuplexStreamingCall<Packet, Packet> call, CancellationToken cancellation) =>
        (_call, _cancellation) = (call, cancellation);

    /// <param name="ignored">Patterns of files that the receiver does not see.</param>
    /// <param name="received">Receives the total number of bytes received so far.</param>
    /// <exception cref="EngineException">400: the client reported an error.</exception>
    public static async Task RunAsync(
        ClientSession session,
        Metadata request,
        IgnoreList ignored,
        IFolderReceiver receiver,
        Action<long> received,
        CancellationToken cancellation
    )
    {
        try
        {
            using var call = new FileSync.FileSyncClient(session.Invoker).DiffCopy(request, cancellationToken: cancellation);
            var transfer = new FolderTransfer(call, cancellation);
            await transfer.ListAsync(ignored);
            await transfer.FetchAsync(await receiver.SelectAsync(transfer._files, cancellation), receiver, received);
            await transfer.EndAsync();
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.Cancelled)
        {
            throw new EngineException(400, e.Status.Detail, e);
        }
    }

    private async Task ListAsync(IgnoreList ignored)
    {
        var sizes = new Dictionary<string, long>();
        var included = new IncludedFiles<(uint Id, ListedFile File)>(ignored);
        for (uint id = 0; await ReadAsync() is { Stat: { } stat }; id++)
        {
            if (id >= TarLimits.Default.Entries)
            {
                throw EngineException.BadRequest($"the context has more than {TarLimits.Default.Entries} files");
            }

            if (TypeOf(stat.Mode) is not { } type)
            {
                continue;
            }

            // The client reports no size for additional hard links to a file.
            var size = type == TarEntryType.File ? sizes[stat.Path] = sizes.GetValueOrDefault(stat.LinkName, stat.Size) : 0;
            foreach (var next in included.Add((id, Describe(stat, type, size)), stat.Path, type == TarEntryType.Directory))
            {
                _ids.Add(next.Id);
                _files.Add(next.File);
            }
        }
    }

    /// <summary>Requests all files at once. Flow control holds back the requests that the client has no room for.</summary>
    private async Task FetchAsync(IReadOnlyList<int> wanted, IFolderReceiver receiver, Action<long> received)
    {
        var requesting = Task.Run(RequestAsync, CancellationToken.None);
        try
        {
            await ReceiveAsync(wanted.ToDictionary(at => _ids[at]), receiver, received);
        }
        catch
        {
            // The failure of the requests is a consequence of this one.
            _call.Dispose();
            await requesting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        await requesting;

        async Task RequestAsync()
        {
            foreach (var at in wanted)
            {
                await _call.RequestStream.WriteAsync(new Packet { Kind = Packet.Types.Kind.Request, Id = _ids[at] });
            }
        }
    }

    /// <param name="pending">Positions of the incomplete files, by their ids.</param>
    private async Task ReceiveAsync(Dictionary<uint, int> pending, IFolderReceiver receiver, Action<long> received)
    {
        var (total, reported) = (0L, 0L);
        while (pending.Count > 0)
        {
            var packet = await ReadAsync();
            if (packet.Kind != Packet.Types.Kind.Data || !pending.TryGetValue(packet.Id, out var at))
            {
                throw EngineException.BadRequest("the client sent a file that was not requested");
            }

            receiver.Write(at, packet.Data.Span);
            if (packet.Data.IsEmpty)
            {
                pending.Remove(packet.Id);
            }

            total += packet.Data.Length;
            if (total - reported >= ReportInterval || pending.Count == 0)
            {
                received(reported = total);
            }
        }
    }

    private async Task EndAsync()
    {
        await _call.RequestStream.WriteAsync(new Packet { Kind = Packet.Types.Kind.Finish });
        if (await ReadAsync() is not { Kind: Packet.Types.Kind.Finish })
        {
            throw EngineException.BadRequest("the client sent a file that was not requested");
        }

        await _call.RequestStream.CompleteAsync();
    }

    /// <summary>Reads the next packet. The token of the call cancels it; one for each packet would cost a registration.</summary>
    private async ValueTask<Packet> ReadAsync()
    {
        try
        {
            if (!await _call.ResponseStream.MoveNext(CancellationToken.None))
            {
                throw EngineException.BadRequest("the client closed the connection before it had sent all files");
            }
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.Cancelled && _cancellation.IsCancellationRequested)
        {
            throw new OperationCanceledException(e.Message, e, _cancellation);
        }

        var packet = _call.ResponseStream.Current;
        return packet.Kind == Packet.Types.Kind.Error ? throw EngineException.BadRequest(packet.Data.ToStringUtf8()) : packet;
    }

    /// <summary>Returns <c>null</c> for a type that images do not support.</summary>
    private static TarEntryType? TypeOf(uint mode) =>
        (mode & (Folder | Link | Device | Pipe | Socket | Characters | Irregular)) switch
        {
            0 => TarEntryType.File,
            Folder => TarEntryType.Directory,
            Link => TarEntryType.SymbolicLink,
            Device => TarEntryType.BlockDevice,
            Device | Characters => TarEntryType.CharacterDevice,
            Pipe => TarEntryType.Fifo,
            _ => null,
        };

    private static ListedFile Describe(Stat stat, TarEntryType type, long size)
    {
        var mode =
            (UnixFileMode)(stat.Mode & 0b111_111_111)
            | ((stat.Mode & SetUid) != 0 ? UnixFileMode.SetUser : 0)
            | ((stat.Mode & SetGid) != 0 ? UnixFileMode.SetGroup : 0)
            | ((stat.Mode & Sticky) != 0 ? UnixFileMode.StickyBit : 0);
        var (seconds, nanoseconds) = Math.DivRem(stat.Modified, NanosecondsPerSecond);
        return new ListedFile(
            stat.Path,
            type,
            (int)mode,
            size,
            nanoseconds < 0 ? new TarTime(seconds - 1, (int)(nanoseconds + NanosecondsPerSecond)) : new TarTime(seconds, (int)nanoseconds),
            type == TarEntryType.SymbolicLink ? stat.LinkName : "",
            (uint)stat.DeviceMajor,
            (uint)stat.DeviceMinor
        )
        {
            Version = stat.Version,
        };
    }
}
