using System.Text.Json;

namespace Swarm.Registry;

/// <summary>Bounds the objects that a JSON document becomes. Three bytes, as in `{},`, can take a hundred in memory.</summary>
public static class JsonLimit
{
    /// <summary>Counts the objects, lists and scalars of a document without building them.</summary>
    /// <exception cref="JsonException">The document has more values, or could not be counted because it is malformed.</exception>
    public static void Check(ReadOnlySpan<byte> json, int maxValues)
    {
        // A value and its separator take at least two bytes.
        if (json.Length / 2 < maxValues)
        {
            return;
        }

        var reader = new Utf8JsonReader(json);
        for (var values = 0; reader.Read(); )
        {
            var isValue = reader.TokenType is not (JsonTokenType.PropertyName or JsonTokenType.EndObject or JsonTokenType.EndArray);
            if (isValue && ++values > maxValues)
            {
                throw new JsonException($"the document exceeds the limit of {maxValues} values");
            }
        }
    }
}
