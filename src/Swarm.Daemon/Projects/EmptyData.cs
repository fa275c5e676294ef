using Swarm.Engine.Records;
using Swarm.Model;

namespace Swarm.Daemon.Projects;

/// <summary>
/// Finds the containers that may initialize their data when they start. The images of PostgreSQL, MariaDB and MongoDB then run a temporary
/// server that passes their health check, and RabbitMQ's check would create the server's cookie with the wrong owner.
/// </summary>
internal static class EmptyData
{
    /// <summary>A tree with this many entries holds data, even if all those files are empty.</summary>
    private const int MaxEntries = 1000;

    private static readonly EnumerationOptions WholeTree = new()
    {
        RecurseSubdirectories = true,
        IgnoreInaccessible = false,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    /// <summary>Call it just before the start. A volume whose device is not mounted yet looks empty, which is the safe guess.</summary>
    internal static bool IsMountedBy(ContainerRecord container) =>
        container.Mounts.Any(mount =>
            mount switch
            {
                { ReadOnly: true } or { Kind: MountKind.Image } => false,
                { Kind: MountKind.Tmpfs } => CoversVolumeOfImage(container, mount.Destination),
                _ => MayBeEmpty(Path.Join(mount.Source, mount.Subpath)),
            }
        );

    /// <summary>Empty directories and empty files, such as .gitkeep, are no data.</summary>
    private static bool MayBeEmpty(string path)
    {
        if (!Directory.Exists(path))
        {
            return !Path.Exists(path);
        }

        try
        {
            var entries = new DirectoryInfo(path).EnumerateFileSystemInfos("*", WholeTree);
            return !entries.Where((entry, index) => index >= MaxEntries || entry is FileInfo { Exists: true, Length: > 0 }).Any();
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException)
        {
            return true; // a file server may keep root out
        }
    }

    /// <summary>Any other tmpfs is scratch space, such as /tmp and /run.</summary>
    private static bool CoversVolumeOfImage(ContainerRecord container, string target) =>
        container.Config.Volumes?.Keys.Any(volume => MountPaths.Contains(volume, target) || MountPaths.Contains(target, volume)) == true;
}
