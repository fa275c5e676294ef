using System.Collections.Immutable;
using System.Security.Cryptography;
using Swarm.Model;

namespace Swarm.Manager.Allocation.Networks;

/// <summary>
/// Rotates the keys of encrypted networks. Nodes have the current, the previous and the next key, so that they may lag
/// behind by a whole period.
/// </summary>
internal static class KeyRotation
{
    /// <summary>Docker's driver option, which enables encryption with any value.</summary>
    internal const string Option = "encrypted";

    /// <summary>Interval between two keys, as in Docker.</summary>
    internal static readonly TimeSpan Period = TimeSpan.FromHours(12);

    private const int SecretBytes = 32;

    internal static bool IsEncrypted(Network network, Cluster? cluster)
    {
        var isAskedFor = network.Driver.Options.ContainsKey(Option) || cluster?.EncryptsAll == true;
        return isAskedFor && !network.IsNodeLocal;
    }

    internal static NetworkKeys First(DateTimeOffset now) =>
        new()
        {
            Current = 1,
            All = [New(1), New(2)],
            Since = now,
        };

    /// <summary>
    /// Switches to the next key, which all nodes have by now, and adds another one. Keys older than the previous one
    /// are dropped.
    /// </summary>
    internal static NetworkKeys Next(NetworkKeys keys, DateTimeOffset now)
    {
        var current = keys.Current + 1;
        ImmutableArray<NetworkKey> kept = [.. keys.All.Where(key => key.Number >= keys.Current && key.Number <= current)];
        return keys with { Current = current, All = kept.Add(New(current + 1)), Since = now };
    }

    private static NetworkKey New(long number) => new() { Number = number, Secret = RandomNumberGenerator.GetBytes(SecretBytes) };
}
