using System.Text;
using System.Text.Json;
using Swarm.Linux;

namespace Swarm.Engine.Configuration;

/// <summary>Parses the JSON files that users write, such as daemon.json and the client's config.json.</summary>
public static class JsonFile
{
    /// <summary>Returns the root, all of whose strings can be read. An empty text is an empty object, as for Docker.</summary>
    /// <param name="name">The file's name in messages.</param>
    /// <exception cref="TextFileException">The text is not JSON.</exception>
    public static JsonElement Parse(string text, string name)
    {
        var bytes = Encoding.UTF8.GetBytes(string.IsNullOrWhiteSpace(text) ? "{}" : text);
        var reader = new Utf8JsonReader(bytes);
        var valid = 0;
        try
        {
            while (reader.Read())
            {
                // Escapes are only checked when a string is read.
                if (reader.ValueIsEscaped)
                {
                    reader.GetString();
                }

                valid = (int)reader.BytesConsumed;
            }
        }
        catch (JsonException e)
        {
            throw Invalid(bytes, valid, e, name);
        }
        catch (InvalidOperationException)
        {
            var line = LineAt(bytes, (int)reader.TokenStartIndex);
            throw new TextFileException(name, line, @"invalid JSON: a \u escape is only half of a surrogate pair");
        }

        return JsonElement.Parse(bytes);
    }

    /// <summary>Replaces the parser's message, which addresses programmers and counts lines from 0.</summary>
    /// <param name="valid">The number of bytes that were parsed.</param>
    private static TextFileException Invalid(byte[] bytes, int valid, JsonException error, string name)
    {
        var rest = bytes.AsSpan(valid).TrimStart(" \t\r\n"u8);
        if (rest is [(byte)',', .. var after] && after.TrimStart(" \t\r\n"u8) is [(byte)'}' or (byte)']', ..])
        {
            return new TextFileException(
                name,
                LineAt(bytes, bytes.Length - rest.Length),
                "invalid JSON: remove the comma after the last value"
            );
        }

        var reason = rest.IsEmpty ? "the file ends too early" : $"unexpected text in column {error.BytePositionInLine + 1}";
        return new TextFileException(name, error.LineNumber + 1, "invalid JSON: " + reason);
    }

    private static int LineAt(byte[] bytes, int index) => bytes.AsSpan(0, index).Count((byte)'\n') + 1;
}
