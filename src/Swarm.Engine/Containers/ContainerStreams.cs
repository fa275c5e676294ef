using System.Buffers.Binary;
using System.Net.Sockets;
using Swarm.Engine.Configuration;
using Swarm.Engine.Records;
using Swarm.Engine.Shim;
using Swarm.Engine.Streams;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <param name="Keys">Sequence that detaches the client; ignored without stdin.</param>
public sealed record AttachRequest(bool Stdin, bool Stdout, bool Stderr, DetachKeys? Keys)
{
    /// <summary>Sends output without the frames that tell stdout from stderr. Terminal output never has them.</summary>
    public bool Raw { get; init; }
}

/// <summary>Connects clients to the input, output and terminal of containers.</summary>
public sealed class ContainerStreams
{
    /// <summary>Bytes of output that may wait on disk for one client.</summary>
    private const long OutputSpoolSize = 256L << 20;

    /// <summary>
    /// Maximum time for which a client that joined a running container may block it when its spool is full.
    /// </summary>
    private static readonly TimeSpan ObserverTimeout = TimeSpan.FromMinutes(1);

    private readonly EngineOptions _options;
    private readonly ContainerStore _store;
    private readonly ContainerEvents _events;
    private readonly TimeProvider _time;

    internal ContainerStreams(EngineOptions options, ContainerStore store, ContainerEvents events, TimeProvider time) =>
        (_options, _store, _events, _time) = (options, store, events, time);

    /// <summary>
    /// Attaches to a running container, or to the next run of a stopped one without missing any of its output.
    /// </summary>
    /// <exception cref="EngineException">409: the container is paused or restarting.</exception>
    public Task<AttachSession> AttachAsync(Container container, AttachRequest request, CancellationToken cancellation) =>
        container.Mailbox.RunAsync(async () =>
        {
            if (container.State.Status is ContainerStatus.Paused)
            {
                throw EngineException.Conflict($"container {container.Id} is paused, unpause the container before attach");
            }

            if (container.State.Status is ContainerStatus.Restarting)
            {
                throw EngineException.Conflict($"container {container.Id} is restarting, wait until the container is running");
            }

            var stdin = request.Stdin && container.Record.Config.OpenStdin;
            var interest =
                (stdin ? ShimInterest.Stdin : 0) | (request.Stdout ? ShimInterest.Stdout : 0) | (request.Stderr ? ShimInterest.Stderr : 0);
            var tty = request.Raw || container.Record.Config.Tty;
            _events.Publish(container, "attach");
            var exit = container.NextExit;
            if (container.State.IsRunning)
            {
                var connection = await ShimConnection.ConnectAsync(_store.Bundle(container.Id), interest, cancellation);
                return new AttachSession(
                    Task.FromResult(connection),
                    OutputTo(tty, isObserver: true),
                    exit,
                    stdin,
                    request.Keys,
                    static () => { }
                );
            }

            var waiting = new PendingAttachment(interest);
            container.Pending.Add(waiting);
            return new AttachSession(waiting.Connected, OutputTo(tty, isObserver: false), exit, stdin, request.Keys, () =>
            {
                container.Pending.Remove(waiting);
                waiting.Complete(null);
            });
        });

    /// <param name="isObserver">The client joined a process that others started, and must not block it forever.</param>
    internal ClientOutputOptions OutputTo(bool isRaw, bool isObserver) =>
        new(isRaw, _options.DataRoot, OutputSpoolSize, isObserver ? ObserverTimeout : Timeout.InfiniteTimeSpan, _time);

    /// <exception cref="EngineException">409: the container is not running.</exception>
    public async Task ResizeAsync(Container container, ushort rows, ushort columns, CancellationToken cancellation)
    {
        if (!container.State.IsRunning || container.Run is not { } run)
        {
            throw EngineException.Conflict($"container {container.Id} is not running");
        }

        await ResizeAsync(run.Control, rows, columns, cancellation);
        _events.Publish(container, "resize", ("height", $"{rows}"), ("width", $"{columns}"));
    }

    internal static async Task ResizeAsync(ShimConnection control, ushort rows, ushort columns, CancellationToken cancellation)
    {
        var size = new byte[4];
        BinaryPrimitives.WriteUInt16BigEndian(size, rows);
        BinaryPrimitives.WriteUInt16BigEndian(size.AsSpan(2), columns);
        try
        {
            await control.SendAsync(ShimFrameKind.Resize, size, cancellation);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw EngineException.Conflict("the process has ended");
        }
    }
}
