using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace Swarm.Api.Http;

/// <summary>
/// Keeps the JSON of records for lists that clients poll. A record is immutable, and a change of the store replaces it, so its
/// JSON is valid for as long as the record lives.
/// </summary>
internal sealed class JsonCache<TRecord, TWire>(JsonTypeInfo<TWire> type)
    where TRecord : class
{
    private readonly ConditionalWeakTable<TRecord, byte[]> _json = [];

    /// <param name="describe">Must always give the same result for a record.</param>
    public Task WriteListAsync(HttpContext context, IEnumerable<TRecord> records, Func<TRecord, TWire> describe)
    {
        var items = records.Select(record => _json.GetValue(record, missing => Serialize(describe(missing)))).ToList();
        var body = context.Response.BodyWriter;
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = "[]\n".Length + items.Sum(item => (long)item.Length) + Math.Max(0, items.Count - 1);
        body.Write("["u8);
        foreach (var (index, item) in items.Index())
        {
            body.Write(index == 0 ? [] : ","u8);
            body.Write(item);
        }

        body.Write("]\n"u8);
        return body.FlushAsync(context.RequestAborted).AsTask();
    }

    private byte[] Serialize(TWire wire)
    {
        var json = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(json, JsonResponses.Plain))
        {
            JsonSerializer.Serialize(writer, wire, type);
        }

        return json.WrittenSpan.ToArray();
    }
}
