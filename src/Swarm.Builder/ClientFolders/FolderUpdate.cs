using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using static Swarm.Images.Archives.DirectoryCalls;
using static Swarm.Images.Archives.FileCalls;

namespace Swarm.Builder.ClientFolders;

/// <summary>
/// Makes a directory equal to the folder that a client has listed. Changed files are replaced and never modified, so the
/// directory may contain hard links to files that other builds read.
/// </summary>
internal sealed class FolderUpdate : IDisposable
{
    private const int MaxDepth = 512;

    /// <summary>Maximum number of files that a client sends at the same time. BuildKit's clients send four.</summary>
    private const int MaxOpenFiles = 256;

    private readonly IReadOnlyList<ListedFile> _listed;
    private readonly Dictionary<string, int> _positions;
    private readonly (uint Uid, uint Gid) _owner;
    private readonly SafeFileHandle _root;
    private readonly DiskReserve _reserve;

    /// <summary>The regular files that the directory has, by position.</summary>
    private readonly IndexedFile?[] _present;
    private readonly Dictionary<int, OpenFile> _open = [];
    private (string Path, SafeFileHandle Handle)? _parent;
    private long _bytes;

    /// <param name="owner">Owner of all files.</param>
    /// <exception cref="EngineException">400: the list is invalid.</exception>
    public FolderUpdate(string folder, IReadOnlyList<ListedFile> listed, (uint Uid, uint Gid) owner, DiskReserve? reserve = null)
    {
        (_listed, _positions, _owner) = (listed, PositionsOf(listed), owner);
        _present = new IndexedFile?[listed.Count];
        Directory.CreateDirectory(folder);
        _root = OpenRoot(folder);
        _reserve = reserve ?? new DiskReserve(folder, DiskSpace.Of, "the build context");
    }

    /// <summary>Returns the files of an earlier index that the client has not changed.</summary>
    public List<IndexedFile> Unchanged(FolderIndex index) =>
        [
            .. index.Files.Where(entry =>
                entry.File.Type == TarEntryType.File && _positions.TryGetValue(entry.File.Path, out var at) && entry.Matches(_listed[at])
            ),
        ];

    /// <summary>Deletes all other files, and creates those without content. Returns the positions of the missing files.</summary>
    /// <param name="unchanged">The result of <see cref="Unchanged"/>.</param>
    public List<int> Begin(IReadOnlyList<IndexedFile> unchanged, CancellationToken cancellation)
    {
        Sweep(_root, "", unchanged.ToDictionary(entry => entry.File.Path), cancellation);
        var missing = new List<int>();
        for (var at = 0; at < _listed.Count; at++)
        {
            cancellation.ThrowIfCancellationRequested();
            if (_listed[at].Type != TarEntryType.File)
            {
                Create(_listed[at]);
            }
            else if (_present[at] is null)
            {
                missing.Add(at);
            }
        }

        return missing;
    }

    /// <inheritdoc cref="IFolderReceiver.Write"/>
    public void Write(int at, ReadOnlySpan<byte> content)
    {
        var listed = _listed[at];
        if (!_open.TryGetValue(at, out var file))
        {
            _open[at] = file = Open(listed);
        }

        if (!content.IsEmpty)
        {
            if ((_bytes += content.Length) > TarLimits.Default.TotalBytes)
            {
                throw EngineException.BadRequest($"the context exceeds {TarLimits.Default.TotalBytes} bytes");
            }

            _reserve.Take(content.Length);
            FileCalls.Write(file.Handle, content, file.Name);
            file.Hash.AppendData(content);
            return;
        }

        // The owner comes first, because changing it clears the set-id bits.
        ChangeOwner(file.Handle, _owner.Uid, _owner.Gid, file.Name);
        ChangeMode(file.Handle, listed.Mode, file.Name);
        SetTime(file.Handle, listed.Modified, file.Name);

        // The size differs from the listed one if the file has changed since.
        var stat = StatOf(file.Handle);
        _present[at] = new IndexedFile(listed with { Size = (long)stat.Size }, stat.Inode, file.Hash.GetHashAndReset());
        _open.Remove(at);
        file.Dispose();
    }

    /// <summary>Sets the attributes of the directories, and returns all files in the order of the list.</summary>
    /// <exception cref="EngineException">400: a file is missing.</exception>
    public List<IndexedFile> Finish()
    {
        ChangeOwner(_root, _owner.Uid, _owner.Gid, "/"u8);
        ChangeMode(_root, 0b111_101_101, "/"u8);
        foreach (var listed in _listed.Where(listed => listed.Type == TarEntryType.Directory))
        {
            var path = Encoding.UTF8.GetBytes(listed.Path);
            using var folder = OpenInRoot(_root, path, O_DIRECTORY, out var errno) ?? throw Failure("open", path, errno);
            ChangeOwner(folder, _owner.Uid, _owner.Gid, path);
            ChangeMode(folder, listed.Mode, path);
            SetTime(folder, listed.Modified, path);
        }

        return
        [
            .. _listed.Select(
                (listed, at) =>
                    listed.Type != TarEntryType.File
                        ? new IndexedFile(listed, 0, [])
                        : _present[at] ?? throw EngineException.BadRequest($"the client did not send {listed.Path}")
            ),
        ];
    }

