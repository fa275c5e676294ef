using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;
using Swarm.Images.UserNamespaces;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Builder;

/// <summary>
/// Files produced or fetched by a build, readable until disposal. Links are resolved within the tree, and devices are
/// omitted.
/// </summary>
public sealed class BuildFiles : IDisposable
{
    private readonly string _root;
    private readonly IDisposable? _owner;
    private readonly IdMap _ids;

    /// <param name="owner">Disposed together with this object.</param>
    internal BuildFiles(string root, IDisposable? owner, IdMap ids) => (_root, _owner, _ids) = (root, owner, ids);

    /// <summary>Opens a folder of a client. Disposal leaves it as it is.</summary>
    public static BuildFiles OfFolder(string path) => new(path, null, IdMap.None);

    /// <summary>The time that all files are listed and archived with; <c>null</c> for their own.</summary>
    public DateTimeOffset? Modified { get; set; }

    /// <summary>Writes the files to a tar archive without ending it. Blocking.</summary>
    /// <param name="folder">Directory of the files in the archive; empty for its root.</param>
    public void AppendTo(TarWriter writer, string folder)
    {
        var prefix = Encoding.UTF8.GetBytes(folder.Length > 0 ? folder + "/" : "");
        writer.Edit = entry =>
            entry.Below(prefix) with
            {
                Modified = Modified is { } time ? new(time.ToUnixTimeSeconds()) : entry.Modified,
            };
        TreeArchiver.Append(_root, writer, ids: _ids);
        writer.Edit = null;
    }

    /// <summary>Lists files, directories and symbolic links by name, each directory before its content. Blocking.</summary>
    /// <param name="skips">Returns whether to omit a file, or a directory without reading it; <c>null</c> omits nothing.</param>
    public IEnumerable<BuildFile> List(Func<BuildFile, bool>? skips = null)
    {
        using var root = OpenRoot(_root);
        foreach (var file in List(root, "", skips ?? (static _ => false)))
        {
            yield return Modified is { } time ? file with { Modified = time } : file;
        }
    }

    /// <summary>Returns the file at a path, following links; <c>null</c> if it does not exist.</summary>
    public BuildFile? Find(string path)
    {
        using var root = OpenRoot(_root);
        using var file = OpenInRoot(root, Encoding.UTF8.GetBytes(path), O_PATH, out _);
        return file is null ? null : Describe(path, StatOf(file), link: null);
    }

    /// <param name="path">Path of a regular file.</param>
    public Stream Open(string path)
    {
        var name = Encoding.UTF8.GetBytes(path);
        using var root = OpenRoot(_root);
        var file = OpenInRoot(root, name, O_NONBLOCK, out var errno) ?? throw Failure("open", name, errno);
        if (StatOf(file).Kind != S_IFREG)
        {
            file.Dispose();
            throw new IOException($"{path} is not a regular file");
        }

        return new FileStream(file, FileAccess.Read, bufferSize: 0);
    }

    /// <exception cref="EngineException">400: the file is too large.</exception>
    public async Task<string> ReadDockerfileAsync(string path, CancellationToken cancellation)
    {
        using var reader = new StreamReader(Open(path));
        if (reader.BaseStream.Length is > DockerfileReader.MaxSize and var size)
        {
            throw EngineException.BadRequest($"{path} has {size} bytes; the limit is {DockerfileReader.MaxSize}");
        }

        return await reader.ReadToEndAsync(cancellation);
    }

    public void Dispose() => _owner?.Dispose();

    private static BuildFile Describe(string path, in Stat stat, string? link) =>
        new(
            path,
            (UnixFileMode)(stat.Mode & 0b111_111_111_111),
            stat.Kind == S_IFREG ? (long)stat.Size : 0,
            DateTimeOffset.FromUnixTimeSeconds(stat.Modified.Seconds).AddTicks(stat.Modified.Nanoseconds / TimeSpan.NanosecondsPerTick),
            stat.Kind == S_IFDIR,
            link
        )
        {
            SharedInode = stat is { Kind: S_IFREG, Links: > 1 } ? (stat.OnDeviceMajor, stat.OnDeviceMinor, stat.Inode) : null,
            Version = stat is { Kind: S_IFREG, Modified.Nanoseconds: 0, Changed.Nanoseconds: not 0 }
                ? $"{stat.Inode} {stat.Changed.Seconds} {stat.Changed.Nanoseconds}"
                : "",
        };

    private static IEnumerable<BuildFile> List(SafeFileHandle folder, string above, Func<BuildFile, bool> skips)
    {
        foreach (var name in SortedNames(folder))
        {
            if (!TryStat(folder, name, out var stat) || stat.Kind is not (S_IFREG or S_IFDIR or S_IFLNK))
            {
                continue;
            }

            var path = above + Encoding.UTF8.GetString(name);
            var described = Describe(path, stat, stat.Kind == S_IFLNK ? Encoding.UTF8.GetString(ReadLink(folder, name)) : null);
            if (skips(described))
            {
                continue;
            }

            yield return described;
            if (stat.Kind == S_IFDIR)
            {
                using var child = OpenAt(folder, name, O_DIRECTORY, out var errno) ?? throw Failure("open", name, errno);
                foreach (var file in List(child, path + "/", skips))
                {
                    yield return file;
                }
            }
        }
    }
}

/// <param name="Path">Path without a leading slash.</param>
/// <param name="Size">Size in bytes; 0 for everything except regular files.</param>
/// <param name="Link">Target of a symbolic link; <c>null</c> for other files.</param>
public sealed record BuildFile(string Path, UnixFileMode Mode, long Size, DateTimeOffset Modified, bool IsFolder, string? Link)
{
    /// <summary>Identifies a regular file that has several hard links; <c>null</c> for other files.</summary>
    public (uint Major, uint Minor, ulong Inode)? SharedInode { get; init; }

    /// <summary>
    /// Changes with the content of a file whose time is in whole seconds, as after unpacking an archive. It has the inode and the time of
    /// its last change, which no tool can set. Empty for other files, and where the file system has no finer times.
    /// </summary>
    public string Version { get; init; } = "";
}
