using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Swarm.Engine;

/// <summary>
/// Writes times in Go's format RFC3339Nano, in UTC and without trailing zeros. Reads times with any offset.
/// </summary>
public sealed class GoTime : JsonConverter<DateTimeOffset>
{
    /// <summary>The zero value of Go's time.</summary>
    public const string Never = "0001-01-01T00:00:00Z";

    /// <summary>Returns the time in UTC with nine digits of fraction.</summary>
    public static string Padded(DateTimeOffset time) =>
        time.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffffff'00Z'", CultureInfo.InvariantCulture);

    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.FFFFFFF'Z'", CultureInfo.InvariantCulture));
}
