using System.Globalization;
using Swarm.Builder.Checks;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;

namespace Swarm.Builder;

/// <summary>A build in progress: its stages, their shared state and the order of their output.</summary>
internal sealed class BuildRun : IDisposable
{
    private readonly Stages _stages;
    private readonly List<IDisposable> _pins = [];
    private readonly Dictionary<(NamedContext, string Paths), Task<BuildContext>> _folders = [];
    private readonly HashSet<string> _cleared = [];
    private readonly Lock _gate = new();
    private readonly StageOutput[] _outputs;
    private readonly Lazy<Task<StageResult>>[] _results;
    private readonly CancellationTokenSource _stop = new();
    private readonly bool _isFirst;
    private DockerfileChecks? _checks;
    private IReadOnlyList<int> _wanted = [];

    /// <param name="first">The run for another platform, whose state this one shares; <c>null</c> if there is none.</param>
    public BuildRun(
        ImageBuilder builder,
        BuildOptions options,
        BuildContext context,
        Dockerfile file,
        Stages stages,
        int concurrent,
        BuildRun? first
    )
    {
        (Builder, Options, Context, File, _stages) = (builder, options, context, file.Again(), stages);
        _isFirst = first is null;
        if (first is not null)
        {
            (_folders, _cleared, _gate, _stop) = (first._folders, first._cleared, first._gate, first._stop);
        }

        Steps = first?.Steps ?? new SemaphoreSlim(concurrent);
        Cache = first?.Cache ?? new StepCache(builder.Local.Images, options);
        Remotes = new RemoteFiles(builder, options);
        _outputs = [.. stages.List.Select(_ => new StageOutput(silent: options.Session is not null))];
        _results = [.. stages.List.Select(stage => new Lazy<Task<StageResult>>(() => RunStageAsync(stage, _stop.Token)))];
    }

    public ImageBuilder Builder { get; }

    public BuildOptions Options { get; }

    public BuildContext Context { get; }

    public Dockerfile File { get; }

    public StepCache Cache { get; }

    public RemoteFiles Remotes { get; }

    public StepConfigurations Configurations { get; } = new();

    /// <summary>Limits the number of concurrently running steps.</summary>
    public SemaphoreSlim Steps { get; }

    /// <summary>The images that FROM and COPY --from have resolved.</summary>
    public BuildMaterials Images { get; } = new();

    /// <summary>Ids of the last images of the stages. Only for use after a successful run, when every stage has ended.</summary>
    public IReadOnlyList<string> StageImages =>
        [.. _results.Where(result => result.IsValueCreated).Select(result => result.Value.Result.Image?.Id).OfType<string>()];

    /// <summary>See <see cref="StageResult.Base"/>. Set by a successful run.</summary>
    public string? BaseImage { get; private set; }

    public int StepCount => _stages.Steps;

    /// <summary>Values of the ARGs before the first FROM.</summary>
    public IReadOnlyDictionary<string, string?> Globals { get; private set; } = new Dictionary<string, string?>();

