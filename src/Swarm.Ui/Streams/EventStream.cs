using Microsoft.AspNetCore.Http;

namespace Swarm.Ui.Streams;

/// <summary>Writes server-sent events (HTML standard, section 9.2).</summary>
internal static class EventStream
{
    private const string MediaType = "text/event-stream";

    internal static bool IsRequested(HttpRequest request) => request.Headers.Accept == MediaType;

    internal static Task StartAsync(HttpResponse response, CancellationToken cancellation)
    {
        response.ContentType = MediaType;
        return response.WriteAsync("retry: 1000\n\n", cancellation);
    }

    /// <summary>Tells the browser not to connect again.</summary>
    internal static Task EndForGood(HttpResponse response)
    {
        response.StatusCode = StatusCodes.Status204NoContent;
        return response.StartAsync();
    }

    internal static Task SendAsync(HttpResponse response, string text, CancellationToken cancellation) =>
        response.WriteAsync($"data: {text.ReplaceLineEndings("\ndata: ")}\n\n", cancellation);

    /// <summary>Sends an event of another type than "message", with one line.</summary>
    internal static Task SendAsync(HttpResponse response, string type, string line, CancellationToken cancellation) =>
        response.WriteAsync($"event: {type}\ndata: {line}\n\n", cancellation);
}
