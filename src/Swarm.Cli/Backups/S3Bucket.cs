using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Swarm.Linux;

namespace Swarm.Cli.Backups;

/// <summary>A complete response of S3.</summary>
/// <param name="Range">The part of an object that the body is.</param>
internal sealed record S3Response(int Status, byte[] Body, string? ETag, ContentRangeHeaderValue? Range)
{
    /// <summary>Returns whether the body is a whole document with this root element, which may have a namespace.</summary>
    public bool Is(string root) =>
        Encoding.UTF8.GetString(Body).TrimEnd() is var text
        && text.Contains($"<{root}", StringComparison.Ordinal)
        && text.EndsWith($"</{root}>", StringComparison.Ordinal);

    /// <summary>
    /// Returns the text of all elements with this name. S3's documents are flat enough for this, and an XML parser would add
    /// megabytes to the binary.
    /// </summary>
    public IEnumerable<string> Elements(string name) =>
        Encoding.UTF8.GetString(Body).Split($"<{name}>").Skip(1).Select(rest => WebUtility.HtmlDecode(rest.Split('<', 2)[0]));
}

/// <summary>Sends signed requests to one bucket, and repeats those that fail for a temporary reason.</summary>
/// <param name="root">The address of the bucket, without a slash at its end.</param>
internal sealed class S3Bucket(string root, S3Signature signature, TimeProvider time, HttpMessageHandler handler) : IDisposable
{
    /// <summary>Attempts once the bucket has answered. Their pauses add up to three minutes.</summary>
    private const int MaxAttempts = 12;

    /// <summary>Attempts while the address may simply be wrong, and for a clean-up that the user cannot interrupt.</summary>
    private const int FewAttempts = 4;

    /// <summary>Stands for the bucket in the address of a provider that wants it in the host name.</summary>
    private const string BucketMark = "{bucket}";

    private const int MaxRegionLength = 63;
    private const int MaxResponseSize = 64 << 20;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(10);

    private readonly HttpClient _http = new(handler) { Timeout = RequestTimeout, MaxResponseContentBufferSize = MaxResponseSize };
    private string _root = root;
    private S3Signature _signature = signature;
    private bool _hasAnswered;

    /// <summary>Reads the variables of AWS's own tools. NAME_FILE names a file with the value, such as a secret of a service.</summary>
    /// <exception cref="IOException">A variable is missing or invalid.</exception>
    public static S3Bucket FromEnvironment(string bucket, Func<string, string?> environment, TimeProvider time)
    {
        var region = Value("AWS_REGION") ?? Value("AWS_DEFAULT_REGION") ?? "us-east-1";
        var signature = new S3Signature(
            Required("AWS_ACCESS_KEY_ID"),
            Required("AWS_SECRET_ACCESS_KEY"),
            Value("AWS_SESSION_TOKEN"),
            region
        );

        // The wildcard in AWS's certificate does not cover the name of a bucket with dots.
        var ofAws = $"https://{(bucket.Contains('.', StringComparison.Ordinal) ? "" : BucketMark + ".")}s3.{region}.amazonaws.com";
        var endpoint = (Value("AWS_ENDPOINT_URL_S3") ?? Value("AWS_ENDPOINT_URL") ?? ofAws).TrimEnd('/');
        var root = endpoint.Contains(BucketMark, StringComparison.Ordinal)
            ? endpoint.Replace(BucketMark, bucket, StringComparison.Ordinal)
            : $"{endpoint}/{bucket}";
        return Uri.TryCreate(root, UriKind.Absolute, out var address) && address is { Scheme: "http" or "https", UserInfo: "" }
            ? new S3Bucket(root, signature, time, OutgoingHttp.NewHandler(HttpClient.DefaultProxy, followsRedirects: false))
            : throw new IOException("the bucket has no valid address: AWS_ENDPOINT_URL has the form https://HOST[:PORT]");

        string? Value(string name)
        {
            if (environment(name) is { Length: > 0 } value)
            {
                return value;
            }

            return environment(name + "_FILE") is { Length: > 0 } path ? TextFile.Read(path).Trim() : null;
        }

        string Required(string name) => Value(name) ?? throw new IOException($"S3 needs the environment variable {name} or {name}_FILE");
    }

