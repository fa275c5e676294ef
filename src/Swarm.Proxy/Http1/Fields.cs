using System.Buffers;
using System.Collections.Frozen;
using System.Globalization;
using System.Text;
using Microsoft.Extensions.Primitives;

namespace Swarm.Proxy.Http1;

/// <summary>The syntax of header fields and chunks (RFC 9110, section 5; RFC 9112). Latin-1 passes every byte unchanged.</summary>
internal static class Fields
{
    /// <summary>The limits of the headers of a request or a response. A Kerberos ticket alone can have 64,000 bytes.</summary>
    internal const int MaxBytes = 128 << 10,
        MaxCount = 1000;

    private static readonly SearchValues<char> TokenCharacters = SearchValues.Create(
        "!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
    );

    private static readonly SearchValues<char> Controls = SearchValues.Create([
        .. Enumerable.Range(0, 128).Select(code => (char)code).Where(one => char.IsControl(one) && one != '\t'),
    ]);

    private static readonly FrozenSet<string> OfOneHop = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        ["Connection", "Content-Length", "HTTP2-Settings", "Keep-Alive", "Proxy-Connection", "TE", "Transfer-Encoding", "Upgrade"]
    );

    internal static bool Is(this string name, string other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);

    internal static bool IsToken(string text) => text.Length > 0 && !text.AsSpan().ContainsAnyExcept(TokenCharacters);

    /// <summary>
    /// Returns whether a field is copied. The proxy writes those of the connection and the framing itself (section 7.6.1).
    /// </summary>
    internal static bool IsCopied(string name, StringValues connection) =>
        IsToken(name) && !OfOneHop.Contains(name) && (!connection.Lists(name) || name.Is("Host"));

    /// <summary>Returns whether a client's field must not reach a task, which would trust it. CGI treats `_` and `-` alike.</summary>
    /// <remarks>CGI also turns Proxy into the variable HTTP_PROXY (CVE-2016-5385).</remarks>
    internal static bool IsReserved(string field) =>
        field.Replace('_', '-') is var name
        && (
            name.StartsWith("X-Forwarded-", StringComparison.OrdinalIgnoreCase)
            || name.Is("Forwarded")
            || name.Is("X-Real-IP")
            || name.Is("Proxy")
        );

    /// <summary>Replaces control characters with spaces (section 5.5).</summary>
    internal static string Printable(string value) =>
        value.AsSpan().ContainsAny(Controls) ? string.Concat(value.Select(one => Controls.Contains(one) ? ' ' : one)) : value;

    internal static bool Lists(this StringValues values, string token)
    {
        foreach (var value in values)
        {
            foreach (var range in value.AsSpan().Split(','))
            {
                if (value.AsSpan(range).Trim(" \t").Equals(token, StringComparison.OrdinalIgnoreCase))
                {
                    return true;
                }
            }
        }

        return false;
    }

    internal static void WriteLine(this IBufferWriter<byte> output, params ReadOnlySpan<string> parts)
    {
        foreach (var part in parts)
        {
            output.Advance(Encoding.Latin1.GetBytes(part, output.GetSpan(part.Length)));
        }

        output.Write("\r\n"u8);
    }

    internal static void WriteField(this IBufferWriter<byte> output, string name, StringValues values)
    {
        foreach (var value in values)
        {
            output.WriteLine(name, ": ", Printable(value ?? ""));
        }
    }

    internal static void WriteChunkSize(this IBufferWriter<byte> output, long size) =>
        output.WriteLine(size.ToString("x", CultureInfo.InvariantCulture));
}
