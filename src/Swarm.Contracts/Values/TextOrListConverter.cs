using System.Text.Json;
using System.Text.Json.Serialization;

namespace Swarm.Engine.Containers.Wire;

/// <summary>Reads lists such as Cmd and Entrypoint, which clients may also send as a single string.</summary>
public sealed class TextOrListConverter : JsonConverter<IReadOnlyList<string>>
{
    public override IReadOnlyList<string>? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.String)
        {
            return [reader.GetString()!];
        }

        if (reader.TokenType != JsonTokenType.StartArray)
        {
            throw new JsonException("expected a string or a list of strings");
        }

        List<string> list = [];
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            list.Add(
                reader.TokenType is JsonTokenType.String or JsonTokenType.Null
                    ? reader.GetString() ?? ""
                    : throw new JsonException("expected a list of strings")
            );
        }

        return list;
    }

    public override void Write(Utf8JsonWriter writer, IReadOnlyList<string> value, JsonSerializerOptions options)
    {
        writer.WriteStartArray();
        foreach (var text in value)
        {
            writer.WriteStringValue(text);
        }

        writer.WriteEndArray();
    }
}
