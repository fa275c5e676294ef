using System.Collections.Immutable;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images.UserNamespaces;
using static Swarm.Images.Archives.DirectoryCalls;
using static Swarm.Images.Archives.FileCalls;

namespace Swarm.Images.Archives;

/// <summary>
/// Writes a directory as a tar archive, sorted by name in byte order, so that the same tree always produces the same
/// archive.
/// </summary>
public sealed class TreeArchiver
{
    private const int ChunkSize = 256 * 1024;

    /// <summary>Maximum directory depth. Each level holds a descriptor during the walk.</summary>
    public const int MaxDepth = 512;

    private readonly TarWriter _writer;
    private readonly WhiteoutForm _whiteouts;
    private readonly byte[] _chunk = new byte[ChunkSize];
    private readonly Dictionary<(uint, uint, ulong), (byte[] Path, StatxTime Modified)> _linked = [];
    private readonly IdMap _ids;
    private readonly Func<byte[], bool, bool> _skips;
    private byte[] _rootPrefix = [];
    private bool _includeAcls;
    private bool _skipsHoles;
    private bool _hasFuseMarks;

    /// <summary>Receives the members that change while they are read. Without it, one that shrinks or vanishes is an error.</summary>
    private Action<byte[]>? _changed;

    private TreeArchiver(TarWriter writer, WhiteoutForm whiteouts, IdMap ids, Func<byte[], bool, bool>? skips = null)
    {
        _writer = writer;
        _whiteouts = whiteouts;
        _ids = ids;
        _skips = skips ?? (static (_, _) => false);
    }

    /// <summary>Writes the content of <paramref name="root"/> and the end of the archive.</summary>
    /// <param name="whiteouts">
    /// <see cref="WhiteoutForm.Overlay"/>: the tree is the upper directory of an overlay, and its whiteouts are written
    /// as `.wh.` names.
    /// </param>
    /// <param name="ids">Maps host ids on disk to container ids in the archive; <c>null</c> keeps them.</param>
    /// <param name="skips">Called with a path and whether it is a directory. Returns true to omit it with everything below.</param>
    public static void Write(
        string root,
        Stream output,
        WhiteoutForm whiteouts = WhiteoutForm.Literal,
        IdMap? ids = null,
        Func<byte[], bool, bool>? skips = null
    )
    {
        var writer = new TarWriter(output);
        Append(root, writer, whiteouts, ids, skips);
        writer.Finish();
    }

    /// <summary>Writes the upper directory of an overlay as a layer.</summary>
    internal static void WriteLayer(string upper, Stream output, IdMap ids)
    {
        var writer = TarWriter.OfLayer(output);
        Append(upper, writer, WhiteoutForm.Overlay, ids);
        writer.Finish();
    }

    /// <summary>Writes the content of <paramref name="root"/> without ending the archive.</summary>
    /// <inheritdoc cref="Write"/>
    public static void Append(
        string root,
        TarWriter writer,
        WhiteoutForm whiteouts = WhiteoutForm.Literal,
        IdMap? ids = null,
        Func<byte[], bool, bool>? skips = null
    )
    {
        using var folder = OpenRoot(root);
        var hasFuseMarks = whiteouts == WhiteoutForm.Overlay && FuseMarks.AreIn(root);
        new TreeArchiver(writer, whiteouts, ids ?? IdMap.None, skips) { _hasFuseMarks = hasFuseMarks }.WriteFolder(folder, [], 1);
    }

    /// <summary>Writes a file, or a folder with everything in it, under the name <paramref name="asName"/>.</summary>
    public static void WriteAs(string path, string asName, Stream output)
    {
        var whole = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        using var folder = OpenRoot(Path.GetDirectoryName(whole) ?? "/");
        var name = Path.GetFileName(whole) is { Length: > 0 } last ? last : ".";
        WriteAs(folder, Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(asName), output, IdMap.None);
    }

    /// <summary>
    /// Writes a file, or a directory with its content, under the name <paramref name="asName"/>. The name "." stands
    /// for <paramref name="folder"/> itself. If <paramref name="asName"/> is empty, every member starts with a slash,
    /// as in Docker's archives of "/".
    /// </summary>
    public static void WriteAs(SafeFileHandle folder, byte[] name, byte[] asName, Stream output, IdMap ids) =>
        new TreeArchiver(new TarWriter(output), WhiteoutForm.Literal, ids) { _rootPrefix = [(byte)'/'] }.WriteRoot(folder, name, asName);

    /// <summary>Writes one member of a directory under its own name, or the directory itself as ".".</summary>
    public static void WriteOne(SafeFileHandle folder, byte[] name, TarWriter writer, Func<byte[], bool, bool> skips) =>
        new TreeArchiver(writer, WhiteoutForm.Literal, IdMap.None, skips).WriteRoot(folder, name, name);

