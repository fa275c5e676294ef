using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Linux;
using static Swarm.Images.Archives.DirectoryCalls;
using static Swarm.Images.Archives.FileCalls;

namespace Swarm.Images.Archives;

/// <summary>
/// Extracts a tar stream below a root that may contain hostile links or be written to concurrently. Directories are
/// opened with openat2(2) and RESOLVE_IN_ROOT, and the last path component is never followed.
/// </summary>
public sealed class ArchiveExtractor : IDisposable
{
    /// <summary>Bytes that a file, link or directory costs besides its content.</summary>
    public const int MemberSize = 4096;

    private readonly SafeFileHandle _root;
    private readonly ExtractOptions _options;
    private readonly OverlayWhiteouts? _whiteouts;
    private readonly FolderTimes _folderTimes;
    private readonly ContentWriter _content;
    private byte[] _folderPath = [];
    private SafeFileHandle _folder;

    /// <summary>Path of the member being extracted.</summary>
    private byte[] _member = [];

    private readonly byte[] _prefix;

    private ArchiveExtractor(SafeFileHandle root, byte[] prefix, ExtractOptions options)
    {
        _root = root;
        _prefix = prefix;
        _folder = _root;
        _options = options;
        _folderTimes = new FolderTimes(SetFolderTime);
        _content = new ContentWriter(options);
        _whiteouts = options.Whiteouts == WhiteoutForm.Overlay ? new OverlayWhiteouts() : null;
    }

    /// <summary>
    /// Extracts the whole archive into the directory <paramref name="root"/>. Returns the number of bytes of file
    /// content.
    /// </summary>
    /// <exception cref="InvalidDataException">The archive is malformed, hostile or exceeds a limit.</exception>
    /// <exception cref="IOException">The file system reported an error.</exception>
    public static long Extract(Stream tar, string root, ExtractOptions? options = null)
    {
        options ??= ExtractOptions.Default;
        using var top = OpenRoot(root);
        using var extractor = new ArchiveExtractor(top, [], options);
        return extractor.Run(new TarReader(tar, options.Limits));
    }

    /// <summary>
    /// Like <see cref="Extract(Stream, string, ExtractOptions?)"/>, but into a directory below a root. Links are
    /// resolved within the root.
    /// </summary>
    /// <param name="folder">
    /// Path relative to the root, without leading or trailing slashes. It must exist; the archive's "." entry does not
    /// change it.
    /// </param>
    public static long Extract(Stream tar, SafeFileHandle root, byte[] folder, ExtractOptions options)
    {
        using var extractor = new ArchiveExtractor(root, folder, options);
        return extractor.Run(new TarReader(tar, options.Limits));
    }

    /// <summary>Leaves the root open: the caller owns it.</summary>
    public void Dispose() => CloseFolder();

    private long Run(TarReader reader)
    {
        long bytes = 0;
        while (reader.Next() is { } entry)
        {
            bytes += entry.Size;
            _content.KnowsHoles |= entry.AnnouncesHoles;
            var path = WithPrefix(ArchivePath.Clean(entry.Name, _options.Confine));
            if (path.Length == _prefix.Length)
            {
                if (entry.Type == TarEntryType.Directory && _prefix.Length == 0 && !_options.KeepRoot)
                {
                    SetMetadata(_root, entry, path);
                    _folderTimes.Add(path, entry.Modified);
                }

                continue;
            }

            _member = path;
            _options.Writing?.Invoke(MemberSize);
            var (folderPath, name) = ArchivePath.Split(path);
            var folder = OpenParent(folderPath);
            if (_whiteouts?.Apply(folder, folderPath, name) != true)
            {
                ExtractMember(reader, entry, folder, path, name);
            }
        }

        reader.Drain();
        _folderTimes.Flush();
        return bytes;
    }

    private void SetFolderTime(byte[] path, TarTime time)
    {
        // A directory that a later member replaced is skipped.
        using var folder = OpenInRoot(_root, path, O_DIRECTORY | O_NOFOLLOW, out _);
        if (folder is not null)
        {
            SetTime(folder, time, path);
        }
    }

    private byte[] WithPrefix(byte[] path) =>
        _prefix.Length == 0 || path.Length == 0 ? [.. _prefix, .. path] : [.. _prefix, (byte)'/', .. path];

