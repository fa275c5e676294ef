using System.Text;
using Swarm.Images;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Layers;
using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Builder.Remotes;

/// <summary>
/// Replaces the Git LFS pointers in a working tree with their objects. The program git-lfs is not needed, and it is not
/// used, because a repository could configure it to read files of this host.
/// </summary>
/// <param name="objects">Directory that keeps the objects between builds, locked by the caller.</param>
internal sealed class LfsCheckout(GitProgram git, HttpClient http, string objects, DiskReserve reserve)
{
    /// <summary>The build argument that keeps the pointers. For git-lfs, it is a variable of the environment.</summary>
    public const string SkipArgument = "GIT_LFS_SKIP_SMUDGE";

    /// <summary>Number of files that were replaced so far.</summary>
    public int Count { get; private set; }

    /// <param name="tree">The top directory of a repository or of a submodule.</param>
    /// <param name="isWanted">Returns whether the build can read the file at a path of the tree.</param>
    /// <exception cref="EngineException">400: an object cannot be fetched. 501: it needs an extension.</exception>
    public async Task RunAsync(string tree, Func<string, bool> isWanted, CancellationToken cancellation)
    {
        var paths = await git.ListFilesAsync(tree, ":(attr:filter=lfs)", cancellation);
        if (paths.Length == 0)
        {
            return;
        }

        var included = Patterns(await SettingAsync(tree, "lfs.fetchinclude", cancellation));
        var excluded = Patterns(await SettingAsync(tree, "lfs.fetchexclude", cancellation));
        var missing = new List<(LfsPointer Pointer, string Path)>();
        foreach (
            var path in paths.Where(path => isWanted(path) && (included.IsEmpty || included.Excludes(path)) && !excluded.Excludes(path))
        )
        {
            if (ReadPointer(tree, path) is { } pointer && !await TryFillAsync(tree, path, pointer, cancellation))
            {
                missing.Add((pointer, path));
            }
        }

        if (missing.Count > 0)
        {
            await DownloadAsync(tree, missing, cancellation);
        }
    }

    private async Task DownloadAsync(string tree, List<(LfsPointer Pointer, string Path)> files, CancellationToken cancellation)
    {
        var server = await new LfsDiscovery(git, http).FindAsync(
            await git.RunAsync(tree, cancellation, "remote", "get-url", "origin"),
            await SettingAsync(tree, "lfs.url", cancellation) ?? await SettingAsync(tree, "remote.origin.lfsurl", cancellation),
            cancellation
        );
        Directory.CreateDirectory(objects);
        foreach (var batch in files.DistinctBy(file => file.Pointer.Oid).Chunk(LfsServer.BatchSize))
        {
            reserve.Take(batch.Sum(file => file.Pointer.Size));
            await server.DownloadAsync(batch, objects, cancellation);
        }

        foreach (var (pointer, path) in files)
        {
            if (!await TryFillAsync(tree, path, pointer, cancellation))
            {
                throw EngineException.BadRequest($"the Git LFS pointer {path} has the wrong size for its object");
            }
        }
    }

    /// <summary>
    /// Copies a kept object over its pointer. Returns false if it is missing, or if a power failure has damaged it: objects
    /// are not synced.
    /// </summary>
    private async Task<bool> TryFillAsync(string tree, string path, LfsPointer pointer, CancellationToken cancellation)
    {
        var kept = Path.Combine(objects, pointer.Oid);
        if (!File.Exists(kept))
        {
            return false;
        }

        reserve.Take(pointer.Size);
        await using var from = File.OpenRead(kept);
        await using var to = Open(tree, path, FileAccess.Write) ?? throw new IOException($"{path} changed during the checkout");
        to.SetLength(0);
        var isIntact = await LfsServer.CopyVerifiedAsync(from, to, pointer, cancellation);
        Count += isIntact ? 1 : 0;
        return isIntact;
    }

    /// <summary>Returns a value of the tree's .lfsconfig; <c>null</c> if it is not set.</summary>
    private async Task<string?> SettingAsync(string tree, string name, CancellationToken cancellation) =>
        await git.TryAsync(tree, cancellation, "config", "--no-includes", "--blob", "HEAD:.lfsconfig", "--get", name)
            is (true, { Length: > 0 } value)
            ? value
            : null;

    /// <summary>Parses patterns in the form of gitignore(5), separated by commas. One without a slash matches at any depth.</summary>
    private static IgnoreList Patterns(string? text) =>
        IgnoreList.Parse(
            string.Join(
                '\n',
                (text ?? "")
                    .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                    .Select(pattern => pattern.TrimEnd('/').Contains('/') ? pattern : "**/" + pattern)
            )
        );

    private static LfsPointer? ReadPointer(string tree, string path)
    {
        using var file = Open(tree, path, FileAccess.Read);
        if (file is not { Length: < LfsPointer.MaxSize })
        {
            return null;
        }

        var content = new byte[file.Length];
        file.ReadExactly(content);
        return LfsPointer.Parse(content, path);
    }

    /// <summary>Returns <c>null</c> for anything but a regular file, such as a symbolic link.</summary>
    private static FileStream? Open(string tree, string path, FileAccess access)
    {
        using var root = OpenRoot(tree);
        var file = OpenInRoot(root, Encoding.UTF8.GetBytes(path), O_NOFOLLOW | (access == FileAccess.Write ? O_WRONLY : 0), out _);
        if (file is not null && StatOf(file).Kind == S_IFREG)
        {
            return new FileStream(file, access, bufferSize: 0);
        }

        file?.Dispose();
        return null;
    }
}
