namespace Swarm.Linux;

/// <summary>
/// Reads the files that users write: UTF-8, or UTF-16 or UTF-32 with a byte order mark. The readers of .NET replace invalid bytes
/// in silence, which changes passwords.
/// </summary>
public static class TextFile
{
    private const int DefaultMaxBytes = 8 << 20,
        BufferSize = 16 << 10;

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

        return Decode(content, name);
    }

    private static string Decode(MemoryStream content, string name)
    {
        content.Position = 0;
        using var reader = new StreamReader(content);
        var text = reader.ReadToEnd();

        // The replacement of invalid bytes does not encode to those bytes.
        var encoding = reader.CurrentEncoding;
        var bytes = content.ToArray().AsSpan();
        bytes = bytes.StartsWith(encoding.Preamble) ? bytes[encoding.Preamble.Length..] : bytes;
        var encoded = encoding.GetBytes(text);
        if (!bytes.SequenceEqual(encoded))
        {
            var before = encoding.GetString(bytes[..bytes.CommonPrefixLength(encoded)]);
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
