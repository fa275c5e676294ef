using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Swarm.Api.Client;

/// <summary>
/// A client of one daemon's Engine API. It is thread-safe and reuses connections. Calls have no timeout; use the
/// cancellation token. Every call throws <see cref="EngineClientException"/> if the engine returns an error and
/// <see cref="EngineUnreachableException"/> if it cannot be reached.
/// </summary>
public sealed partial class EngineClient : IDisposable
{
    private const string Agent = "swarm/1";

    /// <summary>Maximum size of an error response, in bytes. The rest is not read.</summary>
    private const int MaxErrorBytes = 64 * 1024;

    /// <summary>Header with credentials for the registry of the requested image.</summary>
    private const string RegistryAuthHeader = "X-Registry-Auth";

    private readonly Lazy<HttpClient> _http;
    private readonly EngineTransport _transport;

    public EngineClient(EngineEndpoint endpoint)
        : this(endpoint, EngineTransport.For(endpoint)) { }

    /// <param name="transport">Opens the connections.</param>
    public EngineClient(EngineEndpoint endpoint, EngineTransport transport)
    {
        Endpoint = endpoint;
        _transport = transport;
        _http = new Lazy<HttpClient>(NewHttp);
    }

    public EngineEndpoint Endpoint { get; }

    /// <summary>Further headers for all requests, such as a proxy before the engine may demand.</summary>
    public Dictionary<string, string> Headers { get; init; } = [];

    public void Dispose()
    {
        if (_http.IsValueCreated)
        {
            _http.Value.Dispose();
        }
    }

    private HttpClient NewHttp()
    {
        var handler = _transport.NewHandler();
        handler.AllowAutoRedirect = false;
        var http = new HttpClient(handler) { BaseAddress = _transport.Address, Timeout = Timeout.InfiniteTimeSpan };
        http.DefaultRequestHeaders.UserAgent.Add(ProductInfoHeaderValue.Parse(Agent));
        foreach (var (name, value) in Headers)
        {
            http.DefaultRequestHeaders.TryAddWithoutValidation(name, value);
        }

        return http;
    }

    private Task<T> GetAsync<T>(string path, CancellationToken cancellation) => GetAsync(path, ClientJson.Of<T>(), cancellation);

    private async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> answer, CancellationToken cancellation)
    {
        if (PrefersBlocking && !cancellation.CanBeCanceled)
        {
            return JsonSerializer.Deserialize(ReadBytes(path), answer) ?? OfNull(answer, System.Net.HttpStatusCode.OK, $"GET {path}");
        }

        return await CallAsync(HttpMethod.Get, path, null, answer, cancellation);
    }

    private Task<T> PostAsync<T>(string path, HttpContent? body, CancellationToken cancellation) =>
        CallAsync(HttpMethod.Post, path, body, ClientJson.Of<T>(), cancellation);

    private Task PostAsync(string path, CancellationToken cancellation) => PerformAsync(HttpMethod.Post, path, null, cancellation);

    private async Task<T> CallAsync<T>(
        HttpMethod method,
        string path,
        HttpContent? body,
        JsonTypeInfo<T> answer,
        CancellationToken cancellation,
        string? registryAuth = null
    )
    {
        using var response = await SendAsync(method, path, body, cancellation, registryAuth);
        try
        {
            await response.Content.LoadIntoBufferAsync(cancellation);
            return JsonSerializer.Deserialize(response.Content.ReadAsStream(cancellation), answer)
                ?? OfNull(answer, response.StatusCode, $"{method} {path}");
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            throw new EngineUnreachableException(Endpoint, e);
        }
    }

    /// <summary>Returns the value of the answer `null`, which is how Go encodes a list to which nothing was added.</summary>
    /// <exception cref="EngineClientException">The answer is not a list.</exception>
    private static T OfNull<T>(JsonTypeInfo<T> answer, System.Net.HttpStatusCode status, string request)
    {
        if (answer.Kind != JsonTypeInfoKind.Enumerable)
        {
            throw new EngineClientException(status, $"{request} returned null");
        }

        return JsonSerializer.Deserialize("[]"u8, answer)!;
    }

    /// <summary>Sends a request and ignores the response body.</summary>
    private async Task PerformAsync(HttpMethod method, string path, HttpContent? body, CancellationToken cancellation)
    {
        using var response = await SendAsync(method, path, body, cancellation);
    }

    /// <summary>Returns as soon as the headers have arrived. The body is still streaming.</summary>
    private Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        HttpContent? body,
        CancellationToken cancellation,
        string? registryAuth = null
    ) =>
        WithVersionAsync(
            body is null or ByteArrayContent,
            () => SendOnceAsync(method, path, body, registryAuth, cancellation),
            cancellation
        );

    private async Task<HttpResponseMessage> SendOnceAsync(
        HttpMethod method,
        string path,
        HttpContent? body,
        string? registryAuth,
        CancellationToken cancellation
    )
    {
        using var request = new HttpRequestMessage(method, new Uri(Prefix + path, UriKind.Relative)) { Content = body };
        if (registryAuth is not null)
        {
            request.Headers.Add(RegistryAuthHeader, registryAuth);
        }

        HttpResponseMessage response;
        try
        {
            response = await _http.Value.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        }
        catch (HttpRequestException e)
        {
            throw new EngineUnreachableException(Endpoint, e);
        }
        finally
        {
            // The request would dispose a body that may have to be sent again.
            request.Content = body is ByteArrayContent ? null : body;
        }

        if (response.IsSuccessStatusCode || response.StatusCode == System.Net.HttpStatusCode.NotModified)
        {
            return response;
        }

        using (response)
        {
            throw new EngineClientException(response.StatusCode, await ErrorAsync(response, cancellation));
        }
    }

    private static async Task<string> ErrorAsync(HttpResponseMessage response, CancellationToken cancellation)
    {
        try
        {
            await response.Content.LoadIntoBufferAsync(MaxErrorBytes, cancellation);
            var text = await response.Content.ReadAsStringAsync(cancellation);
            return MessageOf(text) ?? (text.Length > 0 ? text : $"{(int)response.StatusCode} {response.ReasonPhrase}");
        }
        catch (HttpRequestException)
        {
            return $"{(int)response.StatusCode} {response.ReasonPhrase}";
        }
    }

    private static HttpContent Json<T>(T value) => Json(value, ClientJson.Of<T>());

    private static HttpContent Json<T>(T value, JsonTypeInfo<T> type)
    {
        var content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(value, type));
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        return content;
    }
}
