using System.Text;
using Swarm.Engine.Configuration;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;
using Swarm.Model;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes;

/// <summary>
/// A directory or a file of the machine that containers bind, as backups read and fill it. The archive of a directory is like that of a
/// volume, but has the ids that are on the disk, because a container's map may not cover them. Blocking.
/// </summary>
/// <param name="name">The path as services write it.</param>
/// <param name="location">Where this node has it.</param>
/// <param name="ownFolders">The directories of the engine, which no archive has.</param>
public sealed class HostPath(string name, string location, IReadOnlyList<string> ownFolders)
{
    private const string Staging = ".swarm-restore";

    /// <summary>The only member in the archive of a single file.</summary>
    private static readonly byte[] SingleFile = ".swarm-single-file"u8.ToArray();

    private readonly string _path = Resolve(location);

    internal string RealPath => _path;

    /// <summary>Whether it is a directory of which an archive leaves nothing out.</summary>
    internal bool IsWholeTree => Directory.Exists(_path) && Skipped().Count == 0;

    /// <summary>Empty directories are no data: a new disk has some, and so has a path that was prepared for a service.</summary>
    internal bool HasFiles => Directory.Exists(_path) ? EntriesOf(_path).Any(IsOrHasFile) : Path.Exists(_path);

    public static bool IsPath(string name) => name.StartsWith('/');

    /// <summary>Follows the links in as much of a path as exists, as a mount does.</summary>
    internal static string Resolve(string path)
    {
        if (Directory.Exists(path))
        {
            using var folder = OpenRoot(path);
            return new FileInfo(DescriptorPath(folder)).LinkTarget!;
        }

        var whole = BindFolder.Normal(path);
        var file = new FileInfo(Path.Join(Resolve(Path.GetDirectoryName(whole)!), Path.GetFileName(whole)));
        return file.LinkTarget is null ? file.FullName : file.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
    }

    /// <summary>Returns whether a write below another path of the machine can change this one.</summary>
    internal bool Overlaps(string other) => Contains(other) || MountPaths.Contains(other, location) || MountPaths.Contains(other, _path);

    internal bool Contains(string other) => MountPaths.Contains(location, other) || MountPaths.Contains(_path, other);

    /// <exception cref="EngineException">404: it is neither a directory nor a regular file.</exception>
    internal void Require()
    {
        if (StatOfPath() is not { Kind: S_IFDIR or S_IFREG })
        {
            throw EngineException.NotFound($"there is no directory or regular file {name}");
        }
    }

    /// <summary>Returns whether all its files are on the file system of a directory.</summary>
    internal bool IsOnDiskOf(string folder)
    {
        using var other = OpenRoot(folder);
        var (own, disk, skipped) = (StatOfPath(), StatOf(other), Skipped());
        var hasOtherMounts = MountsBelow().Any(mount => !skipped.Exists(top => MountPaths.Contains(top, mount.Target)));
        return !hasOtherMounts && (own?.OnDeviceMajor, own?.OnDeviceMinor) == (disk.OnDeviceMajor, disk.OnDeviceMinor);
    }

    internal void Write(Stream output, ChangedFiles changed, bool isSparse)
    {
        if (!Directory.Exists(_path))
        {
            using var parent = OpenRoot(Path.GetDirectoryName(_path)!);
            var file = Encoding.UTF8.GetBytes(Path.GetFileName(_path));
            TreeArchiver.WriteLive(parent, (file, SingleFile), output, IdMap.None, _ => changed.Add(file), isSparse, skips: null);
            return;
        }

        // The directories themselves stay in the archive, so that a restore brings back the mount points.
        var skipped = Skipped().ConvertAll(top => Encoding.UTF8.GetBytes($".{top.TrimEnd('/')[_path.TrimEnd('/').Length..]}/"));
        using var folder = OpenRoot(_path);
        TreeArchiver.WriteLive(folder, ([(byte)'.'], [(byte)'.']), output, IdMap.None, changed.Add, isSparse, IsSkipped);

        bool IsSkipped(byte[] member, bool isDirectory) => skipped.Exists(top => member.StartsWith(top));
    }

