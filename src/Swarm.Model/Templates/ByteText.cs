using System.Buffers;
using System.Text;

namespace Swarm.Model.Templates;

/// <summary>
/// Go's strings hold any bytes. Here, a byte that is not UTF-8 becomes half of a surrogate pair, which no valid text has. Other encoders
/// replace it with U+FFFD.
/// </summary>
public static class ByteText
{
    private const int FirstLowSurrogate = 0xDC00;

    internal static string Decode(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        while (!bytes.IsEmpty)
        {
            var isValid = Rune.DecodeFromUtf8(bytes, out var rune, out var size) == OperationStatus.Done;
            text.Append(isValid ? rune.ToString() : char.ToString((char)(FirstLowSurrogate + bytes[0])));
            bytes = bytes[(isValid ? size : 1)..];
        }

        return text.ToString();
    }

    public static ReadOnlyMemory<byte> Encode(ReadOnlySpan<char> text)
    {
        var bytes = new ArrayBufferWriter<byte>();
        while (!text.IsEmpty)
        {
            Rune.DecodeFromUtf16(text, out var rune, out var size);
            if (text[0] - FirstLowSurrogate is >= 0x80 and <= 0xFF and var single)
            {
                bytes.Write([(byte)single]);
            }
            else
            {
                bytes.Advance(rune.EncodeToUtf8(bytes.GetSpan(rune.Utf8SequenceLength)));
            }

            text = text[size..];
        }

        return bytes.WrittenMemory;
    }
}
