using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Images;
using Swarm.Registry;

namespace Swarm.Builder.Remotes;

/// <summary>
/// Downloads objects from a Git LFS server (Git LFS API, "Batch API" and "Basic Transfer API"). Errors name only the host
/// of a URL, because the rest may contain a token.
/// </summary>
/// <param name="headers">Credentials, which only the server of <paramref name="endpoint"/> receives.</param>
internal sealed class LfsServer(HttpClient http, Uri endpoint, IReadOnlyDictionary<string, string> headers)
{
    /// <summary>Objects in one request, as many as git-lfs asks for.</summary>
    public const int BatchSize = 100;

    private const string MediaType = "application/vnd.git-lfs+json";
    private const int MaxAnswerSize = 16 << 20;
    private const int ParallelDownloads = 8;

    /// <summary>Attempts of a request whose connection breaks, as when a server closes one that is being reused.</summary>
    private const int MaxAttempts = 8;

    /// <summary>Returns whether two URLs have the same scheme, host and port.</summary>
    public static bool IsSameServer(Uri one, Uri other) =>
        Uri.Compare(one, other, UriComponents.SchemeAndServer, UriFormat.SafeUnescaped, StringComparison.OrdinalIgnoreCase) == 0;

    /// <summary>Downloads objects to files of a directory that are named by their ids. Each file is complete or absent.</summary>
    /// <param name="objects">At most <see cref="BatchSize"/> different objects, each with a path for error messages.</param>
    /// <exception cref="EngineException">400: an object cannot be fetched, or has the wrong content.</exception>
    public async Task DownloadAsync(IReadOnlyList<(LfsPointer Pointer, string Path)> objects, string folder, CancellationToken cancellation)
    {
        var batch = await TryAsync(objects[0].Path, endpoint, () => AskAsync(objects, cancellation), cancellation);
        await Parallel.ForEachAsync(
            objects,
            new ParallelOptions { MaxDegreeOfParallelism = ParallelDownloads, CancellationToken = cancellation },
            async (wanted, stopped) =>
            {
                var answer = batch.Objects?.Find(one => one?.Oid == wanted.Pointer.Oid);
                var action = answer?.Actions?.Download
                    ?? throw Failure(wanted.Path, endpoint, answer?.Error?.Message ?? "the server does not offer the object");
                var url = action.Url ?? throw Failure(wanted.Path, endpoint, "the server named no HTTP(S) URL for the object");
                await TryAsync(wanted.Path, url, () => GetAsync(url, action, wanted.Pointer, folder, stopped), stopped);
            }
        );
    }

    private async Task<LfsBatch> AskAsync(IReadOnlyList<(LfsPointer Pointer, string Path)> objects, CancellationToken cancellation)
    {
        var question = new LfsRequest("download", ["basic"], [.. objects.Select(one => one.Pointer)]);
        using var request = Request(
            HttpMethod.Post,
            new Uri(endpoint.GetLeftPart(UriPartial.Path).TrimEnd('/') + "/objects/batch"),
            headers
        );
        request.Headers.Accept.ParseAdd(MediaType);
        request.Content = new ByteArrayContent(JsonSerializer.SerializeToUtf8Bytes(question, LfsJson.Default.LfsRequest));
        request.Content.Headers.ContentType = new MediaTypeHeaderValue(MediaType);
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        await response.Content.LoadIntoBufferAsync(MaxAnswerSize, cancellation);
        var batch = Parse(await response.Content.ReadAsByteArrayAsync(cancellation));
        return !response.IsSuccessStatusCode
            ? throw new InvalidDataException($"status {(int)response.StatusCode} {batch?.Message ?? response.ReasonPhrase}")
            : batch ?? throw new InvalidDataException("the answer is not that of a Git LFS server");
    }

