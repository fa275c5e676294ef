using System.Globalization;

namespace Swarm.Linux;

/// <summary>Describes the user namespace of this process (user_namespaces(7)).</summary>
public static class OwnUserNamespace
{
    /// <summary>The highest group ID that is mapped. The initial namespace maps all but the invalid ID 2^32 - 1.</summary>
    private static readonly uint LastGroup = ReadLastGroup();

    /// <summary>
    /// Whether this is another namespace than the initial one. Root there is an ordinary user to the machine: it cannot create
    /// devices, set trusted extended attributes or mount block devices.
    /// </summary>
    public static bool IsNested => LastGroup != uint.MaxValue - 1;

    /// <summary>Whether the kernel mounts overlayfs in a nested namespace, which it does since Linux 5.11.</summary>
    public static bool CanHaveOverlays => Environment.OSVersion.Version >= new Version(5, 11);

    /// <summary>The value of net.ipv4.ping_group_range that allows all groups. The kernel refuses unmapped IDs.</summary>
    public static string AllGroupsRange => $"0 {Math.Min(LastGroup, int.MaxValue)}";

    private static uint ReadLastGroup()
    {
        // Each line has the first ID inside, the first ID outside and a count. Kernels without user namespaces lack the file.
        const string map = "/proc/self/gid_map";
        return !File.Exists(map)
            ? uint.MaxValue - 1
            : File.ReadLines(map)
                .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Select(fields =>
                    uint.Parse(fields[0], CultureInfo.InvariantCulture) + uint.Parse(fields[2], CultureInfo.InvariantCulture) - 1
                )
                .DefaultIfEmpty()
                .Max();
    }
}
