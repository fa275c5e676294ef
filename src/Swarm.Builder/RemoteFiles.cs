using Swarm.Builder.Mounts;
using Swarm.Builder.Remotes;
using Swarm.Images;
using Swarm.Images.Archives;

namespace Swarm.Builder;

/// <summary>Fetches the remote sources of a build: git repositories and HTTP(S) URLs.</summary>
internal sealed class RemoteFiles(ImageBuilder builder, BuildOptions options)
{
    private const string KeepHistory = "BUILDKIT_CONTEXT_KEEP_GIT_DIR",
        PlainName = "context";

    /// <summary>Leaves the files of Git LFS as they are in the repository, for callers that read only definitions.</summary>
    public bool KeepsLfsPointers { get; init; } = options.Arguments.GetValueOrDefault(LfsCheckout.SkipArgument) is "1" or "true";

    private bool KeepsHistory => options.Arguments.GetValueOrDefault(KeepHistory) is "1" or "true";

    /// <summary>Returns whether a source is a URL rather than a path in the context.</summary>
    public static bool IsAddress(string word) =>
        UrlDownload.IsUrl(word) || (!GitAddress.IsPath(word) && GitAddress.TryParse(word) is not null);

    /// <summary>Fetches the build context: a repository, an archive or a single Dockerfile.</summary>
    /// <exception cref="EngineException">400: it cannot be fetched, or it has no Dockerfile.</exception>
    public Task<BuildContext> ContextAsync(string address, CancellationToken cancellation) =>
        GitAddress.TryParse(address) is { } git
            ? ShowAsync($"[internal] load git source {git}", () =>
                RepositoryAsync(
                    git with
                    {
                        WithHistory = git.WithHistory || KeepsHistory,
                    },
                    options.Dockerfile,
                    options.DockerfileText,
                    cancellation
                )
            )
            : ShowAsync("[internal] load remote build context", () =>
                DownloadAsync(new RemoteSource(address, PlainName, Unpack: true), options.Dockerfile, options.DockerfileText, cancellation)
            );

    /// <summary>Fetches files to copy from.</summary>
    /// <exception cref="EngineException">400: the files cannot be fetched.</exception>
    public Task<BuildContext> FolderAsync(RemoteSource source, CancellationToken cancellation) =>
        GitAddress.TryParse(source.Address) is { } git
            ? ShowAsync($"[context] load git source {git}", () => RepositoryAsync(git, "", "", cancellation))
            : ShowAsync($"[context] load {source.Address}", () => DownloadAsync(source, "", "", cancellation));

    /// <summary>Downloads a file and returns its name in the directory.</summary>
    /// <exception cref="EngineException">400: the file cannot be fetched.</exception>
    public Task<string> DownloadAsync(string url, string folder, Func<string, ValueTask> write, CancellationToken cancellation)
    {
        var download = UrlDownload.IsUrl(url)
            ? UrlDownload.GetAsync(
                builder.Http,
                url,
                folder,
                builder.Local.Layers.CreateReserve("the download", folder),
                write,
                cancellation
            )
            : throw EngineException.BadRequest($"unsupported address {url}: expected a git repository or an HTTP(S) URL");
        return options.Fetched?.AddDownloadAsync(url, folder, download, cancellation) ?? download;
    }

    /// <summary>Checks out a commit into an empty directory. Returns a text that identifies its files.</summary>
    /// <exception cref="EngineException">400: git failed. 501: git is not installed.</exception>
    public async Task<string> CheckOutAsync(GitAddress address, string folder, CancellationToken cancellation)
    {
        using var repositoryLease = await builder.Repositories.TakeAsync(RunMount.Exclusive, address.Repository, cancellation);
        using var git = await GitProgram.FindAsync(address, builder.NewFolder(), builder.Proxies, options.Session, cancellation);
        var repository = new GitRepository(git, address.Repository, repositoryLease.Path);
        var commit = await repository.FetchAsync(address.ReferenceToFetch, cancellation);
        options.Fetched?.AddCommit(address.ToString(), commit);
        if (!commit.StartsWith(address.Commit, StringComparison.Ordinal))
        {
            throw EngineException.BadRequest($"expected checksum to match {address.Commit}, got {commit}");
        }

        var lfs = KeepsLfsPointers
            ? null
            : new LfsCheckout(git, builder.Http, Path.Combine(repositoryLease.Path, "lfs"), builder.Local.Layers.CreateReserve("Git LFS"));
        await repository.CheckOutAsync(commit, folder, address, lfs, cancellation);
        builder.Repositories.PruneUnused();
        return $"{commit} {address.WithSubmodules} {address.WithHistory}{(lfs?.Count > 0 ? " lfs" : "")}";
    }

    private Task<BuildContext> RepositoryAsync(GitAddress address, string dockerfile, string? text, CancellationToken cancellation) =>
        WithNewFolderAsync(async folder =>
        {
            await CheckOutAsync(address, folder, cancellation);
            return BuildContext.Of(folder, address.Folder, dockerfile, text);
        });

    /// <param name="text"><c>null</c> if the Dockerfile is in the archive or is the downloaded file itself.</param>
    private Task<BuildContext> DownloadAsync(RemoteSource source, string dockerfile, string? text, CancellationToken cancellation) =>
        WithNewFolderAsync(async folder =>
        {
            var name = await DownloadAsync(source.Address, folder, static _ => ValueTask.CompletedTask, cancellation);
            var file = Path.Combine(folder, name);
            if (source.Unpack && TarReader.IsArchive(File.OpenRead(file), name))
            {
                await using var archive = File.OpenRead(file);
                var context = await Task.Run(
                    () => BuildContext.Unpack(archive, builder.NewFolder(), dockerfile, text, builder.ContextReserve(), cancellation),
                    cancellation
                );
                Tree.Delete(folder);
                return context;
            }

            File.Move(file, Path.Combine(folder, source.FileName.Length > 0 ? Path.GetFileName(source.FileName) : name), overwrite: true);
            return BuildContext.Of(folder, "", source.FileName, text);
        });

    /// <summary>Creates a directory, which is deleted if the callback fails and otherwise belongs to the result.</summary>
    private async Task<BuildContext> WithNewFolderAsync(Func<string, Task<BuildContext>> fill)
    {
        var folder = builder.NewFolder();
        Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        try
        {
            return await fill(folder);
        }
        catch
        {
            Tree.Delete(folder);
            throw;
        }
    }

    private async Task<BuildContext> ShowAsync(string title, Func<Task<BuildContext>> work)
    {
        if (options.Session is not { } session)
        {
            return await work();
        }

        BuildContext? context = null;
        await session.RunStepAsync(new BuildStep(0, 0, 0, 0, title), async () => context = await work(), static () => false);
        return context!;
    }
}
