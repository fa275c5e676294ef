using System.Globalization;
using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>
/// Thaws and removes the cgroups of a node's engine in every mounted hierarchy (cgroups(7)), on version 1, version 2 and hybrid
/// setups.
/// </summary>
internal static class CgroupTree
{
    private static readonly string[] DiskLimits = ["read_bps", "write_bps", "read_iops", "write_iops"];

    /// <param name="path">Path relative to the root of each hierarchy. All its processes must have exited.</param>
    public static void Remove(string path)
    {
        foreach (var folder in Folders(path).OrderByDescending(p => p.Length))
        {
            RemoveOne(folder);
        }
    }

    /// <summary>
    /// Thaws paused containers and ends the limits of disks. Frozen processes of cgroups version 1, and those that wait for a slow
    /// disk, do not react to SIGKILL before.
    /// </summary>
    public static void Release(string path)
    {
        foreach (var folder in Folders(path))
        {
            foreach (var limit in DiskLimits.Select(name => Path.Combine(folder, $"blkio.throttle.{name}_device")))
            {
                ForEachDevice(limit, device => WriteIfPresent(limit, device + " 0"));
            }

            var unified = Path.Combine(folder, "io.max");
            ForEachDevice(unified, device => WriteIfPresent(unified, device + " rbps=max wbps=max riops=max wiops=max"));
            WriteIfPresent(Path.Combine(folder, "freezer.state"), "THAWED");
            WriteIfPresent(Path.Combine(folder, "cgroup.freeze"), "0");
        }
    }

    /// <summary>Returns the processes of paused containers. They do not react to signals until they are thawed.</summary>
    public static IReadOnlySet<int> Frozen(string path) =>
        Folders(path)
            .Where(folder =>
                ReadIfPresent(Path.Combine(folder, "freezer.state")) == "FROZEN"
                || ReadIfPresent(Path.Combine(folder, "cgroup.freeze")) == "1"
            )
            .SelectMany(folder => ReadIfPresent(Path.Combine(folder, "cgroup.procs")).Split('\n', StringSplitOptions.RemoveEmptyEntries))
            .Select(pid => int.Parse(pid, CultureInfo.InvariantCulture))
            .ToHashSet();

    /// <summary>Returns the cgroup and all cgroups in it, in every hierarchy.</summary>
    /// <remarks>A lab without root has none. Those of the same name belong to a lab of root.</remarks>
    private static List<string> Folders(string path) =>
        [
            .. MountInfo
                .Read()
                .Where(m => m.Type is "cgroup" or "cgroup2" && UserSession.Current is null)
                .Select(m => Path.Combine(m.Target, path))
                .Distinct()
                .Where(Directory.Exists)
                .SelectMany(folder => Directory.EnumerateDirectories(folder, "*", SearchOption.AllDirectories).Prepend(folder)),
        ];

    /// <summary>Calls an action for each device of a file with lines such as `7:1 5242880`.</summary>
    private static void ForEachDevice(string file, Action<string> action)
    {
        foreach (var line in ReadIfPresent(file).Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            action(line.Split(' ')[0]);
        }
    }

    private static string ReadIfPresent(string file)
    {
        try
        {
            return File.Exists(file) ? File.ReadAllText(file).Trim() : "";
        }
        catch (IOException) when (!File.Exists(file))
        {
            return ""; // the container has ended
        }
    }

    /// <summary>Writes a setting, unless the cgroup does not have it or has been removed.</summary>
    public static void WriteIfPresent(string file, string value)
    {
        try
        {
            if (File.Exists(file))
            {
                File.WriteAllText(file, value);
            }
        }
        catch (IOException) when (!File.Exists(file))
        {
            // The container has ended.
        }
    }

    /// <summary>
    /// Removes only the directory itself. The kernel does not allow the files in a cgroup to be deleted.
    /// </summary>
    private static void RemoveOne(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: false);
        }
        catch (DirectoryNotFoundException)
        {
            // Already removed through another mount of the same controllers (cpu,cpuacct).
        }
    }
}
