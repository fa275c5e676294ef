using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Swarm.Cli.Backups;

/// <summary>Signs requests to S3 with AWS Signature Version 4, in the Authorization header.</summary>
/// <param name="sessionToken">The token of temporary credentials, or <c>null</c>.</param>
internal sealed class S3Signature(string accessKey, string secretKey, string? sessionToken, string region)
{
    private const string Algorithm = "AWS4-HMAC-SHA256";

    public string Region => region;

    public S3Signature In(string other) => new(accessKey, secretKey, sessionToken, other);

    /// <param name="request">Its path is escaped, and its query is escaped, sorted and has an "=" after each name.</param>
    public void Sign(HttpRequestMessage request, ReadOnlySpan<byte> body, DateTimeOffset now)
    {
        var address = request.RequestUri!;
        var stamp = now.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var bodyHash = Convert.ToHexStringLower(SHA256.HashData(body));
        request.Headers.Host = address.Authority;
        request.Headers.Add("x-amz-content-sha256", bodyHash);
        request.Headers.Add("x-amz-date", stamp);
        if (sessionToken is not null)
        {
            request.Headers.TryAddWithoutValidation("x-amz-security-token", sessionToken);
        }

        var headers = request
            .Headers.Concat(request.Content?.Headers.Where(header => header.Key == "Content-MD5") ?? [])
            .Select(header => (Name: header.Key.ToLowerInvariant(), Value: string.Join(',', header.Value)))
            .OrderBy(header => header.Name, StringComparer.Ordinal)
            .ToList();
        var names = string.Join(';', headers.Select(header => header.Name));
        var lines = string.Concat(headers.Select(header => $"{header.Name}:{header.Value}\n"));
        var canonical = string.Join(
            '\n',
            request.Method.Method,
            address.AbsolutePath,
            address.Query.TrimStart('?'),
            lines,
            names,
            bodyHash
        );

        // The key is derived from each part of the scope in turn. The last step signs the text.
        string[] scope = [stamp[..stamp.IndexOf('T', StringComparison.Ordinal)], region, "s3", "aws4_request"];
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonical)));
        var signature = scope
            .Append(string.Join('\n', Algorithm, stamp, string.Join('/', scope), hash))
            .Aggregate(Encoding.UTF8.GetBytes("AWS4" + secretKey), (key, part) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(part)));
        request.Headers.TryAddWithoutValidation(
            "Authorization",
            $"{Algorithm} Credential={accessKey}/{string.Join('/', scope)}, SignedHeaders={names}, "
                + $"Signature={Convert.ToHexStringLower(signature)}"
        );
    }
}