    public void Dispose()
    {
        foreach (var file in _open.Values)
        {
            file.Dispose();
        }

        _parent?.Handle.Dispose();
        _root.Dispose();
    }

    /// <summary>Checks that each path is below a listed directory, and therefore never leads through a link.</summary>
    private static Dictionary<string, int> PositionsOf(IReadOnlyList<ListedFile> listed)
    {
        var positions = new Dictionary<string, int>(listed.Count);
        var bySpan = positions.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (var file in listed)
        {
            var path = file.Path.AsSpan();
            var slash = path.LastIndexOf('/');
            var problem =
                path[(slash + 1)..] is "" or "." or ".." || path.Contains('\0') ? "is not a valid path"
                : path.Count('/') >= MaxDepth ? $"is nested more than {MaxDepth} levels deep"
                : slash >= 0 && !(bySpan.TryGetValue(path[..slash], out var above) && listed[above].Type == TarEntryType.Directory)
                    ? "is not in a listed directory"
                : !positions.TryAdd(file.Path, positions.Count) ? "is listed twice"
                : null;
            if (problem is not null)
            {
                throw EngineException.BadRequest($"invalid build context: \"{file.Path}\" {problem}");
            }
        }

        return positions;
    }

    private void Sweep(SafeFileHandle folder, string above, Dictionary<string, IndexedFile> unchanged, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        foreach (var name in Names(folder))
        {
            var path = above + Encoding.UTF8.GetString(name);
            if (unchanged.TryGetValue(path, out var entry))
            {
                _present[_positions[path]] = entry;
                continue;
            }

            var isFolder = _positions.TryGetValue(path, out var at) && _listed[at].Type == TarEntryType.Directory;
            using var child = isFolder ? OpenAt(folder, name, O_DIRECTORY, out _) : null;
            if (child is null)
            {
                Tree.Delete(folder, name);
            }
            else
            {
                Sweep(child, path + "/", unchanged, cancellation);
            }
        }
    }

    private void Create(ListedFile listed)
    {
        _reserve.Take(ArchiveExtractor.MemberSize);
        var (folder, name) = Locate(listed.Path);
        if (listed.Type == TarEntryType.Directory)
        {
            MakeDirectory(folder, name);
            return;
        }

        var isLink = listed.Type == TarEntryType.SymbolicLink;
        var kind = listed.Type switch
        {
            TarEntryType.CharacterDevice => S_IFCHR,
            TarEntryType.BlockDevice => S_IFBLK,
            _ => S_IFIFO,
        };
        var errno = isLink
            ? MakeSymbolicLink(folder, name, Encoding.UTF8.GetBytes(listed.Link))
            : MakeNode(folder, name, kind, listed.DeviceMajor, listed.DeviceMinor);
        if (errno != 0)
        {
            throw Failure("create", name, errno);
        }

        ChangeOwnerAt(folder, name, _owner.Uid, _owner.Gid);
        if (!isLink)
        {
            ChangeModeAt(folder, name, listed.Mode);
        }

        SetTimeAt(folder, name, listed.Modified);
    }

    private OpenFile Open(ListedFile listed)
    {
        if (_open.Count == MaxOpenFiles)
        {
            throw EngineException.BadRequest($"the client sends more than {MaxOpenFiles} files at the same time");
        }

        _reserve.Take(ArchiveExtractor.MemberSize);
        var (folder, name) = Locate(listed.Path);
        var handle = OpenAt(folder, name, O_WRONLY | O_CREAT | O_EXCL, out var errno) ?? throw Failure("create", name, errno);
        return new OpenFile(handle, name, IncrementalHash.CreateHash(HashAlgorithmName.SHA256));
    }

    /// <summary>Returns the directory of a path, which is valid until the next call, and the name in it.</summary>
    private (SafeFileHandle Folder, byte[] Name) Locate(string path)
    {
        var slash = path.LastIndexOf('/');
        var above = path.AsSpan(0, Math.Max(slash, 0));
        if (_parent is not { } last || !above.SequenceEqual(last.Path))
        {
            _parent?.Handle.Dispose();
            _parent = null;
            var bytes = Encoding.UTF8.GetBytes(path, 0, above.Length);
            _parent = last = (
                above.ToString(),
                OpenInRoot(_root, bytes, O_DIRECTORY, out var errno) ?? throw Failure("open", bytes, errno)
            );
        }

        return (last.Handle, Encoding.UTF8.GetBytes(path, slash + 1, path.Length - slash - 1));
    }

    private sealed record OpenFile(SafeFileHandle Handle, byte[] Name, IncrementalHash Hash) : IDisposable
    {
        public void Dispose()
        {
            Handle.Dispose();
            Hash.Dispose();
        }
    }
}
