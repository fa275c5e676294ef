namespace Swarm.Compose.Mounts;

/// <summary>
/// Recognizes the paths that every machine has and that many services mount. A deployment neither looks for a project's files there nor
/// refuses a second user. Whether such a path holds data is not decided here.
/// </summary>
public static class MachinePaths
{
    private static readonly string[] OfKernel = ["/dev", "/proc", "/run", "/sys", "/var/run"];
    private static readonly string[] OnDisk = ["/etc", "/lib", "/tmp", "/var/lib/docker", "/var/log"];

    public static bool Include(string path) => IsOfKernel(path) || OnDisk.Any(folder => Model.MountPaths.Contains(folder, path));

    public static bool IsOfKernel(string path) =>
        path == "/" || path.EndsWith(".sock", StringComparison.Ordinal) || OfKernel.Any(folder => Model.MountPaths.Contains(folder, path));
}