    private void ExtractMember(TarReader reader, TarEntry entry, SafeFileHandle folder, byte[] path, byte[] name)
    {
        switch (entry.Type)
        {
            case TarEntryType.Directory:
                ExtractDirectory(entry, folder, path, name);
                return;
            case TarEntryType.File:
                ExtractFile(reader, entry, folder, name);
                return;
            case TarEntryType.HardLink:
                ExtractHardLink(entry, folder, name);
                return;
            case TarEntryType.SymbolicLink:
                CreateOrReplace(folder, name, () => MakeSymbolicLink(folder, name, entry.LinkName));
                break;
            case TarEntryType.CharacterDevice or TarEntryType.BlockDevice when OwnUserNamespace.IsNested:
                return; // the kernel refuses devices, and containers get their own /dev
            default:
                var kind = entry.Type switch
                {
                    TarEntryType.CharacterDevice => S_IFCHR,
                    TarEntryType.BlockDevice => S_IFBLK,
                    _ => S_IFIFO,
                };
                CreateOrReplace(folder, name, () => MakeNode(folder, name, kind, entry.DeviceMajor, entry.DeviceMinor));
                break;
        }

        var (uid, gid) = OwnerOf(entry);
        ChangeOwnerAt(folder, name, uid, gid);
        SetAttributes(entry, (key, value) => ExtendedAttributeCalls.SetAt(folder, name, key, value));
        if (entry.Type != TarEntryType.SymbolicLink)
        {
            ChangeModeAt(folder, name, _options.Mode?.Invoke(entry.Mode, false) ?? entry.Mode);
        }

        SetTimeAt(folder, name, entry.Modified);
    }

