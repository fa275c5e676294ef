using System.Globalization;

namespace Swarm.Engine;

/// <summary>Parses sizes such as 1048576, 64m, 1.5GB or 10 MiB with the grammar of docker's go-units (RAMInBytes).</summary>
public static class ByteSize
{
    private const string Units = "kmgtp";

    /// <summary>Returns bytes. All units are binary, so 1k, 1kB and 1KiB are 1024.</summary>
    public static bool TryParse(string text, out long bytes)
    {
        bytes = 0;
        var trimmed = text.AsSpan().Trim();
        var end = trimmed.LastIndexOfAny("0123456789.") + 1;
        if (
            PowerOf(trimmed[end..].TrimStart()) is not { } power
            || !decimal.TryParse(trimmed[..end], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            || number > (decimal)long.MaxValue / (1L << power)
        )
        {
            return false;
        }

        bytes = (long)(number * (1L << power));
        return true;
    }

    /// <summary>Returns the binary logarithm of a unit, or <c>null</c> if it is unknown.</summary>
    private static int? PowerOf(ReadOnlySpan<char> unit)
    {
        if (unit.IsEmpty || unit.Equals("b", StringComparison.OrdinalIgnoreCase))
        {
            return 0;
        }

        var index = Units.IndexOf(char.ToLowerInvariant(unit[0]), StringComparison.Ordinal);
        var hasValidEnd =
            unit.Length == 1
            || unit[1..].Equals("b", StringComparison.OrdinalIgnoreCase)
            || unit[1..].Equals("ib", StringComparison.OrdinalIgnoreCase);
        return index >= 0 && hasValidEnd ? 10 * (index + 1) : null;
    }
}
