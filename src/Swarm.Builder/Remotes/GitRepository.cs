using System.Text;
using Microsoft.Win32.SafeHandles;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Registry;

namespace Swarm.Builder.Remotes;

/// <summary>The local copy of a remote git repository.</summary>
/// <param name="folder">A bare repository or an empty directory, locked by the caller.</param>
internal sealed class GitRepository(GitProgram git, string remote, string folder)
{
    private const string Metadata = ".git",
        Shallow = "shallow",
        Objects = "objects";

    private static readonly EnumerationOptions Everywhere = new()
    {
        RecurseSubdirectories = true,
        AttributesToSkip = FileAttributes.ReparsePoint,
    };

    /// <summary>Resolves a reference on the server and fetches missing objects. Returns the commit hash.</summary>
    /// <exception cref="EngineException">400: git failed.</exception>
    public async Task<string> FetchAsync(string reference, CancellationToken cancellation)
    {
        // Remove lock files of a killed git process.
        Directory.EnumerateFiles(folder, "*.lock", Everywhere).ToList().ForEach(File.Delete);
        try
        {
            return await TryFetchAsync(reference, cancellation);
        }
        catch (EngineException)
        {
            if ((await git.TryAsync(folder, cancellation, "fsck", "--connectivity-only")).Succeeded)
            {
                throw;
            }
        }

        // The repository is corrupt, for example after a power failure: start over.
        Tree.Delete(folder);
        Directory.CreateDirectory(folder);
        return await TryFetchAsync(reference, cancellation);
    }

    /// <param name="target">An empty directory.</param>
    /// <param name="lfs"><c>null</c> to keep the pointers of Git LFS.</param>
    /// <exception cref="EngineException">400: git failed.</exception>
    public async Task CheckOutAsync(string commit, string target, GitAddress address, LfsCheckout? lfs, CancellationToken cancellation)
    {
        var metadata = Path.Combine(target, Metadata);
        var alternates = Path.Combine(metadata, Objects, "info", "alternates");
        await git.RunAsync(target, cancellation, "init", "--quiet", "--template=", Format(commit));
        await git.RunAsync(target, cancellation, "remote", "add", "origin", remote);
        Directory.CreateDirectory(Path.GetDirectoryName(alternates)!);
        await File.WriteAllTextAsync(alternates, Path.Combine(folder, Objects) + "\n", cancellation);
        if (File.Exists(Path.Combine(folder, Shallow)))
        {
            File.Copy(Path.Combine(folder, Shallow), Path.Combine(metadata, Shallow));
        }

        await git.RunAsync(target, cancellation, "checkout", "--quiet", "--detach", commit);
        var hasSubmodules = address.WithSubmodules && File.Exists(Path.Combine(target, ".gitmodules"));
        if (hasSubmodules)
        {
            await git.RunShallowAsync(target, cancellation, "submodule", "--quiet", "update", "--init", "--recursive");
        }

        // Each submodule has a file of this name, which points to its repository.
        var links = hasSubmodules ? Directory.EnumerateFiles(target, Metadata, Everywhere).ToList() : [];
        if (lfs is not null)
        {
            var wanted = Resolve(target, address.Folder);
            foreach (var tree in links.Select(link => Path.GetDirectoryName(link)!).Prepend(target))
            {
                await lfs.RunAsync(tree, path => $"{tree}/{path}/".StartsWith(wanted, StringComparison.Ordinal), cancellation);
            }
        }

        if (address.WithHistory)
        {
            await git.RunAsync(target, cancellation, "repack", "-a", "-d", "--quiet");
            File.Delete(alternates);
            return;
        }

        Tree.Delete(metadata);
        links.ForEach(File.Delete);
    }

    /// <summary>Returns the path that a part of the working tree has without symbolic links, with a slash at its end.</summary>
    private static string Resolve(string target, string part)
    {
        using var root = DirectoryCalls.OpenRoot(target);
        using var found = DirectoryCalls.OpenInRoot(root, Encoding.UTF8.GetBytes(part), DirectoryCalls.O_PATH, out _);
        return found is null ? $"{target}/{part}/" : $"{target}{PathOf(found)[PathOf(root).Length..]}/";

        static string PathOf(SafeFileHandle file) => new FileInfo(DirectoryCalls.DescriptorPath(file)).LinkTarget!;
    }

    private async Task<string> TryFetchAsync(string reference, CancellationToken cancellation)
    {
        if (!File.Exists(Path.Combine(folder, "HEAD")))
        {
            // A repository uses one hash format, which the server determines.
            var (_, first) = await git.TryAsync(folder, cancellation, "ls-remote", remote, "HEAD");
            await git.RunAsync(folder, cancellation, "init", "--quiet", "--bare", "--template=", Format(first.Split('\t')[0]));
        }

        var name = "refs/kept/" + Digest.Of(Encoding.UTF8.GetBytes(reference)).Hex;
        try
        {
            await git.RunShallowAsync(folder, cancellation, "fetch", "--quiet", "--no-tags", remote, $"+{reference}:{name}");
        }
        catch (EngineException) when (GitAddress.IsHash(reference))
        {
            // Some servers do not serve commits by hash.
            await git.RunAsync(folder, cancellation, "fetch", "--quiet", remote, "+refs/heads/*:refs/heads/*", "+refs/tags/*:refs/tags/*");
            name = reference;
        }
        catch (EngineException e) when (e.Message.Contains("couldn't find remote ref", StringComparison.Ordinal))
        {
            throw EngineException.BadRequest($"repository does not contain ref {reference}");
        }

        return await git.RunAsync(folder, cancellation, "rev-parse", name + "^{commit}");
    }

    private static string Format(string hash) => "--object-format=" + (hash.Length > 40 && GitAddress.IsHash(hash) ? "sha256" : "sha1");
}
