using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Runtime;

public enum CgroupMode
{
    V1,
    Hybrid,
    V2,
}

/// <summary>The cgroup hierarchies of this host (cgroups(7)).</summary>
/// <param name="UnifiedHasControllers">Whether the unified tree of a hybrid host has controllers, which crun does not
/// support.</param>
/// <param name="LimitsSwap">Whether swap can be limited.</param>
public sealed record CgroupLayout(CgroupMode Mode, bool UnifiedHasControllers, bool LimitsSwap)
{
    public const string Root = "/sys/fs/cgroup",
        Unified = Root + "/unified";

    /// <summary>
    /// Whether the daemon runs in a user namespace to which no cgroups were delegated. The runtime then leaves containers in
    /// the daemon's cgroup.
    /// </summary>
    public bool IsReadOnly { get; private init; }

    /// <summary>Whether the kernel has the memory controller. Raspberry Pi OS boots with cgroup_disable=memory.</summary>
    public bool LimitsMemory { get; private init; } = true;

    public static CgroupLayout Detect()
    {
        var layout = DetectHierarchies() with { LimitsMemory = HasMemoryController() };
        return layout with { IsReadOnly = OwnUserNamespace.IsNested && !FileDescriptors.IsWritable(layout.FolderOf("pids", "")) };
    }

    /// <param name="what">What needs a cgroup, such as "pause containers".</param>
    /// <exception cref="EngineException">501: containers have no cgroups.</exception>
    public void Require(string what)
    {
        if (IsReadOnly)
        {
            throw EngineException.NotImplemented($"cannot {what}: the daemon runs without root and cannot create cgroups");
        }
    }

    private static CgroupLayout DetectHierarchies()
    {
        if (File.Exists(Root + "/cgroup.controllers"))
        {
            return new CgroupLayout(CgroupMode.V2, false, CountsSwap());
        }

        var controllers = Unified + "/cgroup.controllers";
        var swap = File.Exists(Root + "/memory/memory.memsw.limit_in_bytes");
        return File.Exists(controllers)
            ? new CgroupLayout(CgroupMode.Hybrid, File.ReadAllText(controllers).Trim().Length > 0, swap)
            : new CgroupLayout(CgroupMode.V1, false, swap);
    }

    private static bool HasMemoryController()
    {
        if (File.Exists(Root + "/cgroup.controllers"))
        {
            return File.ReadAllText(Root + "/cgroup.controllers").Split(' ', '\n').Contains("memory");
        }

        return File.Exists(Root + "/memory/memory.limit_in_bytes");
    }

    /// <summary>With swapaccount=0 there is no file for the limit. The root cgroup never has one, so its children tell.</summary>
    private static bool CountsSwap() =>
        !Directory.EnumerateDirectories(Root).Any(group => File.Exists(group + "/memory.max") && !File.Exists(group + "/memory.swap.max"));

    /// <summary>Whether containers can have block I/O weights.</summary>
    public bool WeighsBlockIo =>
        Mode == CgroupMode.V2
            ? File.ReadAllText(Root + "/cgroup.controllers").Split(' ', '\n').Contains("io")
            : File.Exists(Root + "/blkio/blkio.weight");

    /// <summary>
    /// Returns the folders of a cgroup in all hierarchies. The shim uses this, because it may see fewer hierarchies
    /// than the daemon.
    /// </summary>
    /// <param name="memberships">Lines of /proc/self/cgroup: "N:controllers:path", or "N:name=one:path" for a hierarchy
    /// without controllers.</param>
    public static IEnumerable<string> FoldersOf(string cgroupPath, IEnumerable<string> memberships)
    {
        const string named = "name=";
        if (File.Exists(Root + "/cgroup.controllers"))
        {
            yield return Root + cgroupPath;
            yield break;
        }

        foreach (var line in memberships)
        {
            var name = line.Split(':')[1];
            yield return name switch
            {
                "" => Unified + cgroupPath,
                _ when name.StartsWith(named, StringComparison.Ordinal) => $"{Root}/{name[named.Length..]}{cgroupPath}",
                _ => $"{Root}/{name}{cgroupPath}",
            };
        }
    }

    /// <summary>Returns the folder of a cgroup for a controller.</summary>
    public string FolderOf(string controller, string cgroupPath) =>
        Mode == CgroupMode.V2 ? Root + cgroupPath : $"{Root}/{controller}{cgroupPath}";

    /// <summary>Returns the file whose "oom_kill" line counts the out-of-memory kills in a container.</summary>
    public string OomFile(string cgroupPath) =>
        Mode == CgroupMode.V2 ? Root + cgroupPath + "/memory.events" : Root + "/memory" + cgroupPath + "/memory.oom_control";

    /// <summary>Returns the file that contains "1" if the cgroup itself is frozen, regardless of its parents.</summary>
    public string FrozenFile(string cgroupPath) =>
        Mode == CgroupMode.V2 ? Root + cgroupPath + "/cgroup.freeze" : Root + "/freezer" + cgroupPath + "/freezer.self_freezing";

    /// <summary>
    /// Returns the file that has this line once a freeze is complete. Until then a thread may still be inside a system call, such as a
    /// write to a slow disk. See cgroup-v2.rst and cgroup-v1/freezer-subsystem.rst in the kernel's documentation.
    /// </summary>
    internal (string File, string Line) FreezeConfirmation(string cgroupPath) =>
        Mode == CgroupMode.V2
            ? (Root + cgroupPath + "/cgroup.events", "frozen 1")
            : (Root + "/freezer" + cgroupPath + "/freezer.state", "FROZEN");

    /// <summary>Returns the file that lists the processes of a container.</summary>
    public string ProcessesFile(string cgroupPath) =>
        Mode == CgroupMode.V2 ? Root + cgroupPath + "/cgroup.procs" : Root + "/pids" + cgroupPath + "/cgroup.procs";
}
