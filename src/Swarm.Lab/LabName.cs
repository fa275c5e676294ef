using System.Text.RegularExpressions;

namespace Swarm.Lab;

/// <summary>
/// Validates the names of labs and nodes. They become part of namespaces, cgroups, interfaces and socket paths, so they
/// must be short and plain.
/// </summary>
public static partial class LabName
{
    /// <summary>IFNAMSIZ - 1, because a node's link in the fabric has the node's name (netdevice(7)).</summary>
    public const int MaxNodeLength = 15;

    /// <summary>Keeps `/run/swarm/labs/LAB/NODE/swarm.sock` well under the 108 bytes of a socket's path (unix(7)).</summary>
    public const int MaxLabLength = 24;

    /// <exception cref="LabException">The name is not valid for a lab.</exception>
    public static string Lab(string name) => Check(name, "lab", MaxLabLength);

    /// <exception cref="LabException">The name is not valid for a node.</exception>
    public static string Node(string name) => Check(name, "node", MaxNodeLength);

    /// <exception cref="LabException">The name is not valid for a snapshot.</exception>
    public static string Snapshot(string name) => Check(name, "snapshot", MaxLabLength);

    private static string Check(string name, string what, int length) =>
        name.Length <= length && Plain().IsMatch(name) && name != Network.Fabric.BridgeName
            ? name
            : throw new LabException(
                $"invalid {what} name '{name}': use 1 to {length} lower-case letters, digits and dashes, starting with a letter"
            );

    [GeneratedRegex(@"^[a-z][a-z0-9-]*\z")]
    private static partial Regex Plain();
}
