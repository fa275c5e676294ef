using System.Buffers.Binary;
using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Swarm.Model;

namespace Swarm.Manager.Operations.Ui;

/// <summary>
/// Creates and checks the login codes and sessions of the web page. A token is its expiry and a random ID with a signature, so every
/// manager can check it, also without a leader.
/// </summary>
public sealed class UiTokens(byte[] key, TimeProvider time)
{
    public static readonly TimeSpan CodeLifetime = TimeSpan.FromMinutes(5),
        SessionLifetime = TimeSpan.FromHours(12);

    private const int SignatureSize = 16,
        SignedSize = 2 * sizeof(long),
        TokenSize = SignedSize + SignatureSize;

    /// <summary>
    /// The path below which the page is served after the login. Browsers send a cookie to all ports of a host, including those of
    /// containers. A cookie for a path that containers cannot guess does not reach them.
    /// </summary>
    public string Home { get; } = $"/{Base64Url.EncodeToString(Sign(key, "home", []))}/";

    public string NewCode() => Create("code", CodeLifetime);

    public string NewSession() => Create("session", SessionLifetime);

    public bool IsCode(string? token) => ReadCode(token) is not null;

    /// <summary>Returns <c>null</c> if the code is forged or has expired.</summary>
    public UiToken? ReadCode(string? code) => Read("code", code);

    /// <summary>Returns <c>null</c> if the session is forged or has expired.</summary>
    public UiToken? ReadSession(string? session) => Read("session", session);

    /// <summary>Returns the tokens of read-only sessions. They have their own key and path, so none passes for one of these.</summary>
    public UiTokens ForReaders() => new(HMACSHA256.HashData(key, "read-only"u8), time);

    private string Create(string purpose, TimeSpan lifetime)
    {
        var token = RandomNumberGenerator.GetBytes(TokenSize);
        BinaryPrimitives.WriteInt64LittleEndian(token, (time.GetUtcNow() + lifetime).ToUnixTimeSeconds());
        Sign(key, purpose, token.AsSpan(0, SignedSize)).CopyTo(token, SignedSize);
        return Base64Url.EncodeToString(token);
    }

    private UiToken? Read(string purpose, string? text)
    {
        if (!Base64Url.IsValid(text, out var length) || length != TokenSize)
        {
            return null;
        }

        var token = Base64Url.DecodeFromChars(text).AsSpan();
        if (!CryptographicOperations.FixedTimeEquals(Sign(key, purpose, token[..SignedSize]), token[SignedSize..]))
        {
            return null;
        }

        var expires = DateTimeOffset.FromUnixTimeSeconds(BinaryPrimitives.ReadInt64LittleEndian(token));
        var id = BinaryPrimitives.ReadInt64LittleEndian(token[sizeof(long)..]);
        return expires > time.GetUtcNow() ? new UiToken { Id = id, Expires = expires } : null;
    }

    private static byte[] Sign(byte[] key, string purpose, ReadOnlySpan<byte> content) =>
        HMACSHA256.HashData(key, (byte[])[.. Encoding.ASCII.GetBytes(purpose), .. content])[..SignatureSize];
}
