using System.Globalization;
using Swarm.Engine;

namespace Swarm.Lab.Disks;

/// <summary>Limits of a slow disk. Zero means no limit.</summary>
/// <param name="ReadBytes">Bytes read per second.</param>
/// <param name="WriteBytes">Bytes written per second.</param>
/// <param name="Operations">Reads per second, and writes per second. With 50, each one takes 20 ms.</param>
public sealed record DiskSpeed(long ReadBytes, long WriteBytes, int Operations)
{
    /// <summary>With a lower limit, a single block takes longer than a second.</summary>
    public const long MinBytes = 4096;

    /// <summary>Parses values such as `5m`, `5mb` or `5mb/s`. Null means no limit.</summary>
    /// <exception cref="LabException">A value is malformed or too low.</exception>
    public static DiskSpeed Parse(string? read, string? write, int operations) =>
        operations >= 0
            ? new DiskSpeed(Bytes(read), Bytes(write), operations)
            : throw new LabException($"invalid number of operations {operations}: must be 1 or more, or 0 for no limit");

    public override string ToString() =>
        string.Join(
            ", ",
            new[]
            {
                ReadBytes > 0 ? $"reads {Text(ReadBytes)}/s" : "",
                WriteBytes > 0 ? $"writes {Text(WriteBytes)}/s" : "",
                Operations > 0 ? string.Create(CultureInfo.InvariantCulture, $"{Operations} operations/s") : "",
            }.Where(part => part.Length > 0)
        );

    private static long Bytes(string? text) =>
        text is null or "0" ? 0
        : ByteSize.TryParse(text.EndsWith("/s", StringComparison.Ordinal) ? text[..^2] : text, out var bytes) && bytes >= MinBytes ? bytes
        : throw new LabException($"invalid speed '{text}': use 5m for 5 MiB per second, and at least 4k");

    private static string Text(long bytes) =>
        bytes >= 1 << 20
            ? string.Create(CultureInfo.InvariantCulture, $"{bytes / 1048576.0:0.#} MiB")
            : string.Create(CultureInfo.InvariantCulture, $"{bytes / 1024.0:0.#} KiB");
}
