namespace Swarm.Manager.Features.Sites.Acme;

/// <summary>The CA could not be reached, or did not issue a certificate.</summary>
internal sealed class AcmeException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>How long the CA asked to wait before the next attempt.</summary>
    internal TimeSpan RetryAfter { get; init; }

    /// <summary>Whether the CA was unreachable, out of order or slow, so that the same request may succeed later.</summary>
    internal bool IsTemporary { get; init; }

    /// <summary>The type of problem that the CA named (RFC 8555, section 6.7), or <c>null</c>.</summary>
    internal string? Problem { get; init; }
}
