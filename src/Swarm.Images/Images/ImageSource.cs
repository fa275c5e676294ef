using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Opens the archive of `docker import URL`.</summary>
public static class ImageSource
{
    /// <summary>Parses a URL. The default scheme is http, as in Docker.</summary>
    /// <exception cref="EngineException">400: not an HTTP(S) URL.</exception>
    public static Uri Url(string text) =>
        Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text, UriKind.Absolute, out var url)
        && (url.Scheme == Uri.UriSchemeHttp || url.Scheme == Uri.UriSchemeHttps)
            ? url
            : throw EngineException.BadRequest($"parse \"{text}\": invalid URL");

    /// <summary>Opens the response as a stream without buffering it.</summary>
    /// <exception cref="EngineException">400: the URL cannot be downloaded.</exception>
    public static async Task<Stream> OpenAsync(HttpClient http, Uri url, CancellationToken cancellation)
    {
        HttpResponseMessage? response = null;
        try
        {
            response = await http.GetAsync(url, HttpCompletionOption.ResponseHeadersRead, cancellation);
            return response.IsSuccessStatusCode
                ? await response.Content.ReadAsStreamAsync(cancellation)
                : throw EngineException.BadRequest($"failed to GET {url} with status {(int)response.StatusCode} {response.ReasonPhrase}");
        }
        catch (HttpRequestException e)
        {
            response?.Dispose();
            throw new EngineException(400, $"Get \"{url}\": {DialFailure.Reason(e)}", e);
        }
        catch
        {
            response?.Dispose();
            throw;
        }
    }
}
