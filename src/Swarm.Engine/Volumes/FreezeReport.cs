using System.Globalization;
using System.Text;

namespace Swarm.Engine.Volumes;

/// <summary>Tells a client how the containers are frozen, in a block before the exported archives (docs/reference/backups.md).</summary>
/// <param name="Duration">The time for which they were frozen, or <c>null</c> if they stay so until the export ends.</param>
/// <param name="Reason">Why they stay frozen.</param>
public sealed record FreezeReport(TimeSpan? Duration, string Reason)
{
    private const int BlockSize = 1024;

    private static ReadOnlySpan<byte> Mark => "swarm-freeze/1\n"u8;

    /// <summary>Reads the report, after which the export continues with its archives.</summary>
    /// <exception cref="IOException">The export does not begin with one.</exception>
    public static async Task<FreezeReport> ReadAsync(Stream export, CancellationToken cancellation)
    {
        var block = new byte[BlockSize];
        await export.ReadExactlyAsync(block, cancellation);
        if (!block.StartsWith(Mark))
        {
            throw new IOException("the export has no report on the freeze");
        }

        var lines = Encoding.UTF8.GetString(block.AsSpan(Mark.Length)).TrimEnd('\0').Split('\n', 2);
        var hasEnded = uint.TryParse(lines[0], CultureInfo.InvariantCulture, out var milliseconds);
        return new FreezeReport(hasEnded ? TimeSpan.FromMilliseconds(milliseconds) : null, lines[^1]);
    }

    internal void WriteTo(Stream output)
    {
        var block = new byte[BlockSize];
        Mark.CopyTo(block);

        // This cuts a long reason between two characters.
        System.Text.Unicode.Utf8.FromUtf16($"{(long?)Duration?.TotalMilliseconds}\n{Reason}", block.AsSpan(Mark.Length), out _, out _);
        output.Write(block);
    }
}