    /// <param name="key">The name of an object, or empty for the bucket.</param>
    /// <param name="isExpected">Says whether a success is what S3's API reference describes. Any web server can send status 200.</param>
    /// <param name="accepted">The code of an error that is returned instead of thrown.</param>
    /// <exception cref="IOException">S3 returned an error or cannot be reached, or something else has answered.</exception>
    public async Task<S3Response> SendAsync(
        HttpMethod method,
        string key,
        (string Name, string Value)[] query,
        Func<S3Response, bool> isExpected,
        CancellationToken cancellation,
        ReadOnlyMemory<byte> body = default,
        RangeHeaderValue? range = null,
        string? accepted = null
    )
    {
        var parameters = query
            .OrderBy(one => one.Name, StringComparer.Ordinal)
            .Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value)}");
        var path = string.Join('/', key.Split('/').Select(Uri.EscapeDataString));
        var target = $"{path}{(query.Length > 0 ? "?" : "")}{string.Join('&', parameters)}";
        var attempts = _hasAnswered && cancellation.CanBeCanceled ? MaxAttempts : FewAttempts;
        for (var attempt = 1; ; attempt++)
        {
            using var request = new HttpRequestMessage(method, $"{_root}/{target}");
            if (method == HttpMethod.Put || method == HttpMethod.Post)
            {
                request.Content = new ReadOnlyMemoryContent(body);

                // A bucket with Object Lock refuses uploads without it.
                request.Content.Headers.ContentMD5 = method == HttpMethod.Put ? MD5.HashData(body.Span) : null;
            }

            request.Headers.Range = range;
            _signature.Sign(request, body.Span, time.GetUtcNow());
            var (response, error, isTemporary) = await TrySendAsync(request, accepted, cancellation);
            if (response is not null)
            {
                var isAccepted = accepted is not null && response.Is("Error") && response.Elements("Code").Contains(accepted);
                if (!isAccepted && !isExpected(response))
                {
                    throw new IOException(
                        $"S3: {method} {_root}/{key}: the answer with status {response.Status} is not that of S3: check AWS_ENDPOINT_URL"
                    );
                }

                _hasAnswered = true;
                return response;
            }

            if (!isTemporary || attempt == attempts)
            {
                throw new IOException($"S3: {method} {_root}/{key}: {error}");
            }

            var delay = RetryDelay * (1 << (attempt - 1));
            await Task.Delay(delay < MaxRetryDelay ? delay : MaxRetryDelay, time, cancellation);
        }
    }

    public void Dispose() => _http.Dispose();

    private async Task<(S3Response? Response, string Error, bool IsTemporary)> TrySendAsync(
        HttpRequestMessage request,
        string? accepted,
        CancellationToken cancellation
    )
    {
        try
        {
            using var answer = await _http.SendAsync(request, cancellation);
            var response = new S3Response(
                (int)answer.StatusCode,
                await answer.Content.ReadAsByteArrayAsync(cancellation),
                answer.Headers.NonValidated.TryGetValues("ETag", out var tag) ? tag.ToString() : null,
                answer.Content.Headers.ContentRange
            );

            // The request that completes an upload can fail after its status 200.
            if (answer.IsSuccessStatusCode && (request.Method != HttpMethod.Post || !response.Elements("Error").Any()))
            {
                return (response, "", false);
            }

            var code = response.Elements("Code").FirstOrDefault() ?? "";
            if (code == accepted && response.Is("Error"))
            {
                return (response, "", false);
            }

            if (FollowRegion(answer, response))
            {
                return (null, $"the bucket is in the region {_signature.Region}", true);
            }

            var status = (int)answer.StatusCode;
            var error = string.Join(
                ": ",
                response.Elements("Code").Concat(response.Elements("Message")).DefaultIfEmpty($"status {status}")
            );
            return (null, error, status is 200 or 408 or 429 or >= 500 || code is "RequestTimeout" or "BadDigest" or "IncompleteBody");
        }
        catch (Exception e) when (e is HttpRequestException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return (null, e.GetBaseException().Message, true);
        }
    }

    /// <summary>Adopts the region that a refusal names. No address is taken from it, so credentials go to no other provider.</summary>
    private bool FollowRegion(HttpResponseMessage answer, S3Response response)
    {
        var named = answer.Headers.TryGetValues("x-amz-bucket-region", out var values) ? values : response.Elements("Region");
        if (
            (int)answer.StatusCode is not (301 or 307 or 400)
            || named.FirstOrDefault() is not { Length: > 0 and <= MaxRegionLength } region
            || region == _signature.Region
            || !region.All(one => char.IsAsciiLetterOrDigit(one) || one == '-')
        )
        {
            return false;
        }

        _root = _root.Replace($"s3.{_signature.Region}.amazonaws.com", $"s3.{region}.amazonaws.com", StringComparison.Ordinal);
        _signature = _signature.In(region);
        return true;
    }
}