    /// <summary>Returns the path of the file.</summary>
    private async Task<string> GetAsync(Uri url, LfsAction action, LfsPointer pointer, string folder, CancellationToken cancellation)
    {
        var own = new Dictionary<string, string>(
            IsSameServer(url, endpoint) ? headers : new Dictionary<string, string>(),
            StringComparer.OrdinalIgnoreCase
        );
        foreach (var (name, value) in action.Header ?? [])
        {
            own[name] = value;
        }

        using var request = Request(HttpMethod.Get, url, own);
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (!response.IsSuccessStatusCode)
        {
            throw new InvalidDataException($"status {(int)response.StatusCode} {response.ReasonPhrase}");
        }

        var path = Path.Combine(folder, pointer.Oid);
        try
        {
            await using (var body = await response.Content.ReadAsStreamAsync(cancellation))
            await using (var file = File.Create(path + ".tmp"))
            {
                if (!await CopyVerifiedAsync(body, file, pointer, cancellation))
                {
                    throw new InvalidDataException($"the content does not match the object {pointer.Oid}");
                }
            }

            File.Move(path + ".tmp", path, overwrite: true);
            return path;
        }
        finally
        {
            File.Delete(path + ".tmp");
        }
    }

    /// <summary>Copies an object, but never more than its size. Returns whether the content was the right one.</summary>
    public static async Task<bool> CopyVerifiedAsync(Stream from, Stream to, LfsPointer pointer, CancellationToken cancellation)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[64 * 1024];
        var left = pointer.Size;
        for (int read; (read = await from.ReadAsync(buffer, cancellation)) > 0; )
        {
            if ((left -= read) < 0)
            {
                return false;
            }

            hash.AppendData(buffer, 0, read);
            await to.WriteAsync(buffer.AsMemory(0, read), cancellation);
        }

        return left == 0 && Convert.ToHexStringLower(hash.GetHashAndReset()) == pointer.Oid;
    }

    private static HttpRequestMessage Request(HttpMethod method, Uri url, IReadOnlyDictionary<string, string> headers)
    {
        var request = new HttpRequestMessage(method, url);
        foreach (var (name, value) in headers.Where(header => header.Value?.AsSpan().ContainsAny('\r', '\n') == false))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        return request;
    }

    /// <summary>Returns <c>null</c> for an answer in another format, such as the error page of a proxy.</summary>
    private static LfsBatch? Parse(byte[] answer)
    {
        try
        {
            return JsonSerializer.Deserialize(answer, LfsJson.Default.LfsBatch);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Makes a request, again if its connection breaks, and explains its failure.</summary>
    private static async Task<T> TryAsync<T>(string path, Uri url, Func<Task<T>> request, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await request();
            }
            catch (Exception e) when (IsBroken(e) && attempt < MaxAttempts)
            {
                cancellation.ThrowIfCancellationRequested();
            }
            catch (HttpRequestException e)
            {
                throw Failure(path, url, DialFailure.Reason(e));
            }
            catch (Exception e) when (e is InvalidDataException || IsBroken(e))
            {
                throw Failure(path, url, e.Message);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                throw Failure(path, url, "no answer in time");
            }
        }

        static bool IsBroken(Exception e) =>
            e is HttpIOException or IOException { InnerException: SocketException } or HttpRequestException { InnerException: IOException };
    }

    private static EngineException Failure(string path, Uri url, string reason) =>
        EngineException.BadRequest(
            $"failed to fetch {path} from the Git LFS server {url.Authority}: {reason}. The build argument "
                + $"{LfsCheckout.SkipArgument}=1 keeps the pointer files"
        );
}

internal sealed record LfsRequest(string Operation, string[] Transfers, LfsPointer[] Objects);

/// <param name="Message">The reason for an error.</param>
internal sealed record LfsBatch(List<LfsObject?>? Objects, string? Message);

internal sealed record LfsObject(string? Oid, LfsActions? Actions, LfsError? Error);

internal sealed record LfsActions(LfsAction? Download);

internal sealed record LfsError(string? Message);

/// <summary>A URL, and the headers for a request to it.</summary>
internal sealed record LfsAction(string? Href, Dictionary<string, string>? Header)
{
    /// <summary><c>null</c> if it is missing or not an HTTP(S) URL.</summary>
    [JsonIgnore]
    public Uri? Url => Uri.TryCreate(Href, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" ? url : null;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(LfsRequest))]
[JsonSerializable(typeof(LfsBatch))]
internal sealed partial class LfsJson : JsonSerializerContext;
