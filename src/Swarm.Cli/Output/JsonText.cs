using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Swarm.Model.Templates;

namespace Swarm.Cli.Output;

/// <summary>Writes JSON as Go does: strings and numbers keep the form in which the engine wrote them.</summary>
internal static class JsonText
{
    private static readonly JsonWriterOptions Relaxed = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Puts each element and member on a line of its own; empty objects and lists stay {} and [].</summary>
    public static string Indent(string json, string indentation = "    ")
    {
        var output = new StringBuilder(json.Length * 2);
        var (depth, isInString) = (0, false);
        for (var i = 0; i < json.Length; i++)
        {
            var character = json[i];
            if (isInString)
            {
                output.Append(character);
                if (character == '\\')
                {
                    output.Append(json[++i]);
                }

                isInString = character != '"';
                continue;
            }

            switch (character)
            {
                case ' ' or '\n' or '\r' or '\t':
                    break;
                case '{' or '[':
                    output.Append(character);
                    var next = i + 1;
                    while (char.IsWhiteSpace(json[next]))
                    {
                        next++;
                    }

                    if (json[next] is '}' or ']')
                    {
                        output.Append(json[next]);
                        i = next;
                    }
                    else
                    {
                        NewLine(++depth);
                    }

                    break;
                case '}' or ']':
                    NewLine(--depth);
                    output.Append(character);
                    break;
                case ',':
                    output.Append(character);
                    NewLine(depth);
                    break;
                case ':':
                    output.Append(": ");
                    break;
                default:
                    isInString = character == '"';
                    output.Append(character);
                    break;
            }
        }

        return output.ToString();

        void NewLine(int level) => output.Append('\n').Insert(output.Length, indentation, level);
    }

    public static Dictionary<string, object?> Map(IReadOnlyDictionary<string, string> map) =>
        map.ToDictionary(pair => pair.Key, pair => (object?)pair.Value);

    /// <summary>Writes a value of a template as one line of JSON.</summary>
    public static string Of(object? value)
    {
        if (((value as GoStruct)?.Json ?? value) is JsonElement element)
        {
            return element.GetRawText();
        }

        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, Relaxed))
        {
            Write(writer, value);
        }

        // Go escapes these for pages that embed JSON; they occur in strings only.
        return Encoding
            .UTF8.GetString(buffer.GetBuffer(), 0, (int)buffer.Length)
            .Replace("<", "\\u003c", StringComparison.Ordinal)
            .Replace(">", "\\u003e", StringComparison.Ordinal)
            .Replace("&", "\\u0026", StringComparison.Ordinal);
    }

    /// <summary>The function `json` of docker's templates leaves these characters as they are.</summary>
    public static string WithoutHtmlEscapes(string json) =>
        string.Join(
            @"\\",
            json.Split(@"\\")
                .Select(part =>
                    part.Replace(@"\u003c", "<", StringComparison.OrdinalIgnoreCase)
                        .Replace(@"\u003e", ">", StringComparison.OrdinalIgnoreCase)
                        .Replace(@"\u0026", "&", StringComparison.Ordinal)
                )
        );

    private static void Write(Utf8JsonWriter writer, object? value)
    {
        switch (value)
        {
            case null:
            case not null when TemplateNil.Is(value):
                writer.WriteNullValue();
                break;
            case JsonElement element:
                writer.WriteRawValue(element.GetRawText());
                break;
            case GoStruct fields:
                Write(writer, fields.Json);
                break;
            case TemplateScalar scalar:
                Write(writer, scalar.Value);
                break;
            case TemplateMap map:
                Write(writer, map.Entries.Select(entry => KeyValuePair.Create($"{entry.Key}", entry.Value)));
                break;
            case byte[] bytes:
                writer.WriteBase64StringValue(bytes);
                break;
            case string text:
                writer.WriteStringValue(text);
                break;
            case bool truth:
                writer.WriteBooleanValue(truth);
                break;
            case long number:
                writer.WriteNumberValue(number);
                break;
            case double number:
                writer.WriteNumberValue(number);
                break;
            case IEnumerable<KeyValuePair<string, object?>> members:
                writer.WriteStartObject();
                foreach (var (name, member) in members)
                {
                    writer.WritePropertyName(name);
                    Write(writer, member);
                }

                writer.WriteEndObject();
                break;
            case System.Collections.IEnumerable list:
                writer.WriteStartArray();
                foreach (var item in list)
                {
                    Write(writer, item);
                }

                writer.WriteEndArray();
                break;
            default:
                writer.WriteStringValue(value.ToString());
                break;
        }
    }
}