    private void ExtractDirectory(TarEntry entry, SafeFileHandle folder, byte[] path, byte[] name)
    {
        var existed = false;
        if (MakeDirectory(folder, name) == EEXIST)
        {
            if (_options.FollowDirectoryLinks && IsLinkToDirectory(folder, path, name))
            {
                return;
            }

            existed = TryStat(folder, name, out var stat) && stat.Kind == S_IFDIR;
            if (!existed)
            {
                RemoveExisting(folder, name, forDirectory: true);
                MakeDirectory(folder, name);
            }
        }

        using var handle = OpenAt(folder, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
        SetMetadata(handle, entry, name);
        if (!existed)
        {
            _whiteouts?.DirectoryCreated(handle, path);
        }

        _folderTimes.Add(path, entry.Modified);
    }

    private bool IsLinkToDirectory(SafeFileHandle folder, byte[] path, byte[] name)
    {
        using var target = TryStat(folder, name, out var stat) && stat.Kind == S_IFLNK ? OpenInRoot(_root, path, O_DIRECTORY, out _) : null;
        return target is not null;
    }

    private void ExtractFile(TarReader reader, TarEntry entry, SafeFileHandle folder, byte[] name)
    {
        const int flags = O_WRONLY | O_CREAT | O_EXCL;
        var file = OpenAt(folder, name, flags, out var errno);
        if (file is null && errno == EEXIST)
        {
            RemoveExisting(folder, name, forDirectory: false);
            file = OpenAt(folder, name, flags, out errno);
        }

        using (file ?? throw Failure("create", name, errno))
        {
            _content.Write(reader, entry, file, name);
            SetMetadata(file, entry, name);
            SetTime(file, entry.Modified, name);
        }
    }

    private void ExtractHardLink(TarEntry entry, SafeFileHandle folder, byte[] name)
    {
        var target = WithPrefix(ArchivePath.Clean(entry.LinkName, _options.Confine));
        var (targetFolderPath, targetName) = ArchivePath.Split(target);
        using var targetFolder = OpenInRoot(_root, targetFolderPath, O_DIRECTORY, out _);
        if (targetFolder is null || !TryStat(targetFolder, targetName, out var there))
        {
            throw new InvalidDataException(
                $"archive member \"{entry.NameText}\" is a hard link to \"{Encoding.UTF8.GetString(target)}\", which does not exist"
            );
        }

        if (there.Kind == S_IFDIR)
        {
            throw new InvalidDataException($"archive member \"{entry.NameText}\" is a hard link to a directory");
        }

        if (
            TryStat(folder, name, out var here)
            && there.Inode == here.Inode
            && there.OnDeviceMajor == here.OnDeviceMajor
            && there.OnDeviceMinor == here.OnDeviceMinor
        )
        {
            return;
        }

        CreateOrReplace(folder, name, () => MakeHardLink(targetFolder, targetName, folder, name));
    }

    /// <summary>Sets the owner first: changing it clears capabilities and set-id bits.</summary>
    private void SetMetadata(SafeFileHandle file, TarEntry entry, byte[] name)
    {
        var (uid, gid) = OwnerOf(entry);
        ChangeOwner(file, uid, gid, name);
        SetAttributes(entry, (key, value) => ExtendedAttributeCalls.Set(file, key, value, name));
        ChangeMode(file, _options.Mode?.Invoke(entry.Mode, entry.Type == TarEntryType.Directory) ?? entry.Mode, name);
    }

    private static void SetAttributes(TarEntry entry, Action<string, byte[]> set)
    {
        foreach (var attribute in entry.ExtendedAttributes)
        {
            if (!ExtendedAttributeCalls.IsReserved(attribute.Name))
            {
                set(attribute.Name, attribute.Value);
            }
        }
    }

    private (uint Uid, uint Gid) OwnerOf(TarEntry entry) =>
        _options.Owner is { } owner ? _options.Ids.ToHost(owner.Uid, owner.Gid) : _options.Ids.ToHost(entry.Uid, entry.Gid);

    private void CreateOrReplace(SafeFileHandle folder, byte[] name, Func<int> make)
    {
        if (make() == EEXIST)
        {
            RemoveExisting(folder, name, forDirectory: false);
            if (make() == EEXIST)
            {
                throw Failure("create", name, EEXIST);
            }
        }
    }

    private void RemoveExisting(SafeFileHandle folder, byte[] name, bool forDirectory)
    {
        if (!TryStat(folder, name, out var stat))
        {
            return;
        }

        if (stat.Kind == S_IFDIR != forDirectory)
        {
            _options.Replacing?.Invoke("/" + Encoding.UTF8.GetString(_member), forDirectory);
        }

        if (_options.RejectTypeChange && stat.Kind == S_IFDIR != forDirectory)
        {
            var (from, to) = forDirectory ? ("non-directory", "directory") : ("directory", "non-directory");
            throw EngineException.BadRequest($"cannot overwrite {from} \"{Encoding.UTF8.GetString(name)}\" with {to}");
        }

        if (stat.MountId != StatOf(folder).MountId)
        {
            throw EngineException.BadRequest($"cannot overwrite \"{Encoding.UTF8.GetString(name)}\": something is mounted there");
        }

        Tree.Delete(folder, name);
    }

    /// <summary>
    /// Opens the parent directory of the next member, creating it if the archive only implies it. The last one is
    /// cached because members of a directory are usually adjacent.
    /// </summary>
    private SafeFileHandle OpenParent(byte[] path)
    {
        if (path.AsSpan().SequenceEqual(_folderPath))
        {
            return _folder;
        }

        CloseFolder();
        if (path.Length == 0)
        {
            return _root;
        }

        var folder = OpenInRoot(_root, path, O_DIRECTORY, out var errno);
        if (folder is null && errno is ENOENT or ENOTDIR)
        {
            var (parentPath, name) = ArchivePath.Split(path);
            var parent = OpenParent(parentPath);
            CreateImpliedDirectory(parent, path, name);
            folder = OpenInRoot(_root, path, O_DIRECTORY, out errno);
            CloseFolder();
        }

        _folder = folder ?? throw Failure("open", path, errno);
        _folderPath = path;
        return _folder;
    }

    private void CreateImpliedDirectory(SafeFileHandle parent, byte[] path, byte[] name)
    {
        _options.Writing?.Invoke(MemberSize);
        if (MakeDirectory(parent, name) == EEXIST)
        {
            // A file, whiteout or dangling link occupies the path of the implied directory.
            RemoveExisting(parent, name, forDirectory: true);
            MakeDirectory(parent, name);
        }

        using var made = OpenAt(parent, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
        var ((uid, gid), mode) = (_options.Ids.Root, 0b111_101_101);
        foreach (var lower in _options.Lowers)
        {
            using var lowerRoot = OpenRoot(lower);
            using var like = OpenInRoot(lowerRoot, path, O_DIRECTORY | O_NOFOLLOW, out _);
            if (like is not null)
            {
                var stat = StatOf(like);
                (uid, gid, mode) = (stat.Uid, stat.Gid, stat.Mode & 0b111_111_111_111);
                break;
            }
        }

        ChangeOwner(made, uid, gid, name);
        ChangeMode(made, mode, name);
        _whiteouts?.DirectoryCreated(made, path);
    }

    private void CloseFolder()
    {
        if (!ReferenceEquals(_folder, _root))
        {
            _folder.Dispose();
        }

        _folder = _root;
        _folderPath = [];
    }
}
