using System.Numerics;

namespace Swarm.Security.Tokens;

/// <summary>Encodes numbers with the digits of Docker's tokens and IDs (0-9, a-z) at a fixed width.</summary>
internal static class Base36
{
    private const string Digits = "0123456789abcdefghijklmnopqrstuvwxyz";

    internal static string Write(ReadOnlySpan<byte> bigEndian, int width)
    {
        var value = new BigInteger(bigEndian, isUnsigned: true, isBigEndian: true);
        Span<char> chars = stackalloc char[width];
        for (var i = width - 1; i >= 0; i--)
        {
            value = BigInteger.DivRem(value, Digits.Length, out var digit);
            chars[i] = Digits[(int)digit];
        }

        return new string(chars);
    }

    /// <returns><c>null</c> if the text contains an invalid character.</returns>
    internal static BigInteger? Read(string digits)
    {
        var value = BigInteger.Zero;
        foreach (var c in digits)
        {
            var digit = Digits.IndexOf(c, StringComparison.Ordinal);
            if (digit < 0)
            {
                return null;
            }

            value = (value * Digits.Length) + digit;
        }

        return value;
    }
}