    /// <summary>Gives the path the content of an archive. No file is replaced, and none appears before all have arrived.</summary>
    internal void Fill(Stream archive)
    {
        // Nothing can be renamed onto a mount point, or into it from outside.
        var isMountPoint = Directory.Exists(_path) && OverlayMount.IsMountPoint(_path);
        var parent = isMountPoint ? _path : Directory.CreateDirectory(Path.GetDirectoryName(_path)!).FullName;
        var staging = Path.Join(parent, isMountPoint ? Staging : $"{Staging}-{Path.GetFileName(_path)}");
        Tree.Delete(staging);
        try
        {
            Directory.CreateDirectory(staging, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            VolumeArchives.Extract(archive, staging, parent, name, IdMap.None);

            // The sender may still find that the archive was damaged.
            archive.CopyTo(Stream.Null);
            using (var content = OpenRoot(staging))
            {
                SyncFileSystem(content);
            }

            Install(staging, isMountPoint);
        }
        finally
        {
            Tree.Delete(staging);
        }

        DurableFile.SyncDirectory(parent);
    }

    /// <summary>Fails for a mount point that has only some of the files of an archive, so that nobody takes them for all.</summary>
    internal void RequireNoPartialFill()
    {
        if (Directory.Exists(Path.Join(_path, Staging)) && HasFiles)
        {
            throw EngineException.Conflict($"a restore of {name} was interrupted: delete the files there, and run it again");
        }
    }

    private static IEnumerable<FileSystemInfo> EntriesOf(string folder) =>
        new DirectoryInfo(folder).EnumerateFileSystemInfos().Where(entry => entry.Name != Staging);

    private static bool IsOrHasFile(FileSystemInfo entry) =>
        entry is not DirectoryInfo { LinkTarget: null } || EntriesOf(entry.FullName).Any(IsOrHasFile);

    /// <summary>Deletes only directories, so it fails at a file that has appeared meanwhile.</summary>
    private static void DeleteEmpty(string path)
    {
        if (new DirectoryInfo(path) is { Exists: true, LinkTarget: null } folder)
        {
            Array.ForEach(Directory.GetDirectories(path), DeleteEmpty);
            folder.Delete();
        }
    }

    private void Install(string staging, bool isMountPoint)
    {
        using var content = OpenRoot(staging);
        var names = Names(content);
        if (names is [var only] && only.SequenceEqual(SingleFile))
        {
            DeleteEmpty(_path);
            File.Move(Path.Join(staging, Encoding.UTF8.GetString(only)), _path, overwrite: false);
            return;
        }

        if (!isMountPoint)
        {
            DeleteEmpty(_path);
            Directory.Move(staging, _path);
            return;
        }

        if (HasFiles)
        {
            throw EngineException.Conflict($"{name} has got files during its restore");
        }

        using var target = OpenRoot(_path);
        foreach (var entry in names)
        {
            DeleteEmpty(Path.Join(_path, Encoding.UTF8.GetString(entry)));
            Rename(content, entry, target, entry);
        }

        // Only the owner and the mode of the directory itself are left.
        StagedContent.Copy(content, target, CancellationToken.None);
    }

    private Stat? StatOfPath()
    {
        using var parent = TryOpenRoot(Path.GetDirectoryName(_path) ?? "/");
        var last = Path.GetFileName(_path) is { Length: > 0 } file ? file : ".";
        return parent is not null && TryStat(parent, Encoding.UTF8.GetBytes(last), out var stat) ? stat : null;
    }

    /// <summary>Returns the directories at or below the path whose content is no data of a service.</summary>
    private List<string> Skipped() =>
        [
            .. ownFolders.Select(Resolve).Where(folder => MountPaths.Contains(_path, folder)),
            .. MountsBelow().Where(mount => FileSystems.PlaceOf(mount.Type) == MountPlace.Nowhere).Select(mount => mount.Target),
        ];

    private IEnumerable<MountInfo> MountsBelow() =>
        MountInfo.Read().Where(mount => mount.Target != _path && MountPaths.Contains(_path, mount.Target));
}
