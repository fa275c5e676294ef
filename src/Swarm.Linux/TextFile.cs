using System.Text;

namespace Swarm.Linux;

/// <summary>
/// Reads the files that users write: UTF-8, or UTF-16 or UTF-32 with a byte order mark. The readers of .NET replace invalid bytes
/// in silence, which changes passwords.
/// </summary>
public static class TextFile
{
    private const int DefaultMaxBytes = 8 << 20,
        BufferSize = 16 << 10;

    /// <summary>UTF-32 precedes UTF-16, whose mark is the start of its own.</summary>
    private static readonly Encoding[] Encodings =
    [
        new UTF8Encoding(encoderShouldEmitUTF8Identifier: true, throwOnInvalidBytes: true),
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UTF32Encoding(bigEndian: true, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
    ];

    /// <param name="name">The file's name in messages; by default its path.</param>
    /// <exception cref="TextFileException">The content is not text, or is too large.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The user may not read the file.</exception>
    public static string Read(string path, string? name = null, int maxBytes = DefaultMaxBytes)
    {
        if (path.Length == 0)
        {
            throw new FileNotFoundException("the name of a file is empty", path);
        }

        if (Directory.Exists(path))
        {
            throw new TextFileException(name ?? path, line: null, "is a directory");
        }

        using var file = File.OpenRead(path);
        return Read(file, name ?? path, maxBytes);
    }

    /// <summary>Reads a stream to its end.</summary>
    /// <inheritdoc cref="Read(string, string, int)"/>
    public static string Read(Stream input, string name, int maxBytes = DefaultMaxBytes)
    {
        using var content = new MemoryStream();
        var buffer = new byte[BufferSize];
        while (input.Read(buffer) is > 0 and var count)
        {
            if (content.Length + count > maxBytes)
            {
                throw new TextFileException(name, line: null, $"larger than {maxBytes} bytes");
            }

            content.Write(buffer, 0, count);
        }

        return Decode(content.GetBuffer().AsSpan(0, (int)content.Length), name);
    }

    private static string Decode(ReadOnlySpan<byte> content, string name)
    {
        var start = content[..Math.Min(content.Length, sizeof(int))].ToArray();
        var marked = Array.Find(Encodings, encoding => start.AsSpan().StartsWith(encoding.Preamble));
        var encoding = marked ?? Encodings[0];
        var bytes = content[(marked?.Preamble.Length ?? 0)..];
        string text;
        try
        {
            text = encoding.GetString(bytes);
        }
        catch (DecoderFallbackException e)
        {
            var before = Encoding.GetEncoding(encoding.CodePage).GetString(bytes[..Math.Clamp(e.Index, 0, bytes.Length)]);
            throw new TextFileException(name, LineAfter(before), $"invalid {encoding.WebName.ToUpperInvariant()}: save the file as UTF-8");
        }

        // UTF-16 without a mark is also valid UTF-8, in which every other character is NUL.
        if (text.IndexOf('\0', StringComparison.Ordinal) is >= 0 and var nul)
        {
            throw new TextFileException(name, LineAfter(text.AsSpan(0, nul)), "invalid NUL character: save the file as UTF-8");
        }

        return text;
    }

    private static int LineAfter(ReadOnlySpan<char> text) => text.Count('\n') + 1;
}

/// <summary>The content of a user's file cannot be used. The message does not quote it, because it may be a secret.</summary>
/// <param name="line">Starts at 1; <c>null</c> if the fault is in no single line.</param>
public sealed class TextFileException(string file, long? line, string reason)
    : IOException(line is null ? $"{file}: {reason}" : $"{file}:{line}: {reason}")
{
    /// <summary>The message without the file's name.</summary>
    public string Detail { get; } = line is null ? reason : $"line {line}: {reason}";
}
