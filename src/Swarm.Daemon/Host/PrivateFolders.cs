using System.Globalization;
using Swarm.Engine.Records;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;

namespace Swarm.Daemon.Host;

/// <summary>
/// Stores files that must never reach a disk and are mounted into containers. Each owner's files are on a separate
/// tmpfs, which remains until it is removed, even while no daemon runs.
/// </summary>
/// <param name="root">Directory used only for this purpose. It may or may not survive a reboot.</param>
/// <param name="ids">Maps users of containers to users of this host.</param>
internal sealed class PrivateFolders(string root, IdMap ids)
{
    /// <summary>Minimum size in bytes that a file occupies on the tmpfs.</summary>
    private static readonly int PageSize = Environment.SystemPageSize;

    /// <summary>Removes the files of all owners that are not in <paramref name="owners"/>.</summary>
    internal void Sweep(IReadOnlySet<string> owners)
    {
        const UnixFileMode own = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        Directory.CreateDirectory(root, own);

        // The runtime mounts the files as the containers' root user, who needs to traverse this directory.
        File.SetUnixFileMode(root, ids.IsNone ? own : own | UnixFileMode.OtherExecute);
        var folders = Directory.GetDirectories(root).Where(OwnNames.IsPrivateFolder);
        foreach (var folder in folders.Where(folder => !owners.Contains(Path.GetFileName(folder))))
        {
            Remove(Path.GetFileName(folder));
        }
    }

    /// <summary>Replaces an owner's files and returns where to mount them.</summary>
    /// <exception cref="InvalidDataException">A file's owner is outside the containers' ID range.</exception>
    internal IReadOnlyList<PrivateFile> Write(string owner, IReadOnlyList<PrivateContent> files)
    {
        Remove(owner);
        if (files.Count == 0)
        {
            return [];
        }

        var folder = Path.Combine(root, owner);
        Directory.CreateDirectory(folder);
        Mount(folder, files.Sum(file => (file.Content.Length / PageSize) + 1L) * PageSize, files.Count);
        return [.. files.Select((file, number) => new PrivateFile(file.Destination, Write(folder, number, file)))];
    }

    /// <summary>Removes an owner's files. Can be repeated.</summary>
    internal void Remove(string owner)
    {
        var folder = Path.Combine(root, owner);
        if (!Directory.Exists(folder))
        {
            return;
        }

        MemoryFolder.Unmount(folder);
        Directory.Delete(folder);
    }

    /// <param name="size">Total bytes of all files.</param>
    private void Mount(string folder, long size, int files)
    {
        var options = string.Create(
            CultureInfo.InvariantCulture,
            $"mode=700,uid={ids.Root.Uid},gid={ids.Root.Gid},size={size + PageSize},nr_inodes={files + 1}"
        );
        MemoryFolder.Mount(folder, options, runsPrograms: false);
    }

    private string Write(string folder, int number, PrivateContent content)
    {
        var path = Path.Combine(folder, number.ToString(CultureInfo.InvariantCulture));
        using var file = new FileStream(
            path,
            new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
                BufferSize = 0,
            }
        );
        file.Write(content.Content);
        var (uid, gid) = ids.ToHost(content.Uid, content.Gid);
        FileOwner.Set(file.SafeFileHandle, uid, gid);
        File.SetUnixFileMode(file.SafeFileHandle, (UnixFileMode)(content.Mode & 0b111_111_111_111));
        return path;
    }
}

/// <param name="Destination">Absolute path in the container.</param>
/// <param name="Uid">Owner's UID in the container.</param>
internal sealed record PrivateContent(string Destination, byte[] Content, uint Uid, uint Gid, int Mode);
