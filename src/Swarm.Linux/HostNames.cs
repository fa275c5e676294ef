using System.Net;

namespace Swarm.Linux;

/// <summary>Resolves host names. The nodes of a lab share the machine's /etc/hosts, so they get a second file, which comes first.</summary>
public static class HostNames
{
    /// <summary>Names the file of a lab.</summary>
    public const string Variable = "SWARM_NODE_HOSTS";

    public const string MachineFile = "/etc/hosts";

    private static readonly string? LabFile = Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } path ? path : null;

    /// <summary>The path of this node's hosts(5) file.</summary>
    public static string File => LabFile ?? MachineFile;

    /// <summary>Returns the file of a lab: a line for each node, an empty line, and the machine's file.</summary>
    public static string FileOf(IEnumerable<(string Name, IPAddress Address)> nodes) =>
        string.Concat(nodes.Select(node => $"{node.Address}\t{node.Name}\n")) + "\n" + OptionalFile.Text(MachineFile);

    /// <exception cref="System.Net.Sockets.SocketException">The name is unknown.</exception>
    public static Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        var nodes = LabFile is null ? [] : OptionalFile.Lines(LabFile).TakeWhile(line => line.Length > 0);
        var node = nodes
            .Select(line => line.Split('\t'))
            .FirstOrDefault(fields => host.Equals(fields[^1], StringComparison.OrdinalIgnoreCase));
        return IPAddress.TryParse(node?[0], out var address)
            ? Task.FromResult<IPAddress[]>([address])
            : Dns.GetHostAddressesAsync(host, cancellation);
    }
}
