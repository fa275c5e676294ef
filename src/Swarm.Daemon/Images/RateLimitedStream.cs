using System.Threading.RateLimiting;

namespace Swarm.Daemon.Images;

/// <summary>Reads a stream at a rate that it shares with the other streams of the same limiter.</summary>
internal sealed class RateLimitedStream(Stream content, RateLimiter limiter) : Stream
{
    /// <summary>Maximum number of bytes for each read, so that all streams of a limiter get their turn.</summary>
    private const int MaxRead = 64 << 10;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(20);

    public override bool CanRead => true;
    public override bool CanSeek => content.CanSeek;
    public override bool CanWrite => false;
    public override long Length => content.Length;

    public override long Position
    {
        get => content.Position;
        set => content.Position = value;
    }

    internal static RateLimiter CreateLimiter(long bytesPerSecond)
    {
        var perPeriod = (int)Math.Clamp(bytesPerSecond * Period.TotalSeconds, 1, int.MaxValue);
        return new TokenBucketRateLimiter(
            new TokenBucketRateLimiterOptions
            {
                ReplenishmentPeriod = Period,
                TokensPerPeriod = perPeriod,
                TokenLimit = Math.Max(perPeriod, MaxRead),
                QueueLimit = int.MaxValue,
            }
        );
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = Math.Min(buffer.Length, MaxRead);
        using var lease = await limiter.AcquireAsync(count, cancellationToken);
        return await content.ReadAsync(buffer[..count], cancellationToken);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override long Seek(long offset, SeekOrigin origin) => content.Seek(offset, origin);

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush() { }

    public override async ValueTask DisposeAsync() => await content.DisposeAsync();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            content.Dispose();
        }

        base.Dispose(disposing);
    }
}
