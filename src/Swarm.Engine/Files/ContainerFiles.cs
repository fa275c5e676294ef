using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Files;

/// <summary>Accesses the files of a container for `docker cp`. Blocking. The container's root stays mounted until disposal.</summary>
public sealed class ContainerFiles : IDisposable
{
    private const int MaximumLinks = 255;
    private readonly ContainerView _view;
    private readonly string _container;
    private readonly (uint Uid, uint Gid)? _user;
    private readonly IdMap _ids;
    private readonly Action _closed;
    private int _disposed;

    /// <param name="container">The container as named by the client, for error messages.</param>
    /// <param name="ids">Maps the container's users to host ids.</param>
    /// <param name="user">Owner of copied files with `copyUIDGID`; <c>null</c> to keep the owners of the archive.</param>
    internal ContainerFiles(ContainerView view, string container, (uint Uid, uint Gid)? user, IdMap ids, Action closed) =>
        (_view, _container, _user, _ids, _closed) = (view, container, user, ids, closed);

    /// <exception cref="EngineException">400: invalid path.</exception>
    public static void CheckPath(string path) => ContainerPath.Parse(path);

    /// <exception cref="EngineException">404: the file does not exist. 400: invalid path.</exception>
    public PathStat Stat(string path)
    {
        var parsed = ContainerPath.Parse(path);
        using var file = Open(parsed, path);
        var stat = StatOf(file);
        return PathStats.Of(parsed.Base, stat, stat.Kind == S_IFLNK ? FollowLinks(parsed.Clean) : "");
    }

    /// <summary>Writes a tar archive whose member names start with the last component of the path.</summary>
    /// <exception cref="EngineException">404: the file does not exist.</exception>
    public void WriteArchive(string path, Stream output)
    {
        var parsed = ContainerPath.Parse(path);
        using var file = Open(parsed, path);
        if (StatOf(file).Kind == S_IFDIR)
        {
            using var folder = OpenInRoot(_view.Root, Bytes(parsed.Clean), O_DIRECTORY, out var errno) ?? throw NotFound(path, errno);
            TreeArchiver.WriteAs(folder, "."u8.ToArray(), parsed.Base == "/" ? [] : Bytes(parsed.Base), output, _ids);
        }
        else
        {
            using var folder = OpenInRoot(_view.Root, Bytes(parsed.Parent), O_DIRECTORY, out var errno) ?? throw NotFound(path, errno);
            TreeArchiver.WriteAs(folder, Bytes(parsed.Name), Bytes(parsed.Base), output, _ids);
        }
    }

    /// <summary>Extracts an archive, compressed or not, to a directory in the container.</summary>
    /// <param name="rejectTypeChange">Rejects replacing a directory with a file and vice versa.</param>
    /// <param name="asUser">Assigns all files to the container's user.</param>
    /// <exception cref="EngineException">
    /// 404: the directory does not exist. 400: not a directory, or a corrupt archive. 403: read-only.
    /// </exception>
    public void Extract(string path, Stream archive, bool rejectTypeChange, bool asUser)
    {
        var parsed = ContainerPath.Parse(path);
        using (var folder = OpenInRoot(_view.Root, Bytes(parsed.Clean), O_PATH, out var errno) ?? throw NotFound(path, errno))
        {
            var stat = StatOf(folder);
            if (stat.Kind != S_IFDIR)
            {
                throw EngineException.BadRequest("extraction point is not a directory");
            }

            if (MountFlags.IsReadOnly(folder))
            {
                const int forbidden = 403;
                throw new EngineException(
                    forbidden,
                    stat.MountId == StatOf(_view.Root).MountId
                        ? "container rootfs is marked read-only"
                        : "mounted volume is marked read-only"
                );
            }
        }

        try
        {
            using var plain = Decompression.Open(archive);
            ArchiveExtractor.Extract(
                plain,
                _view.Root,
                ArchivePath.Clean(Bytes(parsed.Clean)),
                new ExtractOptions
                {
                    RejectTypeChange = rejectTypeChange,
                    FollowDirectoryLinks = !rejectTypeChange,
                    KeepRoot = true,
                    Owner = asUser ? _user : null,
                    Ids = _ids,
                }
            );
        }
        catch (InvalidDataException e)
        {
            throw new EngineException(400, $"Error processing tar file: {e.Message}", e);
        }
        catch (IOException e) when (e.HResult is EISDIR or ENOTDIR or ELOOP or ENAMETOOLONG or ENOENT)
        {
            throw new EngineException(400, $"Error processing tar file: {e.Message}", e);
        }
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) == 0)
        {
            _view.Dispose();
            _closed();
        }
    }

    private SafeFileHandle Open(ContainerPath parsed, string requested)
    {
        var file = OpenInRoot(_view.Root, Bytes(parsed.Clean), O_PATH | (parsed.Follows ? 0 : O_NOFOLLOW), out var errno)
            ?? throw NotFound(requested, errno);
        if (parsed.Follows && StatOf(file).Kind != S_IFDIR)
        {
            file.Dispose();
            throw EngineException.BadRequest($"lstat {requested}: not a directory");
        }

        return file;
    }

    private EngineException NotFound(string path, int errno) =>
        errno switch
        {
            ENOENT or ENOTDIR => EngineException.NotFound($"Could not find the file {path} in container {_container}"),
            ELOOP or ENAMETOOLONG => EngineException.BadRequest(Failure("lstat", Bytes(path), errno).Message),
            _ => new EngineException(500, Failure("lstat", Bytes(path), errno).Message),
        };

    /// <summary>Follows all links of a path as far as possible. The result is for display only and not used for access.</summary>
    private string FollowLinks(string path)
    {
        var todo = new Stack<string>(path.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse());
        var done = new List<string>();
        for (var links = 0; todo.TryPop(out var part); )
        {
            if (part == "..")
            {
                done.RemoveRange(Math.Max(0, done.Count - 1), Math.Min(1, done.Count));
                continue;
            }

            if (part == ".")
            {
                continue;
            }

            using var folder = OpenInRoot(_view.Root, Bytes("/" + string.Join('/', done)), O_PATH | O_DIRECTORY, out _);
            if (folder is not null && TryStat(folder, Bytes(part), out var stat) && stat.Kind == S_IFLNK && ++links <= MaximumLinks)
            {
                var target = Encoding.UTF8.GetString(ReadLink(folder, Bytes(part)));
                if (target.StartsWith('/'))
                {
                    done.Clear();
                }

                foreach (var next in target.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse())
                {
                    todo.Push(next);
                }
            }
            else
            {
                done.Add(part);
            }
        }

        return "/" + string.Join('/', done);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);
}
