using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Swarm.Model;
using Swarm.RegistryServer.Http;

namespace Swarm.RegistryServer.Access;

/// <summary>
/// Signed tokens that name a user and what the user may do: a JSON Web Token (RFC 7519) with HMAC-SHA256. Every manager
/// knows the key, so each can verify the tokens of the others.
/// </summary>
internal static class AccessToken
{
    private const string Header = """{"alg":"HS256","typ":"JWT"}""";

    private static readonly string EncodedHeader = Base64Url.EncodeToString(Encoding.ASCII.GetBytes(Header));

    internal static string Create(TokenClaims claims, byte[] key)
    {
        var content = JsonSerializer.SerializeToUtf8Bytes(claims, RegistryJson.Default.TokenClaims);
        var signed = $"{EncodedHeader}.{Base64Url.EncodeToString(content)}";
        return $"{signed}.{Base64Url.EncodeToString(Sign(signed, key))}";
    }

    /// <summary>Returns the claims, or <c>null</c> if the token is malformed, forged or expired.</summary>
    internal static TokenClaims? Read(string token, byte[] key, DateTimeOffset now)
    {
        // Accept only the header that Create writes, so that a token cannot choose another algorithm.
        if (token.Split('.') is not [var header, var content, var signature] || header != EncodedHeader)
        {
            return null;
        }

        try
        {
            var claims = CryptographicOperations.FixedTimeEquals(Sign($"{header}.{content}", key), Base64Url.DecodeFromChars(signature))
                ? JsonSerializer.Deserialize(Base64Url.DecodeFromChars(content), RegistryJson.Default.TokenClaims)
                : null;
            return claims?.Exp > now.ToUnixTimeSeconds() ? claims : null;
        }
        catch (Exception e) when (e is FormatException or JsonException)
        {
            return null;
        }
    }

    /// <summary>Returns what ties a token to the present password of its user.</summary>
    internal static string StampOf(ClusterRegistry registry, string user)
    {
        var hash = registry.Users.FirstOrDefault(one => one.Name == user)?.PasswordHash;
        return Base64Url.EncodeToString(Sign($"stamp {hash}", registry.TokenKey));
    }

    private static byte[] Sign(string text, byte[] key) => HMACSHA256.HashData(key, Encoding.ASCII.GetBytes(text));
}
