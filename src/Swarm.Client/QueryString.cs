using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Swarm.Api.Client;

/// <summary>Builds a query string (`?a=b&amp;c=d`). Parameters that are <c>null</c> are omitted.</summary>
public sealed class QueryString
{
    private readonly StringBuilder _text = new();

    public QueryString Add(string name, string? value)
    {
        if (value is not null)
        {
            _text.Append(_text.Length == 0 ? '?' : '&').Append(name).Append('=').Append(Uri.EscapeDataString(value));
        }

        return this;
    }

    public QueryString Add(string name, bool value) => Add(name, value ? "true" : null);

    public QueryString Add(string name, ulong value) => Add(name, value.ToString(CultureInfo.InvariantCulture));

    public QueryString Add(string name, long? value) => Add(name, value?.ToString(CultureInfo.InvariantCulture));

    /// <summary>Adds a platform as JSON, which the routes that select one of an image's platforms take.</summary>
    public QueryString Add(string name, Images.DistributionPlatform? platform) =>
        platform is null ? this : Add(name, JsonSerializer.Serialize(platform, ClientJson.Of<Images.DistributionPlatform>()));

    /// <summary>Adds the parameter once for each value.</summary>
    public QueryString AddEach(string name, IEnumerable<string> values) => values.Aggregate(this, (query, value) => query.Add(name, value));

    /// <summary>Adds filters in Docker's format, a JSON object that maps each key to an array of values.</summary>
    public QueryString Filters(IReadOnlyCollection<KeyValuePair<string, string>> filters)
    {
        if (filters.Count == 0)
        {
            return this;
        }

        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            foreach (var group in filters.GroupBy(f => f.Key, f => f.Value))
            {
                json.WriteStartArray(group.Key);
                foreach (var value in group)
                {
                    json.WriteStringValue(value);
                }

                json.WriteEndArray();
            }

            json.WriteEndObject();
        }

        return Add("filters", Encoding.UTF8.GetString(buffer.ToArray()));
    }

    public override string ToString() => _text.ToString();
}
