using System.Globalization;
using Swarm.Engine;

namespace Swarm.Api.Client;

/// <summary>Parses and prints sizes like docker.</summary>
public static class HumanSize
{
    private static readonly string[] Decimal = ["B", "kB", "MB", "GB", "TB", "PB"];

    /// <summary>Formats a size with decimal units and three digits, such as 4.26MB.</summary>
    public static string Format(long bytes)
    {
        double size = bytes;
        var unit = 0;
        while (size >= 1000 && unit < Decimal.Length - 1)
        {
            size /= 1000;
            unit++;
        }

        return size.ToString("G3", CultureInfo.InvariantCulture) + Decimal[unit];
    }

    /// <inheritdoc cref="ByteSize.TryParse"/>
    public static bool TryParse(string text, out long bytes) => ByteSize.TryParse(text, out bytes);
}
