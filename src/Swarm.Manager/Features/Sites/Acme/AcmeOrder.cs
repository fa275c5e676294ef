using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Swarm.Model;
using Swarm.Security.Certificates;

namespace Swarm.Manager.Features.Sites.Acme;

/// <summary>Gets a certificate for one host name (RFC 8555, section 7.4).</summary>
internal sealed class AcmeOrder(AcmeClient client, TimeProvider time)
{
    internal const string HttpChallenge = "http-01",
        TlsChallenge = "tls-alpn-01";

    /// <summary>Time that the CA may take for a validation, and for issuing.</summary>
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(250),
        MaxPoll = TimeSpan.FromSeconds(5);

    /// <param name="replaced">The certificate that is renewed, if any. Let's Encrypt exempts such an order from its limits.</param>
    internal async Task<PlacedOrder> PlaceAsync(string host, SiteCertificate? replaced, CancellationToken cancellation)
    {
        var request = new JsonObject { ["identifiers"] = new JsonArray(new JsonObject { ["type"] = "dns", ["value"] = host }) };
        if (replaced is not null && client.Offers(RenewalWindow.Resource) && RenewalWindow.IdOf(replaced) is { } id)
        {
            request["replaces"] = id;
        }

        try
        {
            var created = await client.PostAsync(client.UrlOf("newOrder"), request, cancellation);
            return new PlacedOrder
            {
                Url = created.Location ?? throw new AcmeException("the CA named no order"),
                Key = AcmeClient.NewKey(),
            };
        }
        catch (AcmeException e) when (request.ContainsKey("replaces") && e.RetryAfter <= TimeSpan.Zero)
        {
            // Another order has replaced it, or it belongs to another account (RFC 9773, section 5).
            return await PlaceAsync(host, replaced: null, cancellation);
        }
    }

    /// <summary>Continues an order from whatever state it has. Returns the chain and its private key as PEM.</summary>
    /// <param name="preferred">The kind of challenge to use if the CA offers it.</param>
    /// <param name="publish">Makes the nodes answer the challenge with this key authorization.</param>
    /// <exception cref="AcmeException">No certificate was received.</exception>
    internal async Task<string> CompleteAsync(
        string host,
        PlacedOrder placed,
        string preferred,
        Func<string, Task> publish,
        CancellationToken cancellation
    )
    {
        using var key = ECDsa.Create();
        key.ImportPkcs8PrivateKey(placed.Key, out _);
        var order = (await client.PostAsync(placed.Url, null, cancellation)).Json;
        if (AcmeClient.Member(order, "status") is not ("processing" or "valid"))
        {
            foreach (var authorization in order["authorizations"]?.AsArray() ?? [])
            {
                await AuthorizeAsync((string?)authorization ?? "", preferred, publish, cancellation);
            }

            var ready = await WaitAsync(placed.Url, "ready", cancellation);
            await client.PostAsync(AcmeClient.Member(ready, "finalize"), new JsonObject { ["csr"] = RequestOf(host, key) }, cancellation);
        }

        var valid = await WaitAsync(placed.Url, "valid", cancellation);
        var chain = await client.PostAsync(AcmeClient.Member(valid, "certificate"), null, cancellation);
        return $"{chain.Body.Trim()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }

    private async Task AuthorizeAsync(string url, string preferred, Func<string, Task> publish, CancellationToken cancellation)
    {
        var authorization = (await client.PostAsync(url, null, cancellation)).Json;
        if (AcmeClient.Member(authorization, "status") == "valid")
        {
            return;
        }

        var challenge = Challenges(authorization)
            .Where(one => (string?)one["type"] is HttpChallenge or TlsChallenge)
            .MaxBy(one => (string?)one["type"] == preferred)
            ?? throw new AcmeException($"the CA offers neither {HttpChallenge} nor {TlsChallenge}");
        await publish($"{AcmeClient.Member(challenge, "token")}.{client.Thumbprint}");
        if (AcmeClient.Member(challenge, "status") == "pending")
        {
            await client.PostAsync(AcmeClient.Member(challenge, "url"), [], cancellation);
        }

        await WaitAsync(url, "valid", cancellation);
    }

    /// <summary>Reads an order or an authorization until it has a status.</summary>
    private async Task<JsonNode> WaitAsync(string url, string wanted, CancellationToken cancellation)
    {
        var (started, pause) = (time.GetTimestamp(), FirstPoll);
        while (true)
        {
            var response = await client.PostAsync(url, null, cancellation);
            var json = response.Json;
            var status = AcmeClient.Member(json, "status");
            if (status == wanted)
            {
                return json;
            }

            if (status is not ("pending" or "ready" or "processing"))
            {
                throw new AcmeException(WhyInvalid(json) ?? $"the CA set the order to \"{status}\"");
            }

            var wait = response.RetryAfter > pause ? response.RetryAfter : pause;
            if (time.GetElapsedTime(started) + wait > StepTimeout)
            {
                throw new AcmeException($"the CA did not finish within {StepTimeout.TotalMinutes} minutes")
                {
                    RetryAfter = wait,
                    IsTemporary = status == "processing",
                };
            }

            await Task.Delay(wait, time, cancellation);
            pause = Backoff.Next(pause, MaxPoll);
        }
    }

    private static string? WhyInvalid(JsonNode json) =>
        Challenges(json).FirstOrDefault(one => one["error"] is not null) is { } failed
            ? $"{(string?)failed["type"]}: {AcmeClient.Describe(failed["error"])}"
        : json["error"] is { } error ? AcmeClient.Describe(error)
        : null;

    private static IEnumerable<JsonNode> Challenges(JsonNode json) => (json["challenges"]?.AsArray() ?? []).OfType<JsonNode>();

    private static string RequestOf(string host, ECDsa key)
    {
        var request = new CertificateRequest("", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build(critical: true));
        return Base64Url.EncodeToString(request.CreateSigningRequest());
    }
}
