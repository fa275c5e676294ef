using System.Buffers.Text;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Manager.Features.Sites.Acme;

/// <summary>A response of an ACME server.</summary>
internal sealed record AcmeResponse(string Body, string? Location, TimeSpan RetryAfter)
{
    internal JsonNode Json => JsonNode.Parse(Body) ?? new JsonObject();
}

/// <summary>Sends signed requests to an ACME server for one account (RFC 8555, section 6). Not thread-safe.</summary>
internal sealed class AcmeClient : IDisposable
{
    private const int MaxResponseSize = 256 << 10;

    /// <summary>Servers may reject any nonce, and send a new one with the error (section 6.5).</summary>
    private const int MaxNonceAttempts = 20;

    private const string ErrorPrefix = "urn:ietf:params:acme:error:";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    private readonly ClusterProxy _settings;
    private readonly TimeProvider _time;
    private readonly HttpClient _http;
    private readonly ECDsa _key = ECDsa.Create();
    private JsonNode? _directory;
    private string? _nonce;
    private string? _account;

    internal AcmeClient(ClusterProxy settings, IWebProxy? proxy, TimeProvider time)
    {
        (_settings, _time) = (settings, time);
        var handler = OutgoingHttp.NewHandler(proxy, followsRedirects: true);
        if (settings.AcmeRoots.Length > 0)
        {
            var policy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
            };
            policy.CustomTrustStore.ImportFromPem(settings.AcmeRoots);
            handler.SslOptions.CertificateChainPolicy = policy;
        }

