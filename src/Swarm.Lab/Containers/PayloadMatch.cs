using System.Text;

namespace Swarm.Lab.Containers;

/// <summary>Writes the conditions of nftables for the first bytes of a packet's data.</summary>
public static class PayloadMatch
{
    /// <summary>Older kernels compare only the first 255 bytes from the TCP header on.</summary>
    public const int MaxPath = 200;

    /// <summary>The longest piece that one comparison takes, in bytes.</summary>
    private const int MaxPiece = 16;

    /// <summary>The words of a TCP header without options, and with timestamps. `@ih` skips any header, but needs Linux 5.16.</summary>
    private static readonly int[] HeaderWords = [5, 8];

    public static IReadOnlyList<string> Methods { get; } = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

    /// <param name="offset">The bytes between the start of the transport header and the data.</param>
    public static string At(int offset, byte[] data) =>
        string.Join(
            ' ',
            data.Chunk(MaxPiece)
                .Select((piece, i) => $"@th,{(offset + (i * MaxPiece)) * 8},{piece.Length * 8} 0x{Convert.ToHexStringLower(piece)}")
        );

    /// <summary>Returns the rules that apply statements to the TCP packets whose data begins with a text.</summary>
    public static string Rules(string text, string statements) =>
        string.Join('\n', HeaderWords.Select(words => $"tcp doff {words} {At(words * 4, Encoding.ASCII.GetBytes(text))} {statements}"));

    /// <summary>Returns the rules for the requests of HTTP/1 whose path begins with the given one.</summary>
    public static string RequestRules(string path, string statements) =>
        string.Join('\n', Methods.Select(method => Rules($"{method} {path}", statements)));
}
