using System.Globalization;
using Swarm.Images;
using Swarm.Images.Layers;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Builder.Remotes;

/// <summary>Downloads a file by HTTP(S) and applies the server's modification time.</summary>
internal static class UrlDownload
{
    /// <summary>Maximum size of a file in bytes.</summary>
    private const long MaxSize = 64L << 30;

    private const string Unnamed = "__unnamed__";

    public static bool IsUrl(string word) =>
        word.StartsWith("http://", StringComparison.Ordinal) || word.StartsWith("https://", StringComparison.Ordinal);

    /// <summary>Downloads a file and returns its name in <paramref name="folder"/>.</summary>
    /// <exception cref="EngineException">400: the file cannot be fetched.</exception>
    public static async Task<string> GetAsync(
        HttpClient http,
        string url,
        string folder,
        DiskReserve reserve,
        Func<string, ValueTask> write,
        CancellationToken cancellation
    )
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri))
        {
            throw EngineException.BadRequest($"parse \"{url}\": invalid URL");
        }

        try
        {
            using var response = await http.GetAsync(uri, HttpCompletionOption.ResponseHeadersRead, cancellation);
            if (!response.IsSuccessStatusCode)
            {
                throw EngineException.BadRequest($"failed to GET {url} with status {(int)response.StatusCode} {response.ReasonPhrase}");
            }

            var name = NameOf(uri, response.Content.Headers.ContentDisposition?.FileName);
            var path = Path.Combine(folder, name);
            await using (var body = await response.Content.ReadAsStreamAsync(cancellation))
            await using (var file = File.Create(path))
            {
                await CopyAsync(body, file, url, reserve, cancellation);
            }

            var shown = UrlPasswords.Mask(url);
            await write(string.Create(CultureInfo.InvariantCulture, $"Downloaded {shown}: {new FileInfo(path).Length} bytes\n"));
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            File.SetLastWriteTimeUtc(path, (response.Content.Headers.LastModified ?? DateTimeOffset.UnixEpoch).UtcDateTime);
            return name;
        }
        catch (HttpRequestException e)
        {
            throw new EngineException(400, $"Get \"{url}\": {DialFailure.Reason(e)}", e);
        }
    }

    private static async Task CopyAsync(Stream from, FileStream to, string url, DiskReserve reserve, CancellationToken cancellation)
    {
        var buffer = new byte[128 * 1024];
        long total = 0;
        for (int read; (read = await from.ReadAsync(buffer, cancellation)) > 0; )
        {
            total += read;
            if (total > MaxSize)
            {
                throw EngineException.BadRequest($"{url} exceeds {MaxSize} bytes");
            }

            reserve.Take(read);
            await to.WriteAsync(buffer.AsMemory(0, read), cancellation);
        }
    }

    private static string NameOf(Uri uri, string? suggested)
    {
        var last = Uri.UnescapeDataString(uri.AbsolutePath[(uri.AbsolutePath.LastIndexOf('/') + 1)..]);
        foreach (var name in new[] { last, suggested?.Trim('"') })
        {
            if (!string.IsNullOrEmpty(name) && name is not ("." or "..") && !name.AsSpan().ContainsAny('/', '\0'))
            {
                return name;
            }
        }

        return Unnamed;
    }
}
