using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Builder.ClientFolders;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Layers;
using static Swarm.Images.Archives.DirectoryCalls;
using static Swarm.Images.Archives.FileCalls;

namespace Swarm.Builder;

/// <summary>The files of a build context, which exist until disposal. Paths are resolved within its directory.</summary>
internal sealed class BuildContext : IDisposable
{
    private readonly Action _release;

    private BuildContext(Action release, string root, string dockerfile) => (_release, Root, Dockerfile) = (release, root, dockerfile);

    /// <summary>Directory with the files of the context.</summary>
    public string Root { get; }

    /// <summary>Content of the Dockerfile.</summary>
    public string Dockerfile { get; }

    /// <summary>The digests of the files of a client's folder; <c>null</c> for other contexts.</summary>
    public FileDigests? Digests { get; private init; }

    /// <summary>Whether this is a client's folder. The image's root owns its files, and other builds may read them.</summary>
    public bool IsClientFolder => Digests is not null;

    /// <inheritdoc cref="FolderCopies.ReceiveAsync"/>
    public static async Task<BuildContext> ReceiveAsync(
        LocalSource source,
        FolderCopies copies,
        string temporary,
        CancellationToken cancellation
    )
    {
        var folder = await copies.ReceiveAsync(source.Key, source.SendAsync, temporary, cancellation);
        return new BuildContext(folder.Use.Dispose, folder.Root, "") { Digests = folder.Digests };
    }

    /// <param name="folder">Created by this method.</param>
    /// <param name="path">Path of the Dockerfile.</param>
    /// <param name="text">Content of the Dockerfile; <c>null</c> to read it from the archive.</param>
    /// <exception cref="EngineException">400: the stream is not an archive, or it lacks the Dockerfile.</exception>
    public static BuildContext Unpack(
        Stream archive,
        string folder,
        string path,
        string? text,
        DiskReserve reserve,
        CancellationToken cancellation
    )
    {
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        try
        {
            using var plain = new CancellableReads(Decompression.Open(archive), cancellation);
            ArchiveExtractor.Extract(
                plain,
                folder,
                new ExtractOptions
                {
                    KeepRoot = true,
                    Confine = true,
                    Writing = reserve.Take,
                }
            );
            return Of(folder, "", path, text);
        }
        catch (InvalidDataException e)
        {
            Tree.Delete(folder);
            throw new EngineException(400, $"Error processing tar file: {e.Message}", e);
        }
        catch
        {
            Tree.Delete(folder);
            throw;
        }
    }

    /// <summary>Opens a context of existing files. Disposal deletes the directory.</summary>
    /// <param name="below">Subdirectory to use as the context; empty for the whole directory.</param>
    /// <inheritdoc cref="Unpack"/>
    public static BuildContext Of(string folder, string below, string path, string? text)
    {
        using var top = OpenRoot(folder);
        using var part = OpenInRoot(top, Encoding.UTF8.GetBytes(below), O_DIRECTORY, out _)
            ?? throw EngineException.BadRequest($"{below}: no such directory");
        var root = new FileInfo(DescriptorPath(part)).LinkTarget!;
        return new BuildContext(() => Tree.Delete(folder), root, text ?? ReadDockerfile(root, path));
    }

    public void Dispose() => _release();

    /// <summary>Reads the Dockerfile. Removes it and .dockerignore from the context if .dockerignore excludes them.</summary>
    private static string ReadDockerfile(string folder, string path)
    {
        using var root = OpenRoot(folder);
        var clean = Clean(path);
        var text = ReadText(root, clean, DockerfileReader.MaxSize);
        if (text is null && path == BuildOptions.DefaultDockerfile)
        {
            clean = "dockerfile";
            text = ReadText(root, clean, DockerfileReader.MaxSize);
        }

        if (text is null)
        {
            throw EngineException.BadRequest($"Cannot locate specified Dockerfile: {path}");
        }

        if (text.Length == 0)
        {
            throw EngineException.BadRequest($"the Dockerfile ({path}) cannot be empty");
        }

        if (ReadText(root, ".dockerignore", IgnoreList.MaxSize) is { } ignored)
        {
            var list = IgnoreList.Parse(ignored);
            foreach (var name in new[] { ".dockerignore", clean }.Where(list.Excludes))
            {
                Remove(root, name);
            }
        }

        return text;
    }

    private static string Clean(string path)
    {
        try
        {
            return Encoding.UTF8.GetString(ArchivePath.Clean(Encoding.UTF8.GetBytes(path)));
        }
        catch (InvalidDataException)
        {
            throw EngineException.BadRequest($"forbidden path outside the build context: {path}");
        }
    }

    private static string? ReadText(SafeFileHandle root, string path, int limit)
    {
        using var file = OpenInRoot(root, Encoding.UTF8.GetBytes(path), O_NONBLOCK, out _);
        if (file is null || StatOf(file) is not { Kind: S_IFREG } stat)
        {
            return null;
        }

        if (stat.Size > (ulong)limit)
        {
            throw EngineException.BadRequest($"{path} has {stat.Size} bytes; the limit is {limit}");
        }

        var content = new byte[stat.Size];
        var count = 0;
        for (int read; count < content.Length && (read = Read(file, content.AsSpan(count), Encoding.UTF8.GetBytes(path))) > 0; )
        {
            count += read;
        }

        return Encoding.UTF8.GetString(content, 0, count);
    }

    private static void Remove(SafeFileHandle root, string path)
    {
        var (folderPath, name) = ArchivePath.Split(Encoding.UTF8.GetBytes(path));
        using var folder = OpenInRoot(root, folderPath, O_DIRECTORY, out _);
        if (folder is not null)
        {
            Tree.Delete(folder, name);
        }
    }
}
