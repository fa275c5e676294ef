using Swarm.Linux;

namespace Swarm.Images.Layers;

/// <summary>
/// The layer below all image layers: mount points that the engine needs in each container, and /.dockerenv, which
/// programs look for. Image content takes precedence. Without this layer the runtime would create missing mount points
/// in the container's own layer, where `docker diff` and `docker commit` would find them.
/// </summary>
internal static class InitLayer
{
    private const UnixFileMode DirectoryMode = (UnixFileMode)0b111_101_101,
        FileMode = (UnixFileMode)0b110_100_100;
    private static readonly string[] Folders = ["dev/pts", "dev/shm", "dev/mqueue", "etc", "proc", "sys"];
    private static readonly string[] Files = [".dockerenv", "dev/console", "etc/hostname", "etc/hosts", "etc/resolv.conf"];

    /// <summary>Creates missing files and directories. Idempotent.</summary>
    /// <param name="owner">The host ids of root in containers.</param>
    public static void Ensure(string root, (uint Uid, uint Gid) owner)
    {
        Make(root, owner);
        foreach (var folder in Folders)
        {
            var path = root;
            foreach (var name in folder.Split('/'))
            {
                path = Path.Combine(path, name);
                Make(path, owner);
            }
        }

        foreach (var file in Files.Select(name => Path.Combine(root, name)).Where(path => !File.Exists(path)))
        {
            File.WriteAllBytes(file, []);
            File.SetUnixFileMode(file, FileMode);
            FileOwner.Set(file, owner);
        }

        var table = Path.Combine(root, "etc/mtab");
        if (new FileInfo(table).LinkTarget is null)
        {
            File.CreateSymbolicLink(table, "/proc/mounts");
            FileOwner.Set(table, owner);
        }
    }

    private static void Make(string folder, (uint Uid, uint Gid) owner)
    {
        Directory.CreateDirectory(folder);
        File.SetUnixFileMode(folder, DirectoryMode);
        FileOwner.Set(folder, owner);
    }
}
