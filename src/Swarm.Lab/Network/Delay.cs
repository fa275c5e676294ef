using System.Globalization;
using Swarm.Linux;

namespace Swarm.Lab.Network;

/// <summary>Delays packets with the kernel's netem queue on a node's link (tc-netem(8)).</summary>
internal static class Delay
{
    /// <summary>
    /// Maximum number of delayed packets in the queue. With netem's default of 1000, a fast link would lose packets.
    /// </summary>
    private const int Limit = 100_000;

    /// <summary>Whether the kernel has netem and tc is installed.</summary>
    public static bool IsSupported => Supported.Value;

    /// <summary>Tries it in a network namespace that ends with the command.</summary>
    private static readonly Lazy<bool> Supported = new(() =>
        new ProgramCall("unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", "netem", "delay", "1ms").Run().Failure is null
    );

    /// <param name="delay">Delay of each packet that the node sends. Zero removes the delay.</param>
    /// <exception cref="LabException">tc fails.</exception>
    public static void Set(NetworkNamespace node, TimeSpan delay)
    {
        string[] queue =
            delay > TimeSpan.Zero
                ?
                [
                    "netem",
                    "delay",
                    string.Create(CultureInfo.InvariantCulture, $"{delay.TotalMilliseconds:0}ms"),
                    "limit",
                    Limit.ToString(CultureInfo.InvariantCulture),
                ]
                : ["noqueue"];
        var call = new ProgramCall("tc", ["qdisc", "replace", "dev", Fabric.NodeLink, "root", .. queue]) { Start = node.Start };
        if (call.Run().Failure is { } error)
        {
            throw new LabException($"tc cannot delay packets: {error}");
        }
    }
}
