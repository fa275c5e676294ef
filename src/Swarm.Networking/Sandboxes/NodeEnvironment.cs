using System.Globalization;
using System.Net;
using Swarm.Linux;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Sandboxes;

/// <summary>
/// What a daemon knows about its lab. It is passed in environment variables, because older versions refuse unknown flags.
/// </summary>
/// <param name="Network">Addresses of the lab's nodes.</param>
/// <param name="ImageSocket">Path at which this machine serves images, or null if the lab is offline.</param>
public sealed record NodeEnvironment(string Lab, IPNetwork Network, string? ImageSocket)
{
    private const string LabVariable = "SWARM_NODE_LAB",
        NetworkVariable = "SWARM_NODE_NETWORK",
        SocketVariable = "SWARM_NODE_IMAGES",
        CpusVariable = "SWARM_NODE_CPUS",
        MemoryVariable = "SWARM_NODE_MEMORY";

    /// <summary>The lab of this process, or null if it is not the daemon of a node.</summary>
    public static NodeEnvironment? Current { get; } =
        Variable(LabVariable) is { } lab && IPNetwork.TryParse(Variable(NetworkVariable), out var network)
            ? new(lab, network, Variable(SocketVariable))
            {
                Cpus = double.TryParse(Variable(CpusVariable), CultureInfo.InvariantCulture, out var cpus) ? cpus : null,
                MemoryBytes = long.TryParse(Variable(MemoryVariable), CultureInfo.InvariantCulture, out var bytes) ? bytes : null,
            }
            : null;

    /// <summary>The processors that the node reports, or null for those of the machine.</summary>
    public double? Cpus { get; init; }

    /// <summary>The memory that the node reports, or null for that of the machine.</summary>
    public long? MemoryBytes { get; init; }

    public IReadOnlyList<string> Variables =>
        [
            $"{LabVariable}={Lab}",
            $"{NetworkVariable}={Network}",
            $"{SocketVariable}={ImageSocket}",
            FormattableString.Invariant($"{CpusVariable}={Cpus}"),
            FormattableString.Invariant($"{MemoryVariable}={MemoryBytes}"),
        ];

    /// <summary>Returns what to tell the user about a failed step of a build, or null if this node has a route to the internet.</summary>
    public string? InternetAdvice()
    {
        using var own = NetworkNamespace.Current();
        using var socket = RouteSocket.In(own);
        if (socket.Routes().Any(route => route.Destination is null))
        {
            return null;
        }

        var orNow = ImageSocket is null ? " instead of --offline" : ", or run 'swarm lab internet on'";
        return $"Lab {Lab} does not reach the internet. If this step needs it, create the lab with --internet{orNow}.";
    }

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
