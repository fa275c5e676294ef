using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Swarm.Images;

namespace Swarm.Api.Http;

/// <summary>Reads JSON request bodies and reports errors like Docker.</summary>
internal static class JsonBody
{
    /// <summary>Maximum size of a body in bytes. Docker has no limit, but real requests are much smaller.</summary>
    public const int MaxLength = 16 << 20;

    private const string JsonType = "application/json";

    /// <summary>Reads the body as <typeparamref name="T"/>. Returns <c>null</c> if there is no body.</summary>
    /// <exception cref="EngineException">400: the body is malformed or has another content type. 413: it is larger than
    /// <see cref="MaxLength"/>.</exception>
    public static async Task<T?> ReadJsonAsync<T>(this HttpContext context, JsonTypeInfo<T> type)
        where T : class
    {
        CheckContentType(context.Request);
        if (context.Request.ContentLength == 0)
        {
            return null;
        }

        var body = await ReadAllAsync(context);
        if (body.Length == 0)
        {
            if (HasBody(context.Request))
            {
                throw EngineException.BadRequest("invalid JSON: got EOF while reading request body");
            }

            return null;
        }

        try
        {
            var value = JsonSerializer.Deserialize(body.Span, NullAsZero.In(type));
            context.Features.Get<RequestDetails>()?.AddFields(body.Span);
            return value;
        }
        catch (JsonException e)
        {
            throw new EngineException(StatusCodes.Status400BadRequest, JsonErrors.Explain(body, e, type), e);
        }
    }

    internal static bool HasBody(HttpRequest request) => request.ContentLength > 0 || request.Headers.TransferEncoding.Count > 0;

    internal static bool IsJson(HttpRequest request) =>
        MediaTypeHeaderValue.TryParse(request.ContentType, out var parsed)
        && parsed.MediaType.Equals(JsonType, StringComparison.OrdinalIgnoreCase);

    private static void CheckContentType(HttpRequest request)
    {
        var contentType = request.ContentType ?? "";
        if (contentType.Length == 0)
        {
            if (HasBody(request))
            {
                throw EngineException.BadRequest("malformed Content-Type header (): mime: no media type");
            }

            return;
        }

        if (!IsJson(request))
        {
            throw EngineException.BadRequest($"unsupported Content-Type header ({contentType}): must be '{JsonType}'");
        }
    }

    internal static async Task<ReadOnlyMemory<byte>> ReadAllAsync(HttpContext context)
    {
        if (context.Request.ContentLength > MaxLength)
        {
            throw TooLarge();
        }

        var whole = new ArrayBufferWriter<byte>((int)(context.Request.ContentLength ?? 4096));
        var reader = context.Request.BodyReader;
        while (true)
        {
            var read = await reader.ReadAsync(context.RequestAborted);
            foreach (var segment in read.Buffer)
            {
                if (whole.WrittenCount + segment.Length > MaxLength)
                {
                    throw TooLarge();
                }

                whole.Write(segment.Span);
            }

            reader.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                return whole.WrittenMemory;
            }
        }
    }

    private static EngineException TooLarge() =>
        new(StatusCodes.Status413PayloadTooLarge, $"request body too large: the limit for JSON is {MaxLength} bytes");
}
