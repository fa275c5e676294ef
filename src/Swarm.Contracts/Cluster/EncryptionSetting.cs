namespace Swarm.Api.Wire;

/// <summary>Whether all overlay networks are encrypted between the nodes.</summary>
/// <param name="Policy">"on", "off", or "auto" for clusters in which a node has a public address.</param>
public sealed record EncryptionSetting(string Policy)
{
    /// <summary>Only in responses: whether they are encrypted now.</summary>
    public bool IsEncrypted { get; init; }

    /// <summary>Only in responses: the same as a sentence with the reason.</summary>
    public string? State { get; init; }
}
