using System.Globalization;
using Swarm.Linux;

namespace Swarm.Lab.Processes;

/// <summary>
/// Opens a node's cgroup in the hierarchy that controls a resource (cgroups(7)). Containers are already in it. The daemon and
/// its shims are moved into a child cgroup.
/// </summary>
/// <param name="Folder">The node's cgroup. Limits of version 2 also apply to the cgroups in it.</param>
internal sealed record ControlledGroup(string Folder, bool IsUnified)
{
    internal const string DaemonGroup = "lab-daemon";

    /// <summary>Returns the cgroup, or null if no hierarchy of this machine has the setting.</summary>
    /// <param name="controller">Name of the controller in version 1 and in version 2.</param>
    /// <param name="setting">File of the limit in version 1 and in version 2.</param>
    public static ControlledGroup? Open(
        string group,
        (string Legacy, string Unified) controller,
        (string Legacy, string Unified) setting,
        IEnumerable<int> daemons
    )
    {
        var opened = MountInfo
            .Read()
            .Where(m => m.Type is "cgroup" or "cgroup2")
            .Select(m => (m.Target, IsUnified: m.Type == "cgroup2"))
            .Distinct()
            .Where(root =>
                root.IsUnified ? Enable(root.Target, group, controller.Unified) : Controllers(root.Target).Contains(controller.Legacy)
            )
            .Select(root => new ControlledGroup(Directory.CreateDirectory(Path.Combine(root.Target, group)).FullName, root.IsUnified))
            .FirstOrDefault(opened => File.Exists(Path.Combine(opened.Folder, opened.IsUnified ? setting.Unified : setting.Legacy)));
        opened?.Add(daemons);
        return opened;
    }

    private void Add(IEnumerable<int> daemons)
    {
        var inner = Directory.CreateDirectory(Path.Combine(Folder, DaemonGroup)).FullName;
        foreach (var pid in daemons)
        {
            try
            {
                File.WriteAllText(Path.Combine(inner, "cgroup.procs"), pid.ToString(CultureInfo.InvariantCulture));
            }
            catch (IOException) when (ProcFs.Find(pid) is null or { Dead: true })
            {
                // The process has exited.
            }
        }
    }

    /// <summary>Enables a controller of version 2 level by level: first for the lab's cgroup, then for the node's.</summary>
    private static bool Enable(string root, string group, string controller)
    {
        var controllers = Path.Combine(root, "cgroup.controllers");
        if (!File.Exists(controllers) || !File.ReadAllText(controllers).Split([' ', '\n']).Contains(controller))
        {
            return false;
        }

        var lab = Path.GetDirectoryName(group)!;
        Directory.CreateDirectory(Path.Combine(root, lab));
        File.WriteAllText(Path.Combine(root, "cgroup.subtree_control"), "+" + controller);
        File.WriteAllText(Path.Combine(root, lab, "cgroup.subtree_control"), "+" + controller);
        return true;
    }

    /// <summary>
    /// Returns the controllers of a version 1 hierarchy, whose directory is named after them: cpu, or cpu,cpuacct.
    /// </summary>
    private static string[] Controllers(string root) => Path.GetFileName(root).Split(',');
}
