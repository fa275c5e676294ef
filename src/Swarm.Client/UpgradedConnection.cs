namespace Swarm.Api.Client;

/// <summary>A connection that carries the streams of a container or a build session instead of HTTP.</summary>
/// <param name="isMultiplexed">Whether stdout and stderr are multiplexed, see <see cref="LogFrames"/>.</param>
public sealed class UpgradedConnection(Stream stream, bool isMultiplexed, EngineTransport transport) : IAsyncDisposable
{
    public Stream Stream { get; } = stream;
    public bool IsMultiplexed { get; } = isMultiplexed;

    /// <summary>Closes the input. The output can still be read.</summary>
    public ValueTask FinishInputAsync() => transport.FinishAsync(Stream);

    public ValueTask DisposeAsync() => Stream.DisposeAsync();
}
