using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Swarm.Chaos.Probes;

/// <summary>Sends HTTP requests to the application, each over a new connection, so that it finds its own task.</summary>
internal sealed class HttpCall(Connect connect) : IDisposable
{
    /// <summary>The most characters of an answer that are read.</summary>
    public const int MaxAnswer = 16 << 20;

    /// <summary>The bytes of a server error's body that are kept.</summary>
    private const int ErrorLength = 1024;

    private readonly HttpMessageInvoker _client = new(
        new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            PooledConnectionLifetime = TimeSpan.Zero,
            ConnectCallback = async (context, cancellation) =>
                new NetworkStream(await connect(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancellation), ownsSocket: true),
        }
    );

    public static bool IsFailure(Exception e) => e is HttpRequestException or IOException or SocketException;

    /// <param name="needsText">Whether the whole body is returned, and not only the start of a server's error.</param>
    public async Task<(int Status, string Text)> SendAsync(Uri address, HttpOptions options, bool needsText, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(new HttpMethod(options.Method), address);
        request.Headers.ConnectionClose = true;

        // .NET repeats a request without content if the connection closes, which would hide a failure, or write twice.
        request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(options.Body ?? ""));

        foreach (var (name, value) in options.Headers)
        {
            if (!request.Headers.TryAddWithoutValidation(name, value))
            {
                request.Content.Headers.TryAddWithoutValidation(name, value);
            }
        }

        using var response = await _client.SendAsync(request, cancellation);
        if (!needsText)
        {
            await using var body = await response.Content.ReadAsStreamAsync(cancellation);
            var start = new byte[response.StatusCode >= HttpStatusCode.InternalServerError ? ErrorLength : 0];
            var length = await body.ReadAtLeastAsync(start, start.Length, throwOnEndOfStream: false, cancellation);
            await body.CopyToAsync(Stream.Null, cancellation);
            return ((int)response.StatusCode, Encoding.UTF8.GetString(start, 0, length));
        }

        await response.Content.LoadIntoBufferAsync(MaxAnswer, cancellation);
        return ((int)response.StatusCode, Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(cancellation)));
    }

    public void Dispose() => _client.Dispose();
}

/// <summary>The parts of a request beside its address.</summary>
public sealed record HttpOptions(string Method, string? Body, IReadOnlyDictionary<string, string> Headers)
{
    public static readonly HttpOptions Get = new("GET", null, new Dictionary<string, string>());
}
