using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;

namespace Swarm.Api.Client;

/// <summary>Sends arbitrary requests, for callers that forward the response or read only a few of its fields.</summary>
public sealed partial class EngineClient
{
    /// <param name="path">The path without the API version, such as /containers/json?all=1.</param>
    /// <returns>The response. Its headers have arrived, and the body is still streaming.</returns>
    public Task<HttpResponseMessage> RequestAsync(
        HttpMethod method,
        string path,
        CancellationToken cancellation,
        HttpContent? body = null,
        string? registryAuth = null
    ) => SendAsync(method, path, body, cancellation, registryAuth);

    /// <summary>Returns the unmodified body of the response.</summary>
    public async Task<byte[]> BytesAsync(HttpMethod method, string path, CancellationToken cancellation, HttpContent? body = null)
    {
        using var response = await SendAsync(method, path, body, cancellation);
        try
        {
            return await response.Content.ReadAsByteArrayAsync(cancellation);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw new EngineUnreachableException(Endpoint, e);
        }
    }

    /// <summary>Returns the response as JSON, or an undefined element if it has no body.</summary>
    public async Task<JsonElement> JsonAsync(HttpMethod method, string path, CancellationToken cancellation, HttpContent? body = null)
    {
        var bytes = await BytesAsync(method, path, cancellation, body);
        return bytes.Length == 0 ? default : JsonElement.Parse(bytes);
    }

    /// <summary>Streams JSON objects, such as events, statistics or progress, as they arrive.</summary>
    public async IAsyncEnumerable<JsonElement> JsonLinesAsync(
        HttpMethod method,
        string path,
        [EnumeratorCancellation] CancellationToken cancellation,
        HttpContent? body = null,
        string? registryAuth = null
    )
    {
        using var response = await SendAsync(method, path, body, cancellation, registryAuth);
        await foreach (var line in LinesAsync(response, cancellation))
        {
            yield return JsonElement.Parse(line);
        }
    }

    /// <summary>Upgrades a connection to the raw stream of a container or a build session.</summary>
    /// <param name="body">A JSON body, or <c>null</c> for none.</param>
    /// <param name="headers">Additional headers, such as "X-Docker-Expose-Session-Uuid: ID".</param>
    public Task<UpgradedConnection> UpgradeAsync(
        string path,
        byte[]? body,
        CancellationToken cancellation,
        string protocol = "tcp",
        IReadOnlyList<string>? headers = null
    ) => WithVersionAsync(canRepeat: true, () => UpgradeOnceAsync(path, body, protocol, headers, cancellation), cancellation);

    private async Task<UpgradedConnection> UpgradeOnceAsync(
        string path,
        byte[]? body,
        string protocol,
        IReadOnlyList<string>? headers,
        CancellationToken cancellation
    )
    {
        Stream stream;
        try
        {
            stream = await _transport.OpenAsync(cancellation);
        }
        catch (Exception e) when (e is SocketException or IOException)
        {
            throw new EngineUnreachableException(Endpoint, e);
        }

        try
        {
            var request = new StringBuilder(
                $"POST {Prefix}{path} HTTP/1.1\r\nHost: swarm\r\nConnection: Upgrade\r\nUpgrade: {protocol}\r\n"
            );
            foreach (var header in Headers.Select(one => $"{one.Key}: {one.Value}").Concat(headers ?? []))
            {
                request.Append(header).Append("\r\n");
            }

            if (body is not null)
            {
                request.Append("Content-Type: application/json\r\n");
            }

            request.Append(CultureInfo.InvariantCulture, $"Content-Length: {body?.Length ?? 0}\r\n\r\n");

            // One write: after a request without a body, the engine may answer and close before a second one.
            byte[] bytes = [.. Encoding.ASCII.GetBytes(request.ToString()), .. body ?? []];
            await stream.WriteAsync(bytes, cancellation);
            await stream.FlushAsync(cancellation);
            var head = (await ReadHeadAsync(stream, cancellation)).Split("\r\n");
            var status =
                head[0].Split(' ') is [_, var code, ..] && int.TryParse(code, CultureInfo.InvariantCulture, out var number) ? number : 0;
            return status switch
            {
                // Engines before API 1.22 respond with 200.
                101 or 200 => new UpgradedConnection(
                    stream,
                    Header(head, "Content-Type") == "application/vnd.docker.multiplexed-stream",
                    _transport
                ),
                0 => throw new EngineUnreachableException(Endpoint, new IOException("the connection was closed before the response")),
                _ => throw new EngineClientException((HttpStatusCode)status, await ReadErrorAsync(stream, head, cancellation)),
            };
        }
        catch (Exception e)
        {
            await stream.DisposeAsync();
            throw e is IOException or SocketException ? new EngineUnreachableException(Endpoint, e) : e;
        }
    }

    private static string? Header(string[] head, string name) =>
        head.FirstOrDefault(line => line.StartsWith(name + ":", StringComparison.OrdinalIgnoreCase))?[(name.Length + 1)..].Trim();

    /// <summary>Returns the engine's error message if it does not upgrade the connection.</summary>
    private static async Task<string> ReadErrorAsync(Stream stream, string[] head, CancellationToken cancellation)
    {
        if (
            !int.TryParse(Header(head, "Content-Length"), CultureInfo.InvariantCulture, out var length) || length is <= 0 or > MaxErrorBytes
        )
        {
            return head[0];
        }

        var body = new byte[length];
        await stream.ReadExactlyAsync(body, cancellation);
        return MessageOf(Encoding.UTF8.GetString(body)) ?? head[0];
    }

    /// <summary>Returns the message of an error response, or <c>null</c> if the text is not in this format.</summary>
    private static string? MessageOf(string text)
    {
        try
        {
            var json = JsonElement.Parse(text);
            return json.ValueKind == JsonValueKind.Object && json.TryGetProperty("message", out var message) ? message.GetString() : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