        _http = new HttpClient(handler) { Timeout = RequestTimeout, MaxResponseContentBufferSize = MaxResponseSize };
        _http.DefaultRequestHeaders.UserAgent.ParseAdd("swarm");
    }

    /// <summary>The thumbprint of the account's key (RFC 7638).</summary>
    internal string Thumbprint => Base64Url.EncodeToString(SHA256.HashData(Encoding.UTF8.GetBytes(PublicKey().ToJsonString())));

    /// <summary>Returns a string member of a response.</summary>
    /// <exception cref="AcmeException">The member is missing.</exception>
    internal static string Member(JsonNode? json, string name) =>
        (string?)json?[name] ?? throw new AcmeException($"the CA's response has no \"{name}\"");

    /// <summary>Describes a problem document (section 6.7).</summary>
    internal static string Describe(JsonNode? problem) =>
        $"{(string?)problem?["detail"]} ({((string?)problem?["type"])?.Replace(ErrorPrefix, "", StringComparison.Ordinal)})";

    internal static byte[] NewKey()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return key.ExportPkcs8PrivateKey();
    }

    internal async Task ReadDirectoryAsync(CancellationToken cancellation) =>
        _directory ??= (await GetAsync(_settings.AcmeDirectory, cancellation)).Json;

    /// <summary>Finds the account of the key, or creates it. The CA may refuse a binding that was used before.</summary>
    /// <param name="contactRefused">Gets the reason if the contact cannot be changed, which must not stop renewals.</param>
    internal async Task OpenAsync(Action<string> contactRefused, CancellationToken cancellation)
    {
        _key.ImportPkcs8PrivateKey(_settings.AccountKey, out _);
        await ReadDirectoryAsync(cancellation);
        AcmeResponse account;
        try
        {
            account = await PostAsync(UrlOf("newAccount"), new JsonObject { ["onlyReturnExisting"] = true }, cancellation);
        }
        catch (AcmeException e) when (!e.IsTemporary)
        {
            // Some CAs ask for the binding before they say that the account does not exist.
            account = await PostAsync(UrlOf("newAccount"), NewAccount(), cancellation);
        }

        _account = account.Location ?? throw new AcmeException("the CA named no account");
        try
        {
            if (!JsonNode.DeepEquals(account.Json["contact"] ?? new JsonArray(), Contact()))
            {
                await PostAsync(_account, new JsonObject { ["contact"] = Contact() }, cancellation);
            }
        }
        catch (AcmeException e)
        {
            contactRefused(e.Message);
        }
    }

    internal bool Offers(string resource) => _directory?[resource] is not null;

    internal Task<AcmeResponse> GetAsync(string url, CancellationToken cancellation) => SendAsync(HttpMethod.Get, url, null, cancellation);

    internal string UrlOf(string resource) => Member(_directory, resource);

    /// <param name="payload"><c>null</c> reads the resource (section 6.3).</param>
    internal async Task<AcmeResponse> PostAsync(string url, JsonObject? payload, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            if (_nonce is null)
            {
                await SendAsync(HttpMethod.Head, UrlOf("newNonce"), null, cancellation);
            }

            try
            {
                return await SendAsync(HttpMethod.Post, url, Sign(url, payload), cancellation);
            }
            catch (AcmeException e) when (attempt < MaxNonceAttempts && e.Problem == ErrorPrefix + "badNonce")
            {
                // The next attempt uses the nonce of this response.
            }
        }
    }

    public void Dispose()
    {
        _http.Dispose();
        _key.Dispose();
    }

    private JsonArray Contact() => _settings.AcmeEmail.Length > 0 ? new(JsonValue.Create("mailto:" + _settings.AcmeEmail)) : [];

    private JsonObject NewAccount()
    {
        var request = new JsonObject { ["termsOfServiceAgreed"] = true };
        if (Contact() is { Count: > 0 } contact)
        {
            request["contact"] = contact;
        }

        if (_settings.AcmeBinding is { } binding)
        {
            // Section 7.3.4: the account's public key, signed with the key that the CA gave to its customer.
            request["externalAccountBinding"] = Jws(
                new JsonObject
                {
                    ["alg"] = "HS256",
                    ["kid"] = binding.KeyId,
                    ["url"] = UrlOf("newAccount"),
                },
                PublicKey(),
                bytes => HMACSHA256.HashData(Base64Url.DecodeFromChars(binding.Key), bytes)
            );
        }
        else if ((bool?)_directory?["meta"]?["externalAccountRequired"] == true)
        {
            throw new AcmeException("the CA requires an external account binding: set it with `swarm proxy update --acme-eab-id`");
        }

        return request;
    }

    private async Task<AcmeResponse> SendAsync(HttpMethod method, string url, HttpContent? content, CancellationToken cancellation)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri) || uri.Scheme != Uri.UriSchemeHttps)
        {
            throw new AcmeException($"the CA named \"{url}\", which is no https URL");
        }

        try
        {
            using var request = new HttpRequestMessage(method, uri) { Content = content };
            using var response = await _http.SendAsync(request, cancellation);
            _nonce = response.Headers.TryGetValues("Replay-Nonce", out var nonces) ? nonces.First() : null;
            var retry = response.Headers.RetryAfter;
            var answer = new AcmeResponse(
                Encoding.UTF8.GetString(await response.Content.ReadAsByteArrayAsync(cancellation)),
                response.Headers.Location is { } location ? new Uri(uri, location).AbsoluteUri : null,
                retry?.Delta ?? retry?.Date - _time.GetUtcNow() ?? TimeSpan.Zero
            );
            if (response.IsSuccessStatusCode)
            {
                return answer;
            }

            var isProblem = response.Content.Headers.ContentType?.MediaType == "application/problem+json" && answer.Body.Length > 0;
            throw new AcmeException(isProblem ? Describe(answer.Json) : $"{uri.Host} answered with status {(int)response.StatusCode}")
            {
                Problem = isProblem ? (string?)answer.Json["type"] : null,
                RetryAfter = answer.RetryAfter,
                IsTemporary = response.StatusCode is HttpStatusCode.TooManyRequests or >= HttpStatusCode.InternalServerError,
            };
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            throw new AcmeException($"cannot reach {uri.Authority}: {e.GetBaseException().Message}", e) { IsTemporary = true };
        }
    }

    /// <summary>Returns a JWS in the flattened JSON serialization (RFC 7515, section 7.2.2).</summary>
    private static JsonObject Jws(JsonObject header, JsonObject? payload, Func<byte[], byte[]> sign)
    {
        var (head, body) = (Encode(header), payload is null ? "" : Encode(payload));
        return new JsonObject
        {
            ["protected"] = head,
            ["payload"] = body,
            ["signature"] = Base64Url.EncodeToString(sign(Encoding.ASCII.GetBytes($"{head}.{body}"))),
        };

        static string Encode(JsonObject json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json.ToJsonString()));
    }

    private ByteArrayContent Sign(string url, JsonObject? payload)
    {
        var header = new JsonObject
        {
            ["alg"] = "ES256",
            ["nonce"] = _nonce ?? throw new AcmeException("the CA sent no nonce"),
            ["url"] = url,
            [_account is null ? "jwk" : "kid"] = _account is null ? PublicKey() : _account,
        };
        var signed = Jws(header, payload, bytes => _key.SignData(bytes, HashAlgorithmName.SHA256));
        return new ByteArrayContent(Encoding.UTF8.GetBytes(signed.ToJsonString()))
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/jose+json") },
        };
    }

    /// <summary>Returns the key as a JWK. The thumbprint depends on this order of the members.</summary>
    private JsonObject PublicKey()
    {
        var point = _key.ExportParameters(includePrivateParameters: false).Q;
        return new JsonObject
        {
            ["crv"] = "P-256",
            ["kty"] = "EC",
            ["x"] = Base64Url.EncodeToString(point.X),
            ["y"] = Base64Url.EncodeToString(point.Y),
        };
    }
}