    /// <summary>Writes a directory with its content for a copy on this host: ids as on disk, including ACLs.</summary>
    public static void WriteExact(SafeFileHandle folder, Stream output) =>
        new TreeArchiver(new TarWriter(output), WhiteoutForm.Literal, IdMap.None) { _includeAcls = true }.WriteRoot(
            folder,
            [(byte)'.'],
            [(byte)'.']
        );

    /// <summary>
    /// Writes a directory that is in use. As in GNU tar, a file that shrinks is padded with zeros, and one that vanishes is left out.
    /// </summary>
    /// <param name="changed">Receives the path of each member that changed while it was read.</param>
    public static void WriteLive(SafeFileHandle folder, Stream output, IdMap ids, Action<byte[]> changed, bool skipsHoles = false) =>
        WriteLive(folder, ([(byte)'.'], [(byte)'.']), output, ids, changed, skipsHoles, skips: null);

    /// <param name="root">A member of the directory or ".", and its name in the archive.</param>
    public static void WriteLive(
        SafeFileHandle folder,
        (byte[] Name, byte[] AsName) root,
        Stream output,
        IdMap ids,
        Action<byte[]> changed,
        bool skipsHoles,
        Func<byte[], bool, bool>? skips
    ) =>
        new TreeArchiver(new TarWriter(output), WhiteoutForm.Literal, ids, skips)
        {
            _includeAcls = ids.IsNone,
            _changed = changed,
            _skipsHoles = skipsHoles,
        }.WriteRoot(folder, root.Name, root.AsName);

    private void WriteRoot(SafeFileHandle folder, byte[] name, byte[] asName)
    {
        if (!TryStat(folder, name, out var stat))
        {
            throw Failure("open", name, ENOENT);
        }

        WriteMember(folder, name, asName, stat, 1);
        _writer.Finish();
    }

    private void WriteFolder(SafeFileHandle folder, byte[] path, int depth)
    {
        if (depth > MaxDepth)
        {
            throw new IOException($"directories are nested more than {MaxDepth} levels deep");
        }

        var names = SortedNames(folder);
        if (_hasFuseMarks)
        {
            names.RemoveAll(FuseMarks.IsMark);
        }

        foreach (var name in names)
        {
            byte[] member = path.Length == 0 ? [.. _rootPrefix, .. name] : [.. path, (byte)'/', .. name];
            var written = _writer.Members;
            try
            {
                if (TryStat(folder, name, out var stat))
                {
                    WriteMember(folder, name, member, stat, depth);
                }
                else
                {
                    _changed?.Invoke(member);
                }
            }
            catch (IOException e) when (_changed is not null && _writer.Members == written && IsGoneOrReplaced(e))
            {
                _changed(member);
            }
        }
    }

    private static bool IsGoneOrReplaced(IOException error) => error.HResult is ENOENT or ENOTDIR or ELOOP or EINVAL or ENXIO or ESTALE;

    private void WriteMember(SafeFileHandle folder, byte[] name, byte[] path, Stat stat, int depth)
    {
        if (_whiteouts == WhiteoutForm.Overlay && stat is { Kind: S_IFCHR, DeviceMajor: 0, DeviceMinor: 0 })
        {
            var (parent, hidden) = ArchivePath.Split(path);
            _writer.Write(
                FileEntry(parent.Length == 0 ? [.. ".wh."u8, .. hidden] : [.. parent, (byte)'/', .. ".wh."u8, .. hidden], stat),
                []
            );
            return;
        }

        // A socket is useless outside the process that created it, and tar has no type for it.
        if (TypeOf(stat.Kind) is not { } type || _skips(path, type == TarEntryType.Directory))
        {
            return;
        }

        var entry = FileEntry(path, stat) with
        {
            Type = type,
            Mode = stat.Mode & 0b111_111_111_111,
            DeviceMajor = stat.DeviceMajor,
            DeviceMinor = stat.DeviceMinor,
            AnnouncesHoles = _skipsHoles && _writer.Members == 0,

            // Those of a regular file are read through its descriptor, which saves the resolution of a path.
            ExtendedAttributes = type == TarEntryType.File ? [] : AttributesAt(folder, name),
        };
        var isLinked = stat.Links > 1 && type != TarEntryType.Directory;
        var key = (stat.OnDeviceMajor, stat.OnDeviceMinor, stat.Inode);
        if (isLinked && _linked.TryGetValue(key, out var first))
        {
            _writer.Write(entry with { Type = TarEntryType.HardLink, LinkName = first.Path, ExtendedAttributes = [] });
            if (!first.Modified.Equals(stat.Modified))
            {
                _changed?.Invoke(path);
            }

            return;
        }

        switch (type)
        {
            case TarEntryType.Directory:
                WriteSubdirectory(folder, name, entry, depth);
                break;
            case TarEntryType.File:
                WriteFile(folder, name, entry);
                break;
            case TarEntryType.SymbolicLink:
                _writer.Write(entry with { LinkName = ReadLink(folder, name) });
                break;
            default:
                _writer.Write(entry);
                break;
        }

        // Only now is it certain that the archive has a member to link to.
        if (isLinked)
        {
            _linked.TryAdd(key, (path, stat.Modified));
        }
    }

