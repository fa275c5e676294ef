using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;

namespace Swarm.Api.Http;

/// <summary>Writes responses in Docker's format: JSON followed by a line feed.</summary>
public static class JsonResponses
{
    internal static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static async Task WriteJsonAsync<T>(
        this HttpContext context,
        T value,
        JsonTypeInfo<T> type,
        int status = StatusCodes.Status200OK
    )
    {
        var body = new ArrayBufferWriter<byte>(1024);
        using (var writer = new Utf8JsonWriter(body, Plain))
        {
            JsonSerializer.Serialize(writer, value, type);
        }

        body.Write("\n"u8);
        context.Response.StatusCode = status;
        context.Response.ContentType = "application/json";
        context.Response.ContentLength = body.WrittenCount;
        await context.Response.BodyWriter.WriteAsync(body.WrittenMemory, context.RequestAborted);
    }

    /// <summary>Sends a response without a body, 204 by default.</summary>
    public static Task SendEmptyAsync(this HttpContext context, int status = StatusCodes.Status204NoContent)
    {
        context.Response.StatusCode = status;
        if (status is not (StatusCodes.Status204NoContent or StatusCodes.Status304NotModified))
        {
            context.Response.ContentLength = 0;
        }

        return Task.CompletedTask;
    }

    /// <summary>
    /// Sends an error. Clients older than API 1.24 print the body as it is, so they get plain text that asks for an upgrade.
    /// </summary>
    public static async Task SendErrorAsync(this HttpContext context, int status, string message)
    {
        if (context.ApiVersion() >= ApiVersion.Oldest)
        {
            await context.WriteJsonAsync(new ErrorResponse(message), HttpJson.Default.ErrorResponse, status);
            return;
        }

        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        await context.Response.WriteAsync(message + "\n", context.RequestAborted);
    }
}
