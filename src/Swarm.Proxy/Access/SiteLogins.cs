using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Swarm.Model;
using Swarm.Security.Audit;
using Swarm.Security.Strangers;

namespace Swarm.Proxy.Access;

internal enum Login
{
    Accepted,

    /// <summary>The request has no name and password.</summary>
    Missing,
    Wrong,

    /// <summary>The visitor's address has no attempts left, so the password was not checked.</summary>
    Blocked,
}

/// <summary>Checks basic authentication (RFC 7617) against the users of one secret. Thread-safe.</summary>
internal sealed class SiteLogins(SiteGuard guard, AuditTrail audit, TimeProvider time)
{
    private const string Scheme = "Basic ";
    private const int MaxCredentialBytes = 4096,
        MaxVerdicts = 4096;

    private readonly FrozenDictionary<string, byte[]> _hashes = guard.Users.ToFrozenDictionary(user => user.Name, user => user.Hash);
    private readonly FailedLogins _failures = new("site login", audit, time);

    /// <summary>Whether credentials are right, by their digest. Browsers send them with every request.</summary>
    private readonly ConcurrentDictionary<string, bool> _verdicts = new(StringComparer.Ordinal);

    internal bool HasUsersOf(SiteGuard other) =>
        other.Users.Length == _hashes.Count
        && other.Users.All(user => user.Hash.AsSpan().SequenceEqual(_hashes.GetValueOrDefault(user.Name)));

    internal bool IsClosed => _hashes.Count == 0;

    /// <summary>Returns whether a request has a password for one of these users, be it right or wrong.</summary>
    internal bool NamesUser(HttpRequest request) => Decode(request.Headers.Authorization) is var (name, _) && _hashes.ContainsKey(name);

    internal Login Check(HttpContext context)
    {
        var last = context.Features.GetRequiredFeature<LastLogin>();
        var visitor = new Visitor(this, context.Connection.RemoteIpAddress, context.Request.Headers.Authorization.ToString());

        // A visitor stays logged in while a neighbour guesses. Another password on the connection ends that, so it tests no guess.
        if (visitor.Equals(last.Accepted))
        {
            return Login.Accepted;
        }

        var login = Decode(context.Request.Headers.Authorization) is var (name, password) ? Check(visitor, name, password) : Login.Missing;
        if (login != Login.Missing)
        {
            last.Accepted = login == Login.Accepted ? visitor : null;
        }

        return login;
    }

    /// <summary>Returns whether a login that earlier users have accepted is still right. It is no guess, so it does not count.</summary>
    internal bool StillAccepts(string header)
    {
        var digest = DigestOf(header);
        if (!_verdicts.TryGetValue(digest, out var isRight))
        {
            isRight = Decode(header) is var (name, password) && IsRight(name, password);
            Keep(digest, isRight);
        }

        return isRight;
    }

    private static string DigestOf(string header) => Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(header)));

    private bool IsRight(string name, byte[] password) =>
        CryptographicOperations.FixedTimeEquals(SiteUser.HashOf(guard.UsersId, name, password), _hashes.GetValueOrDefault(name));

    private Login Check(Visitor visitor, string name, byte[] password)
    {
        var digest = DigestOf(visitor.Header);
        var isKnown = _verdicts.TryGetValue(digest, out var isRight);
        if (isKnown && !isRight)
        {
            return Login.Wrong; // not a new guess, so a forgotten tab with an old password causes no lockout
        }

        var who = _hashes.ContainsKey(name) ? $"user {name}" : "unknown user";
        if (!_failures.Allows(visitor.Address, name))
        {
            _failures.Add(visitor.Address, name, who);
            return Login.Blocked;
        }

        if (!isKnown)
        {
            isRight = IsRight(name, password);
            Keep(digest, isRight);
        }

        if (!isRight)
        {
            _failures.Add(visitor.Address, name, who);
        }

        return isRight ? Login.Accepted : Login.Wrong;
    }

    private void Keep(string digest, bool isRight)
    {
        if (_verdicts.Count >= MaxVerdicts)
        {
            _verdicts.Clear();
        }

        _verdicts[digest] = isRight;
    }

    private static (string Name, byte[] Password)? Decode(StringValues headers)
    {
        Span<byte> bytes = stackalloc byte[MaxCredentialBytes];
        if (
            headers is not [{ } header]
            || !header.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            || !Convert.TryFromBase64Chars(header.AsSpan(Scheme.Length), bytes, out var length)
            || bytes[..length].IndexOf((byte)':') is not (>= 0 and var colon)
        )
        {
            return null;
        }

        // The charset that the proxy announces means form NFC (RFC 7617, section 2.1), but clients send what was typed.
        var password = bytes[(colon + 1)..length];
        var composed = Utf8.IsValid(password)
            ? Encoding.UTF8.GetBytes(ComposedText.Of(Encoding.UTF8.GetString(password)))
            : password.ToArray();
        return (ComposedText.Of(Encoding.UTF8.GetString(bytes[..colon])), composed);
    }
}

internal sealed record Visitor(SiteLogins Logins, IPAddress? Address, string Header);

/// <summary>A feature of a connection. A balancer may use one for several visitors, and HTTP/2 for several requests at once.</summary>
internal sealed class LastLogin
{
    internal Visitor? Accepted { get; set; }
}
