using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Layers;
using static Swarm.Images.Archives.DirectoryCalls;
using static Swarm.Images.Archives.FileCalls;

namespace Swarm.Builder.Copying;

/// <summary>
/// Copies sources into a mounted image. Links are resolved as inside the container, so that neither the image's nor a
/// source's links escape.
/// </summary>
/// <param name="owner">Owner of all copied files; <c>null</c> for root, except that archives and other images keep their owners.</param>
/// <param name="mode">See <see cref="ModeChange"/>; <c>null</c> to keep the mode of the source.</param>
/// <param name="layers">Maps the image's users to host ids, and has the disk's reserve.</param>
internal sealed partial class CopyTarget(string merged, (uint Uid, uint Gid)? owner, Func<int, bool, int>? mode, LayerStore layers)
    : IDisposable
{
    private const int FolderMode = 0b111_101_101,
        SetGroup = 0b010_000_000_000;

    /// <summary>The kernel's limit for symbolic links (path_resolution(7)).</summary>
    private const int MaxLinks = 40;

    private readonly SafeFileHandle _root = OpenRoot(merged);
    private readonly DiskReserve _reserve = layers.CreateReserve("the copy", merged);

    /// <summary>Rejects copying a directory onto a link to a directory, like BuildKit. Otherwise the link is followed.</summary>
    public bool RejectLinks { get; init; }

    /// <summary>Writes a file whose destination is a link to where the link leads, like BuildKit. Otherwise it replaces the link.</summary>
    public bool FollowsFileLinks { get; init; }

    /// <summary>Mode of the directories that a copy creates, before a umask of 022; <c>null</c> for the usual one.</summary>
    public int? NewFolderMode { get; init; }

    /// <summary>The files of archives keep their modes in spite of --chmod, like with BuildKit.</summary>
    public bool KeepsArchiveModes { get; init; }

    /// <summary>
    /// Resolves USER[:GROUP] like the classic builder, with the image's passwd and group files. The group defaults to one
    /// with the user's name.
    /// </summary>
    /// <exception cref="EngineException">400: unknown user or group.</exception>
    public static (uint Uid, uint Gid) Owner(string root, string chown)
    {
        var parts = chown.Split(':', 2);
        try
        {
            var user = ContainerUser.Resolve(root, $"{parts[0]}:{(parts.Length == 2 ? parts[1] : parts[0])}", null);
            return (user.Uid, user.Gid);
        }
        catch (EngineException e)
        {
            throw new EngineException(400, $"unable to convert uid/gid chown string to host mapping: {e.Message}", e);
        }
    }

    public void Dispose() => _root.Dispose();

    /// <summary>Creates a directory and its missing parents. Existing ones are left unchanged.</summary>
    public void MakeFolder(string path) => OpenOrCreateFolder(path).Dispose();

    /// <param name="isFolder">The destination ends with a slash.</param>
    /// <param name="unpack">Extract archives (ADD); <c>null</c> to extract only those that were not downloaded.</param>
    /// <exception cref="EngineException">400: a file would replace a directory, or the other way around.</exception>
    public void Copy(CopySource source, string path, bool isFolder, bool? unpack, CancellationToken cancellation)
    {
        using var from = OpenRoot(source.Root);
        var sourcePath = Encoding.UTF8.GetBytes(source.Path);
        using var handle = OpenInRoot(from, sourcePath, O_PATH, out var errno) ?? throw Failure("open", sourcePath, errno);
        var stat = StatOf(handle);
        if (stat.Kind == S_IFDIR)
        {
            using var folder = OpenInRoot(from, sourcePath, O_DIRECTORY, out errno) ?? throw Failure("open", sourcePath, errno);
            CopyFolder(folder, source, source.Below is null ? path : $"{path}/{source.Below}", cancellation);
        }
        else if (stat.Kind == S_IFREG)
        {
            using var file = OpenInRoot(from, sourcePath, O_NONBLOCK, out errno) ?? throw Failure("open", sourcePath, errno);
            if ((unpack ?? !source.Downloaded) && TarReader.IsArchive(Reopen(file), source.Name))
            {
                Unpack(file, path, cancellation);
            }
            else if (source.Below is null)
            {
                CopyFile(file, stat, source, path, isFolder);
            }
            else
            {
                CopyFile(file, stat, source, InstructionPath.Resolve(path, Path.GetDirectoryName(source.Below)!), isFolder: true);
            }
        }
        else
        {
            throw EngineException.BadRequest($"cannot copy {source.Path}: not a regular file or directory");
        }
    }

    private void CopyFolder(SafeFileHandle folder, CopySource source, string path, CancellationToken cancellation)
    {
        OpenOrCreateFolder(path, NewFolderMode).Dispose();
        ArchiveTransfer.Run(
            archive => TreeArchiver.Write(DescriptorPath(folder), archive, ids: source.KeepsOwner ? layers.Ids : null, skips: source.Skips),
            archive =>
                ArchiveExtractor.Extract(
                    archive,
                    _root,
                    Relative(path),
                    new ExtractOptions
                    {
                        Owner = source.KeepsOwner ? null : owner ?? (0, 0),
                        Mode = mode,
                        KeepRoot = true,
                        Ids = layers.Ids,
                        FollowDirectoryLinks = !RejectLinks,
                        Replacing = RejectTypeChange,
                        Writing = _reserve.Take,
                    }
                ),
            cancellation
        );
    }

    /// <summary>Rejects replacing a directory of the image with a file.</summary>
    private void RejectTypeChange(string path, bool isFolder)
    {
        if (!isFolder)
        {
            throw EngineException.BadRequest($"cannot replace to directory {path} with file");
        }

        if (RejectLinks)
        {
            throw EngineException.BadRequest($"cannot copy to non-directory: {path}");
        }
    }

    private void Unpack(SafeFileHandle file, string path, CancellationToken cancellation)
    {
        OpenOrCreateFolder(path).Dispose();
        using var input = new CancellableReads(Decompression.Open(Reopen(file)), cancellation);
        try
        {
            ArchiveExtractor.Extract(
                input,
                _root,
                Relative(path),
                new ExtractOptions
                {
                    Owner = owner,
                    Mode = KeepsArchiveModes ? null : mode,
                    KeepRoot = true,
                    Ids = layers.Ids,
                    FollowDirectoryLinks = true,
                    Writing = _reserve.Take,
                }
            );
        }
        catch (InvalidDataException e)
        {
            throw new EngineException(400, $"ADD failed: {e.Message}", e);
        }
    }

    private void CopyFile(SafeFileHandle file, in Stat stat, CopySource source, string path, bool isFolder)
    {
        using var existing = OpenInRoot(_root, Relative(path), O_PATH, out _);
        var into = isFolder || path == "/" || (existing is not null && StatOf(existing).Kind == S_IFDIR);
        path = FollowsFileLinks && !into ? FollowLinks(path) : path;
        var slash = path.LastIndexOf('/');
        using var folder = OpenOrCreateFolder(into ? path : path[..slash], NewFolderMode);
        var name = Encoding.UTF8.GetBytes(into ? source.Name : path[(slash + 1)..]);
        using var target = Create(folder, name);
        var chunk = new byte[256 * 1024];
        for (int read; (read = Read(file, chunk, name)) > 0; )
        {
            _reserve.Take(read);
            Write(target, chunk.AsSpan(0, read), name);
        }

        if (source.KeepsOwner)
        {
            ChangeOwner(target, stat.Uid, stat.Gid, name);
        }
        else
        {
            SetOwner(target, name);
        }

        if (ExtendedAttributeCalls.GetOf(file, "security.capability") is { } capability)
        {
            ExtendedAttributeCalls.Set(target, "security.capability", capability, name);
        }

        ChangeMode(target, mode?.Invoke(stat.Mode & 0b111_111_111_111, false) ?? (stat.Mode & 0b111_111_111_111), name);
        SetTime(target, new TarTime(stat.Modified.Seconds, (int)stat.Modified.Nanoseconds), name);
    }

    /// <summary>Returns the path that a link leads to within the image, whether or not it exists. Other paths stay as they are.</summary>
    private string FollowLinks(string path)
    {
        for (var links = 0; links < MaxLinks; links++)
        {
            var slash = path.LastIndexOf('/');
            var name = Encoding.UTF8.GetBytes(path[(slash + 1)..]);
            using var folder = OpenInRoot(_root, Relative(path[..slash]), O_DIRECTORY, out _);
            if (folder is null || !TryStat(folder, name, out var stat) || stat.Kind != S_IFLNK)
            {
                return path;
            }

            // A relative link starts at the real place of its directory, which may itself be behind a link.
            path = InstructionPath.Resolve(RealPath(folder)[RealPath(_root).Length..], Encoding.UTF8.GetString(ReadLink(folder, name)));
        }

        throw EngineException.BadRequest($"cannot copy to {path}: too many links");

        static string RealPath(SafeFileHandle folder) => File.ResolveLinkTarget(DescriptorPath(folder), returnFinalTarget: false)!.FullName;
    }

    /// <summary>Creates a file, replacing any existing file except a directory.</summary>
    private static SafeFileHandle Create(SafeFileHandle folder, byte[] name)
    {
        if (TryStat(folder, name, out var stat))
        {
            if (stat.Kind == S_IFDIR)
            {
                throw EngineException.BadRequest($"cannot overwrite directory \"{Encoding.UTF8.GetString(name)}\" with non-directory");
            }

            Tree.Delete(folder, name);
        }

        return OpenAt(folder, name, O_WRONLY | O_CREAT | O_EXCL, out var errno) ?? throw Failure("create", name, errno);
    }

    private SafeFileHandle OpenOrCreateFolder(string path, int? newMode = null, int links = 0)
    {
        var at = Array.Empty<byte>();
        var folder = OpenInRoot(_root, at, O_DIRECTORY, out var errno) ?? throw Failure("open", at, errno);
        foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            var name = Encoding.UTF8.GetBytes(part);
            byte[] above = at;
            at = at.Length == 0 ? name : [.. at, (byte)'/', .. name];
            var next = OpenInRoot(_root, at, O_DIRECTORY, out errno);
            if (next is null && errno == ENOENT)
            {
                next =
                    MakeDirectory(folder, name) == 0
                        ? OpenCreated(folder, name, newMode)
                        : CreateLinkTarget(folder, name, above, newMode, links);
            }

            folder.Dispose();
            folder = next ?? throw EngineException.BadRequest($"cannot copy to non-directory: /{Encoding.UTF8.GetString(at)}");
        }

        return folder;
    }

    /// <summary>Completes a new directory. It keeps the group and the set-group-ID bit that it has inherited (mkdir(2)).</summary>
    private SafeFileHandle OpenCreated(SafeFileHandle parent, byte[] name, int? newMode)
    {
        var made = OpenAt(parent, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
        var above = StatOf(parent);
        var inherited = above.Mode & SetGroup;
        if (owner is null && inherited != 0)
        {
            ChangeOwner(made, layers.Ids.ToHost(0, 0).Item1, above.Gid, name);
        }
        else
        {
            SetOwner(made, name);
        }

        ChangeMode(made, ((newMode ?? FolderMode) & FolderMode) | inherited, name);
        return made;
    }

    private void SetOwner(SafeFileHandle made, byte[] name)
    {
        var (uid, gid) = layers.Ids.ToHost(owner?.Uid ?? 0, owner?.Gid ?? 0);
        ChangeOwner(made, uid, gid, name);
    }

    /// <summary>Creates the missing target directory of a dangling link within the image.</summary>
    private SafeFileHandle? CreateLinkTarget(SafeFileHandle parent, byte[] name, byte[] above, int? newMode, int links) =>
        links < MaxLinks && TryStat(parent, name, out var stat) && stat.Kind == S_IFLNK
            ? OpenOrCreateFolder(
                InstructionPath.Resolve("/" + Encoding.UTF8.GetString(above), Encoding.UTF8.GetString(ReadLink(parent, name))),
                newMode,
                links + 1
            )
            : null;

    /// <summary>Opens the same file again at offset 0.</summary>
    private static FileStream Reopen(SafeFileHandle file) =>
        new(DescriptorPath(file), FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);

    private static byte[] Relative(string path) => Encoding.UTF8.GetBytes(path.Trim('/'));
}