    public async Task<string> RunAsync(Func<BuildLine, ValueTask> emit, CancellationToken cancellation)
    {
        if (File.EmptyContinuations.Count > 0)
        {
            await emit(new BuildLine("[WARNING]: Empty continuation lines will become errors in a future release.\n"));
        }

        Globals = GlobalArguments.Of(_stages, Options, File);
        foreach (var (argument, step) in _stages.Arguments.Select(static (argument, index) => (argument, index + 1)))
        {
            await emit(new BuildLine($"Step {step}/{StepCount} : {argument.Original}\n"));
        }

        if (Options.Session is null)
        {
            CheckNames(); // BuildKit only warns
        }

        await using var cancelled = cancellation.UnsafeRegister(static state => ((CancellationTokenSource)state!).Cancel(), _stop);

        // Docker's classic builder also builds stages that the target does not need.
        var wanted = _wanted = Options.Session is null
            ? [.. Enumerable.Range(0, _results.Length)]
            : _stages.RequiredStages(name => File.Expand(name, Globals.GetValueOrDefault), name => FindContext(name) is not null);
        try
        {
            if (Options.Session is { } session)
            {
                await CheckAsync(session, wanted);
            }

            var running = wanted.Select(stage => _results[stage].Value).ToList();
            return await EmitAsync(wanted, emit, cancellation);
        }
        catch
        {
            await _stop.CancelAsync();
            throw;
        }
        finally
        {
            // All stages must stop before their files are deleted. Wait for the last one first, because a running stage may
            // still start an earlier one.
            foreach (var result in _results.Reverse().Where(result => result.IsValueCreated))
            {
                await ((Task)result.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>Reports Dockerfile lint warnings to the client.</summary>
    /// <exception cref="EngineException">400: there are warnings, and they are configured as errors.</exception>
    private async Task CheckAsync(IBuildSession session, IReadOnlyCollection<int> wanted)
    {
        var checks = _checks = new DockerfileChecks(
            File.Again(),
            _stages,
            Options.Arguments,
            Options.Contexts.ContainsKey,
            Globals,
            Builder.ConfigOf,
            Options.Ignored
        );
        if (!_isFirst)
        {
            return;
        }

        checks.Run(wanted); // syntax errors are reported by the build itself
        foreach (var warning in checks.Found)
        {
            await session.WarnAsync(warning);
        }

        if (checks.Violation is { } violation)
        {
            throw violation;
        }
    }

    /// <summary>Warns a BuildKit client if the base image of a stage is for another platform.</summary>
    /// <exception cref="EngineException">400: warnings are configured as errors.</exception>
    public async Task CheckBaseAsync(Stage stage, string name, ImagePlatform expected, Image image)
    {
        if (Builder.PlatformOf(image.Id) is { } actual && _checks?.CheckBasePlatform(stage, name, expected, actual) is { } warning)
        {
            await Options.Session!.WarnAsync(warning);
            if (_checks.ViolationOf([warning]) is { } violation)
            {
                throw violation;
            }
        }
    }

    /// <summary>Returns the client's named context that replaces an image or stage; <c>null</c> if there is none.</summary>
    public NamedContext? FindContext(string name) =>
        Options.Contexts.GetValueOrDefault(name)
        ?? Options.Contexts.GetValueOrDefault(
            ImageReference.TryParse(name, out _)?.Familiar.Replace(":latest", "", StringComparison.Ordinal) ?? name
        );

    /// <summary>Returns a directory with the files of a named context. It exists until the build ends.</summary>
    /// <param name="isWhole">The caller may need files that no instruction of the Dockerfile names.</param>
    public Task<BuildContext> FolderAsync(NamedContext context, bool isWhole)
    {
        var paths = isWhole || context.Local?.Select is null ? null : PathsOf(context);
        var key = (context, string.Join('\n', paths ?? []));
        lock (_gate)
        {
            return _folders.TryGetValue(key, out var folder) ? folder : _folders[key] = Task.Run(UnpackAsync);
        }

        async Task<BuildContext> UnpackAsync()
        {
            var local = paths is null ? context.Local : context.Local!.Select!(paths);
            var files = context.Remote is { } remote
                ? await Remotes.FolderAsync(remote, _stop.Token)
                : await BuildContext.ReceiveAsync(local!, Builder.FolderCopies, Builder.NewFolder(), _stop.Token);
            Keep(files);
            return files;
        }
    }

    /// <summary>Returns the result of a stage; <c>null</c> if no earlier stage has this name or index.</summary>
    /// <exception cref="EngineException">400: the index does not refer to an earlier stage.</exception>
    public Task<StageResult>? Stage(string name, int before)
    {
        var at = _stages.Find(name, before);
        return at < 0 ? null
            : at < before ? _results[at].Value
            : throw EngineException.BadRequest(at == before ? "refers to current build stage" : "index out of bounds");
    }

    /// <summary>Returns whether the name refers to the current stage or a later one.</summary>
    public bool IsCurrentOrLater(string name, int before) => _stages.Find(name, int.MaxValue) >= before;

    /// <summary>Returns whether a stage is based on an image rather than on scratch or an earlier stage.</summary>
    public bool HasBaseImage(Stage stage)
    {
        var name = File.Expand(stage.Base, Globals.GetValueOrDefault);
        return name != "scratch" && (FindContext(name) is not null || int.TryParse(name, out _) || _stages.Find(name, stage.Index) < 0);
    }

    /// <summary>Formats a step like BuildKit: [stage 2/5] followed by the instruction.</summary>
    public string TitleOf(Stage stage, int number, Instruction instruction)
    {
        var steps = (HasBaseImage(stage) ? 1 : 0) + stage.Instructions.Count(Stages.ChangesFiles);
        var name =
            stage.Name.Length > 0 ? stage.Name + " "
            : _stages.List.Count > 1 ? $"stage-{stage.Index} "
            : "";
        var platform = Options.Platforms.Count > 1 ? $"{Options.Platform} " : "";
        return string.Create(
            CultureInfo.InvariantCulture,
            $"[{platform}{name}{number}/{steps}] {instruction.Name}{instruction.Original[instruction.Name.Length..]}"
        );
    }

    /// <summary>Empties a cache mount before its first use in this build, unless another build is using it.</summary>
    public void ClearOnce(string id)
    {
        lock (_gate)
        {
            if (_cleared.Add(id))
            {
                Builder.Caches.TryRemove(id);
            }
        }
    }

    /// <summary>Protects an image from pruning until the build ends.</summary>
    public void Pin(string id) => Keep(Builder.Local.Images.Pin(id));

    /// <summary>Takes an image from the cache. Returns false if it has been removed since it was found.</summary>
    public bool TryUse(string id)
    {
        Pin(id);
        return Builder.Local.Images.TryUse(id);
    }

    /// <summary>Disposes something when the build ends.</summary>
    public void Keep(IDisposable use)
    {
        lock (_gate)
        {
            _pins.Add(use);
        }
    }

    public void Dispose()
    {
        _pins.ForEach(pin => pin.Dispose());
        if (_isFirst)
        {
            Steps.Dispose();
            _stop.Dispose();
        }
    }

    /// <inheritdoc cref="UsedPaths.Of"/>
    private IReadOnlyList<string>? PathsOf(NamedContext context)
    {
        var stages = _wanted.Select(stage => _stages.List[stage]).ToList();
        return stages.Exists(stage => IsContext(File.Expand(stage.Base, Globals.GetValueOrDefault)))
            ? null
            : UsedPaths.Of(stages.SelectMany(stage => stage.Instructions), File.Escape, IsContext);

        bool IsContext(string name) => ReferenceEquals(context, name.Length > 0 ? FindContext(name) : Options.ContextFiles);
    }

    private async Task<StageResult> RunStageAsync(Stage stage, CancellationToken cancellation)
    {
        var output = _outputs[stage.Index];
        try
        {
            // Leave the caller's thread, so that all stages start at once.
            await Task.Yield();
            return await new StageBuilder(this, stage, output).RunAsync(cancellation);
        }
        finally
        {
            output.End();
        }
    }

    private async Task<string> EmitAsync(IReadOnlyList<int> stages, Func<BuildLine, ValueTask> emit, CancellationToken cancellation)
    {
        var declared = new HashSet<string>(Globals.Keys);
        StageResult? result = null;
        foreach (var stage in stages)
        {
            await foreach (var line in _outputs[stage].Lines.ReadAllAsync(cancellation))
            {
                await emit(line);
            }

            result = await _results[stage].Value;
            declared.UnionWith(result.Arguments.Declared);
        }

        var unused = Options
            .Arguments.Keys.Where(name => !declared.Contains(name) && !BuildArguments.IsPredefined(name))
            .Order(StringComparer.Ordinal)
            .ToList();
        if (unused.Count > 0)
        {
            await emit(new BuildLine($"[Warning] One or more build-args [{string.Join(' ', unused)}] were not consumed\n"));
        }

        BaseImage = result?.Base;
        return result?.Image?.Id
            ?? (
                Options.Session is null
                    ? throw EngineException.BadRequest("No image was generated. Is your Dockerfile empty?")
                    : (await Builder.MakeEmptyAsync(Options.Platform, new ContainerConfig(), cancellation)).Id
            );
    }

    private void CheckNames()
    {
        var names = new HashSet<string>();
        foreach (var stage in _stages.List.Where(stage => stage.Name.Length > 0))
        {
            if (!names.Add(stage.Name))
            {
                throw EngineException.BadRequest($"{stage.Name} stage name already used");
            }
        }
    }
}

/// <param name="Image"><c>null</c> for FROM scratch without further instructions.</param>
/// <param name="Arguments">Arguments that the stage declared.</param>
/// <param name="Base">Id of the image that this stage or its first parent stage started from; <c>null</c> for scratch.</param>
internal sealed record StageResult(Image? Image, BuildArguments Arguments, string? Base);
