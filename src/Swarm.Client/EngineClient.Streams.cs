using System.Runtime.CompilerServices;

namespace Swarm.Api.Client;

public sealed partial class EngineClient
{
    /// <summary>
    /// Reads the logs of a container, service or task. Each frame belongs to stdout or stderr; with a terminal, all output
    /// is stdout. With <paramref name="follow"/>, the sequence ends with the container.
    /// </summary>
    /// <param name="tail">Number of lines from the end, or <c>null</c> for all.</param>
    public async IAsyncEnumerable<LogFrame> LogsAsync(
        LogSource source,
        string name,
        bool follow,
        bool timestamps,
        string? tail,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var query = new QueryString()
            .Add("stdout", true)
            .Add("stderr", true)
            .Add("follow", follow)
            .Add("timestamps", timestamps)
            .Add("tail", tail);
        var path = $"/{source.ToString().ToLowerInvariant()}s/{ApiPath.Segment(name)}/logs{query}";
        using var response = await SendAsync(HttpMethod.Get, path, null, cancellation);
        await using var stream = await response.Content.ReadAsStreamAsync(cancellation);
        if (response.Content.Headers.ContentType?.MediaType == "application/vnd.docker.raw-stream")
        {
            var buffer = new byte[16 * 1024];
            int read;
            while ((read = await stream.ReadAsync(buffer, cancellation)) > 0)
            {
                yield return new LogFrame(IsError: false, buffer[..read]);
            }

            yield break;
        }

        await foreach (var frame in LogFrames.ReadAsync(stream, cancellation))
        {
            yield return frame;
        }
    }

    /// <summary>
    /// Streams the engine's events, one JSON object each. The stream ends only if it is cancelled or the engine stops.
    /// </summary>
    public async IAsyncEnumerable<string> EventsAsync(
        [EnumeratorCancellation] CancellationToken cancellation,
        params KeyValuePair<string, string>[] filters
    )
    {
        using var response = await SendAsync(HttpMethod.Get, "/events" + new QueryString().Filters(filters), null, cancellation);
        await foreach (var line in LinesAsync(response, cancellation))
        {
            yield return line;
        }
    }

    private async IAsyncEnumerable<string> LinesAsync(HttpResponseMessage response, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellation));
        while (await NextAsync(reader, cancellation) is { } line)
        {
            if (line.Length > 0)
            {
                yield return line;
            }
        }
    }

    private async Task<string?> NextAsync(StreamReader reader, CancellationToken cancellation)
    {
        try
        {
            return await reader.ReadLineAsync(cancellation);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw new EngineUnreachableException(Endpoint, e);
        }
    }
}

/// <summary>The object whose logs are read. The API's path contains its name.</summary>
public enum LogSource
{
    Container,
    Service,
    Task,
}
