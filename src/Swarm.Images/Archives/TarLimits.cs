namespace Swarm.Images.Archives;

/// <summary>Resource limits for untrusted archives.</summary>
public sealed record TarLimits
{
    public static TarLimits Default { get; } = new();

    /// <summary>Maximum size in bytes of a long name or extended header.</summary>
    public int HeaderBytes { get; init; } = 1 << 20;

    public long Entries { get; init; } = 8_000_000;

    /// <summary>Maximum size in bytes of the content of the whole archive.</summary>
    public long TotalBytes { get; init; } = 256L << 30;

    /// <summary>Whether the caller handles <see cref="TarEntry.Sparse"/>. Otherwise such members are refused.</summary>
    public bool AllowsSparse { get; init; }

    /// <summary>Returns the error for a tar archive that passes a limit. Its inner exception tells it from malformed data.</summary>
    internal static InvalidDataException Refusal(string message) => new(message, new NotSupportedException(message));
}
