using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images;
using Swarm.Images.Archives;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Files;

/// <summary>Creates missing files and directories below a root without following links out of it.</summary>
internal static class RootedDirectories
{
    private const int FolderMode = 0b111_101_101,
        FileMode = 0b110_100_100;

    /// <summary>Creates a directory and its missing parents.</summary>
    /// <exception cref="EngineException">400: the path exists but is not a directory.</exception>
    public static void Make(string root, string path, (uint Uid, uint Gid) owner)
    {
        using var top = OpenRoot(root);
        using var folder = OpenOrCreate(top, Encoding.UTF8.GetBytes(path), isFolder: true, owner);
        if (StatOf(folder).Kind != S_IFDIR)
        {
            throw EngineException.BadRequest($"Cannot mkdir: {path} is not a directory");
        }
    }

    /// <summary>Opens a path with O_PATH and creates it if it does not exist.</summary>
    /// <param name="owner">Owner of created directories.</param>
    /// <exception cref="IOException">A parent is not a directory.</exception>
    public static SafeFileHandle OpenOrCreate(SafeFileHandle root, byte[] path, bool isFolder, (uint Uid, uint Gid) owner = default)
    {
        if (OpenInRoot(root, path, O_PATH, out var errno) is { } existing)
        {
            return existing;
        }

        if (errno != ENOENT)
        {
            throw Failure("open", path, errno);
        }

        var clean = ArchivePath.Clean(path);
        var (parentPath, name) = ArchivePath.Split(clean);
        using var parent =
            parentPath.Length == 0
                ? OpenInRoot(root, [], O_PATH | O_DIRECTORY, out errno)
                : OpenOrCreate(root, parentPath, isFolder: true, owner);
        Make(parent ?? throw Failure("open", parentPath, errno), name, isFolder, owner);
        return OpenInRoot(root, clean, O_PATH, out errno) ?? throw Failure("open", path, errno);
    }

    private static void Make(SafeFileHandle parent, byte[] name, bool isFolder, (uint Uid, uint Gid) owner)
    {
        if (isFolder)
        {
            if (MakeDirectory(parent, name) == 0)
            {
                ChangeModeAt(parent, name, FolderMode);
                ChangeOwnerAt(parent, name, owner.Uid, owner.Gid);
            }
        }
        else if (MakeNode(parent, name, S_IFREG, 0, 0) == 0)
        {
            ChangeModeAt(parent, name, FileMode);
        }
    }
}
