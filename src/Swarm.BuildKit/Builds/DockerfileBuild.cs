using Grpc.Core;
using Swarm.Builder;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Images;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Builds;

/// <summary>Fetches a Dockerfile and its context from the client and runs the image builder.</summary>
internal sealed class DockerfileBuild(ImageBuilder builder, ImageStore images, ClientSessions sessions, TimeProvider time)
{
    /// <summary>Size of an empty tar archive in bytes.</summary>
    private const int EmptyArchive = 1024;

    private const string ContextFolder = "context",
        IgnoreFile = ".dockerignore",
        UploadAddress = "http://buildkit-session/";

    /// <summary>Builds an image for each requested platform.</summary>
    /// <param name="values">Options of the frontend.</param>
    /// <param name="inputs">Results of the client's other builds, by name.</param>
    /// <exception cref="EngineException">The request is invalid or not supported.</exception>
    /// <exception cref="StepFailure">A step of the Dockerfile failed.</exception>
    public async Task<BuildOutcome> RunAsync(
        BuildJob job,
        string frontend,
        IReadOnlyDictionary<string, string> values,
        IReadOnlyDictionary<string, Definition> inputs,
        CancellationToken cancellation
    )
    {
        // The frontend images that Docker publishes are versions of the same language.
        var source = values.GetValueOrDefault("source", "");
        if (frontend != "dockerfile.v0" && !(frontend == "gateway.v0" && DockerfileSyntax.IsKnown(source)))
        {
            throw EngineException.NotImplemented(
                $"unsupported frontend {frontend} {source}".TrimEnd() + ": only Dockerfiles are supported"
            );
        }

        var options = new FrontendOptions(values);
        if (options.Request.Length > 0)
        {
            throw EngineException.NotImplemented($"subrequest {options.Request} is only available through the gateway API");
        }

        return await RunAsync(job, options, options.Read, inputs, null, cancellation);
    }

    /// <summary>Returns the title of the progress line that represents the Dockerfile.</summary>
    public static string DefinitionTitle(string fileName) => $"[internal] load build definition from {fileName}";

    /// <summary>Answers a subrequest about a Dockerfile without building it.</summary>
    /// <exception cref="EngineException">400: there is no Dockerfile. 501: the subrequest is not supported.</exception>
    public async Task<IReadOnlyDictionary<string, byte[]>> RunSubrequestAsync(
        BuildJob job,
        IReadOnlyDictionary<string, string> values,
        CancellationToken cancellation
    )
    {
        var options = new FrontendOptions(values);
        var session = (await job.Request).Session;
        var client = await sessions.GetAsync(session, cancellation);
        var steps = new SessionBuild(job.Progress, client);
        var build = options.Read(client, steps);
        if (options.Request == DockerfileSubrequests.Describe)
        {
            return DockerfileSubrequests.OfRequests();
        }

        var (text, ignoreFile) =
            build.Address.Length > 0 && !options.HasOwnDockerfile
                ? (await ReadAsync(new RemoteSource(build.Address, options.FileName, Unpack: true)), "")
                : await DefinitionAsync(job, options, session, cancellation);
        if (build.Address.Length == 0)
        {
            build = build with { Ignored = await IgnoredAsync(options, ContextFolder, ignoreFile, session, cancellation) };
        }

        return DockerfileSubrequests.Of(options.Request, options.FileName, text!, builder.Describe(build with { DockerfileText = text }));

        async Task<string> ReadAsync(RemoteSource source)
        {
            using var files = await builder.FetchAsync(source, steps, cancellation);
            return await files.ReadDockerfileAsync(options.FileName, cancellation);
        }
    }

    /// <summary>Opens the files of an image or of a remote source.</summary>
    /// <exception cref="EngineException">400 or 404: the files are not available.</exception>
    public async Task<BuildFiles> OpenAsync(BuildJob job, NamedContext source, CancellationToken cancellation)
    {
        if (source.Image is { } image)
        {
            return builder.OpenFiles(image);
        }

        var client = await sessions.GetAsync((await job.Request).Session, cancellation);
        return await builder.FetchAsync(source.Remote!, new SessionBuild(job.Progress, client), cancellation);
    }

