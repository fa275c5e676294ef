using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Swarm.BuildKit.Protocol;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.BuildKit.Builds;

/// <summary>
/// The progress of a build, for a single listener. A slow listener slows the build down. Without a listener, updates that
/// do not fit into the queue are lost.
/// </summary>
/// <param name="build">The build's name, which makes the ids of its vertexes unique.</param>
public sealed class BuildProgress(string build, TimeProvider time)
{
    private const int MaxQueued = 4096;

    /// <summary>Size limit of one message, in bytes.</summary>
    private const int MaxMessageSize = 1 << 20;

    /// <summary>Pause between messages. Clients refresh their output ten times a second.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    private readonly Channel<StatusResponse> _updates = Channel.CreateBounded<StatusResponse>(MaxQueued);
    private volatile bool _hasListener;
    private volatile bool _hadListener;

    /// <summary>Whether somebody has begun to listen. Updates go to that listener only.</summary>
    public bool HadListener => _hadListener;

    /// <summary>The progress so far, for the history. It is empty again after <see cref="End"/>, to free its memory.</summary>
    public BuildLog Log { get; private set; } = new();

    /// <summary>
    /// Sends updates until the build ends. Updates that arrive during a pause are merged into the next message. Without the
    /// pause, the server's HTTP/2 writer would spin until the next message is complete and take a CPU core from the build.
    /// </summary>
    public async Task ListenAsync(Func<StatusResponse, Task> send, CancellationToken cancellation)
    {
        _hasListener = _hadListener = true;
        try
        {
            var reader = _updates.Reader;
            while (await reader.WaitToReadAsync(cancellation))
            {
                var all = new StatusResponse();
                for (var size = 0; size < MaxMessageSize && reader.TryRead(out var update); size += update.CalculateSize())
                {
                    all.MergeFrom(update);
                }

                await send(all);
                await Task.WhenAny(reader.Completion, Task.Delay(Pause, time, cancellation));
            }
        }
        finally
        {
            _hasListener = false;
            while (_updates.Reader.TryRead(out _))
            {
                // Draining the queue unblocks its writers.
            }
        }
    }

    public void End()
    {
        _updates.Writer.TryComplete();
        Log.End();
        Log = new BuildLog();
    }

    /// <summary>Runs an operation that the build can do without. Its line shows a failure, which goes no further.</summary>
    public async Task TryAsync(string name, Func<Action<string, long>, Task> work)
    {
        try
        {
            await ShowAsync(name, async report =>
            {
                await work(report);
                return true;
            });
        }
        catch (Exception e) when (e is EngineException or RegistryException or InvalidDataException or IOException)
        {
            // The line has the message.
        }
    }

    /// <summary>Runs an operation that clients show as one line.</summary>
    public async Task<T> ShowAsync<T>(string name, Func<Action<string, long>, Task<T>> work)
    {
        var vertex = new Vertex
        {
            Digest = Id(name),
            Name = name,
            Started = Now,
        };
        VertexStatus? last = null;
        await SendAsync(vertex);
        try
        {
            return await work(Report);
        }
        catch (Exception e)
        {
            vertex.Error = e.Message;
            throw;
        }
        finally
        {
            vertex.Completed = Now;
            if (last is not null)
            {
                last.Completed = Now;
                await SendAsync(new StatusResponse { Statuses = { last } });
            }

            await SendAsync(vertex);
        }

        void Report(string id, long bytes)
        {
            last = new VertexStatus
            {
                Id = id,
                Vertex = vertex.Digest,
                Current = bytes,
                Timestamp = Now,
                Started = vertex.Started,
            };
            TrySend(last.Clone());
        }
    }

    public string Id(string name) => Digest.Of(Encoding.UTF8.GetBytes($"{build}\n{name}")).ToString();

    public Timestamp Now => Timestamp.FromDateTimeOffset(time.GetUtcNow());

    public ValueTask SendAsync(Vertex vertex) => SendAsync(new StatusResponse { Vertexes = { vertex.Clone() } });

    public ValueTask SendAsync(VertexWarning warning) => SendAsync(new StatusResponse { Warnings = { warning } });

    public ValueTask LogAsync(string vertex, bool isError, ReadOnlyMemory<byte> text) =>
        SendAsync(
            new StatusResponse
            {
                Logs =
                {
                    new VertexLog
                    {
                        Vertex = vertex,
                        Timestamp = Now,
                        Stream = isError ? 2 : 1,
                        Msg = ByteString.CopyFrom(text.Span),
                    },
                },
            }
        );

    public void Pulled(string vertex, PullProgress progress)
    {
        if (progress.Id.Length > 0)
        {
            var name = string.Create(CultureInfo.InvariantCulture, $"{progress.Status.ToLowerInvariant()} {progress.Id}");
            var isComplete = progress.Total == 0 || progress.Current >= progress.Total;
            TrySend(
                new VertexStatus
                {
                    Id = name,
                    Vertex = vertex,
                    Current = progress.Current,
                    Total = progress.Total,
                    Timestamp = Now,
                    Started = Now,
                    Completed = isComplete ? Now : null,
                }
            );
        }
    }

    private void TrySend(VertexStatus status) => _updates.Writer.TryWrite(new StatusResponse { Statuses = { status } });

    private async ValueTask SendAsync(StatusResponse update)
    {
        Log.Add(update);
        if (!_updates.Writer.TryWrite(update) && _hasListener)
        {
            await _updates.Writer.WriteAsync(update);
        }
    }
}
