using System.Globalization;
using System.Text;
using System.Text.Json;
using Swarm.Engine.Records;

namespace Swarm.Engine.Shim;

/// <summary>
/// The exit of a process. The shim writes the JSON itself, to keep the memory of a serializer out of every shim.
/// </summary>
/// <param name="Signal">The signal that killed the process, or 0.</param>
internal sealed record ExitRecord(int ExitCode, int Signal, bool OomKilled, DateTimeOffset FinishedAt)
{
    private const int UnknownExitCode = 255;

    /// <summary>The end was not observed, so no record exists on disk: the host went down, or the shim was killed.</summary>
    public bool IsLost { get; init; }

    /// <summary>Shims of earlier releases write none.</summary>
    public LeaseState Lease { get; init; }

    /// <summary>Returns the record of an end that was not observed.</summary>
    public static ExitRecord Lost(DateTimeOffset now) => new(UnknownExitCode, 0, OomKilled: false, now) { IsLost = true };

    public byte[] ToUtf8() =>
        Encoding.ASCII.GetBytes(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{{\"exitCode\":{ExitCode},\"signal\":{Signal},\"oomKilled\":{(OomKilled ? "true" : "false")},"
                    + $"\"lease\":{(int)Lease},\"finishedAt\":\"{FinishedAt.UtcDateTime:O}\"}}"
            )
        );

    /// <exception cref="JsonException">The text is not an exit record.</exception>
    public static ExitRecord Parse(ReadOnlySpan<byte> utf8)
    {
        var reader = new Utf8JsonReader(utf8);
        using var document = JsonDocument.ParseValue(ref reader);
        var root = document.RootElement;
        return new ExitRecord(
            root.GetProperty("exitCode").GetInt32(),
            root.GetProperty("signal").GetInt32(),
            root.GetProperty("oomKilled").GetBoolean(),
            root.GetProperty("finishedAt").GetDateTimeOffset()
        )
        {
            Lease = root.TryGetProperty("lease", out var lease) ? (LeaseState)lease.GetInt32() : LeaseState.None,
        };
    }
}
