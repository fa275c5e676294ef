using Swarm.Api.Http;

namespace Swarm.BuildKit.Connections;

/// <summary>A connection that signals when it has been closed.</summary>
public sealed class MonitoredStream(Stream connection) : ConnectionStream
{
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when either end has closed the connection.</summary>
    public Task Closed => _closed.Task;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await connection.ReadAsync(buffer, cancellationToken);
        if (read == 0 && buffer.Length > 0)
        {
            _closed.TrySetResult();
        }

        return read;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        connection.WriteAsync(buffer, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        _closed.TrySetResult();
        base.Dispose(disposing);
    }
}