    private void WriteSubdirectory(SafeFileHandle parent, byte[] name, TarEntry entry, int depth)
    {
        using var folder = OpenAt(parent, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
        _writer.Write(entry);
        if (_whiteouts == WhiteoutForm.Overlay && OverlayWhiteouts.IsOpaque(folder, _hasFuseMarks))
        {
            _writer.Write(
                new TarEntry
                {
                    Type = TarEntryType.File,
                    Name = [.. entry.Name, .. "/.wh..wh..opq"u8],
                    Modified = entry.Modified,
                },
                []
            );
        }

        WriteFolder(folder, entry.Name, depth + 1);
    }

    private void WriteFile(SafeFileHandle folder, byte[] name, TarEntry entry)
    {
        using var file = OpenAt(folder, name, O_NONBLOCK, out var errno) ?? throw Failure("open", name, errno);
        var stat = StatOf(file);
        if (stat.Kind != S_IFREG)
        {
            throw new IOException($"{entry.NameText} changed while being archived", ESTALE);
        }

        var size = (long)stat.Size;
        var sparse = _skipsHoles && (long)stat.Blocks * 512 < size ? SparseMap.Of(file, size, name) : null;
        _writer.Write(entry with { Size = sparse?.ContentSize ?? size, Sparse = sparse, ExtendedAttributes = AttributesOf(file, name) });
        var hasShrunk = false;
        foreach (var (start, end) in sparse?.Ranges ?? [(0, size)])
        {
            if (sparse is not null)
            {
                MoveTo(file, start, name);
            }

            hasShrunk |= !WriteContent(file, name, entry, end - start);
        }

        if (_changed is not null && (hasShrunk || HasChanged(stat, StatOf(file))))
        {
            _changed(entry.Name);
        }
    }

    /// <summary>Returns false if the file has shrunk, and the content was padded with zeros.</summary>
    private bool WriteContent(SafeFileHandle file, byte[] name, TarEntry entry, long left)
    {
        var hasShrunk = false;
        while (left > 0)
        {
            var chunk = _chunk.AsSpan(0, (int)Math.Min(left, _chunk.Length));
            var length = hasShrunk ? 0 : Read(file, chunk, name);
            if (length == 0)
            {
                if (_changed is null)
                {
                    throw new IOException($"{entry.NameText} was truncated while being archived");
                }

                chunk.Clear();
                (hasShrunk, length) = (true, chunk.Length);
            }

            _writer.WriteContent(chunk[..length]);
            left -= length;
        }

        return !hasShrunk;
    }

    private static bool HasChanged(in Stat before, in Stat after) => before.Size != after.Size || !before.Modified.Equals(after.Modified);

    private ImmutableArray<TarAttribute> AttributesAt(SafeFileHandle folder, byte[] name) =>
        Attributes(ExtendedAttributeCalls.NamesAt(folder, name), key => ExtendedAttributeCalls.GetAt(folder, name, key));

    private ImmutableArray<TarAttribute> AttributesOf(SafeFileHandle file, byte[] name) =>
        Attributes(ExtendedAttributeCalls.NamesOf(file, name), key => ExtendedAttributeCalls.GetOf(file, key));

    private TarEntry FileEntry(byte[] path, in Stat stat)
    {
        var (uid, gid) = _ids.ToContainer(stat.Uid, stat.Gid);
        return new TarEntry
        {
            Type = TarEntryType.File,
            Name = path,
            Uid = uid,
            Gid = gid,
            Modified = new TarTime(stat.Modified.Seconds, (int)stat.Modified.Nanoseconds),
        };
    }

    /// <summary>
    /// Returns file capabilities and user attributes. All others are specific to this host (overlay, ACLs with local
    /// ids, labels).
    /// </summary>
    private ImmutableArray<TarAttribute> Attributes(List<string> keys, Func<string, byte[]?> read)
    {
        if (keys.Count == 0)
        {
            return [];
        }

        var attributes = ImmutableArray.CreateBuilder<TarAttribute>();
        foreach (var key in keys)
        {
            if (
                (
                    key == "security.capability"
                    || (key.StartsWith("user.", StringComparison.Ordinal) && !(_hasFuseMarks && FuseMarks.IsAttribute(key)))
                    || (_includeAcls && key.StartsWith("system.posix_acl_", StringComparison.Ordinal))
                ) && read(key) is { } value
            )
            {
                attributes.Add(new TarAttribute(key, value));
            }
        }

        attributes.Sort(static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return attributes.ToImmutable();
    }

    private static TarEntryType? TypeOf(int kind) =>
        kind switch
        {
            S_IFREG => TarEntryType.File,
            S_IFDIR => TarEntryType.Directory,
            S_IFLNK => TarEntryType.SymbolicLink,
            S_IFCHR => TarEntryType.CharacterDevice,
            S_IFBLK => TarEntryType.BlockDevice,
            S_IFIFO => TarEntryType.Fifo,
            _ => null,
        };
}