    /// <param name="read">Creates the build options for the client's session and the listener of the build steps.</param>
    /// <param name="writeContext">Writes the context as an archive. If <c>null</c>, the context is read from the client's session.</param>
    /// <inheritdoc cref="RunAsync(BuildJob, string, IReadOnlyDictionary{string, string}, IReadOnlyDictionary{string,
    /// Definition}, CancellationToken)"/>
    public async Task<BuildOutcome> RunAsync(
        BuildJob job,
        FrontendOptions options,
        Func<ClientSession, IBuildSession, BuildOptions> read,
        IReadOnlyDictionary<string, Definition> inputs,
        Func<Stream, Task>? writeContext,
        CancellationToken cancellation
    )
    {
        var (started, request) = (time.GetUtcNow(), await job.Request);
        if (request.SourcePolicy is { Rules.Count: > 0 })
        {
            throw EngineException.NotImplemented("source policies are not supported: replace images with named contexts");
        }

        var session = request.Session;
        var client = await sessions.GetAsync(session, cancellation);
        var steps = new SessionBuild(job.Progress, client) { FileName = options.FileName };
        var build = read(client, steps);
        var sourceDate = SourceDate.Read(options.All, SourceDate.Option);
        if (build.Address.StartsWith(UploadAddress, StringComparison.Ordinal))
        {
            var address = new Uri(build.Address);
            writeContext = archive => client.UploadAsync(address, archive, cancellation);
            build = build with { Address = "" };
        }

        var isFolder = writeContext is null && build.Address.Length == 0;
        var (dockerfile, ignoreFile) =
            isFolder || options.HasOwnDockerfile ? await DefinitionAsync(job, options, session, cancellation) : (null, "");
        steps.Text = dockerfile ?? "";
        if (request.Cache is { Imports: { Count: > 0 } caches } && !build.NoCache)
        {
            build = build with { CacheImports = await new CacheImports(images, job.Progress, client).OpenAsync(caches, cancellation) };
        }

        build = build with
        {
            DockerfileText = dockerfile,
            Ignored = isFolder ? await IgnoredAsync(options, ContextFolder, ignoreFile, session, cancellation) : IgnoreList.Empty,
            ContextFiles = isFolder ? new NamedContext(Local: LocalSourceOf(ContextFolder)) : null,
            Contexts = options.Contexts(inputs, LocalSourceOf),
        };
        try
        {
            await using var archive = writeContext is null ? new MemoryStream(new byte[EmptyArchive]) : ArchivePipe.Open(writeContext);
            var built = await builder.BuildImagesAsync(build, archive, static _ => ValueTask.CompletedTask, cancellation);
            var outcome = new BuildOutcome(built.Images)
            {
                IsMultiPlatform = built.Images.Count > 1 || options.ForcesIndex,
                Options = options.All,
                Dockerfile = built.Dockerfile,
                SourceDate = sourceDate,
                Started = started,
                Finished = time.GetUtcNow(),
            };
            return job.Keep(outcome, built);
        }
        catch (Exception e) when (e is EngineException or BuildFailedException && LinesOf(e, steps.Failed) is { } lines)
        {
            throw new StepFailure(SessionBuild.Explain(e), options.FileName, dockerfile ?? "", lines, e);
        }

        // Each selection has a kept copy of its own, so that Dockerfiles with the same context do not replace each other's files.
        LocalSource LocalSourceOf(string name) => PartOf(name, []) with { Select = paths => PartOf(name, paths) };

        LocalSource PartOf(string name, IReadOnlyList<string> paths) =>
            new(client.SharedKey.Length > 0 ? string.Join(' ', [client.SharedKey, name, .. paths]) : "", (receiver, stopped) =>
                job.Progress.ShowAsync(
                    name == ContextFolder ? "[internal] load build context" : $"[context {name}] load from client",
                    async report =>
                    {
                        var folder = await FolderAsync(options, name, session, stopped);
                        var rules =
                            name == ContextFolder && isFolder ? build.Ignored : await IgnoredAsync(options, name, null, session, stopped);
                        await folder.SendAsync(paths, rules, receiver, bytes => report($"transferring {name}:", bytes), stopped);
                        return true;
                    }
                )
            );
    }

    /// <summary>Returns the ignored files of a folder of the client.</summary>
    /// <param name="text">The Dockerfile's own ignore file, or <c>null</c> to read that of the folder.</param>
    private async Task<IgnoreList> IgnoredAsync(
        FrontendOptions options,
        string name,
        string? text,
        string session,
        CancellationToken cancellation
    )
    {
        try
        {
            var folder = await FolderAsync(options, name, session, cancellation);
            return IgnoreList.Parse(text ?? await folder.ReadAsync(IgnoreFile, cancellation) ?? "");
        }
        catch (EngineException e) when (e.InnerException is RpcException { StatusCode: StatusCode.NotFound })
        {
            // The client does not offer the folder. This is an error only for a step that copies from it.
            return IgnoreList.Empty;
        }
    }

    /// <summary>Returns a folder of the client.</summary>
    /// <param name="session">The build's session, used unless the folder belongs to another one.</param>
    private async Task<ClientFolder> FolderAsync(FrontendOptions options, string name, string session, CancellationToken cancellation) =>
        new(await sessions.GetAsync(options.SessionOf(name) ?? session, cancellation), name);

    /// <summary>
    /// Reads the Dockerfile and its own ignore file, which is <c>null</c> if there is none. In this case, the context's
    /// ignore file applies.
    /// </summary>
    private Task<(string? Text, string? Ignored)> DefinitionAsync(
        BuildJob job,
        FrontendOptions options,
        string session,
        CancellationToken cancellation
    ) => job.Progress.ShowAsync<(string?, string?)>(DefinitionTitle(options.FileName), async _ =>
        {
            var name = options.FileName;
            var folder = await FolderAsync(options, options.DockerfileFolder, session, cancellation);
            var text = await folder.ReadAsync(name, cancellation)
                ?? (name == BuildOptions.DefaultDockerfile ? await folder.ReadAsync(name.ToLowerInvariant(), cancellation) : null)
                ?? throw EngineException.BadRequest($"failed to read dockerfile: open {name}: no such file or directory");
            return (text, await folder.ReadAsync(name + IgnoreFile, cancellation));
        });

    /// <summary>Returns the lines that failed, or <c>null</c> if the failure has no position.</summary>
    private static (int First, int Last)? LinesOf(Exception failure, BuildStep? step) =>
        step is { Line: > 0 } ? (step.Line, step.LastLine)
        : failure.InnerException is LineError { Line: var line } ? (line, line)
        : null;
}
