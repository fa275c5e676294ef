using System.Text.Json;
using Swarm.Builder.Copying;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;

namespace Swarm.Builder;

/// <summary>Builds one stage. Tracks the current image and configuration. Not thread-safe.</summary>
internal sealed partial class StageBuilder
{
    private readonly BuildRun _build;
    private readonly Stage _stage;
    private readonly StageOutput _output;
    private readonly ConfigEditor _editor;
    private readonly bool _isUncached;
    private ImagePlatform? _platform;
    private Image? _image;
    private string? _base;
    private bool _cached;
    private bool _isInTrigger;
    private BuildStep? _step;
    private int _steps;

    public StageBuilder(BuildRun build, Stage stage, StageOutput output)
    {
        (_build, _stage, _output) = (build, stage, output);
        _editor = new ConfigEditor(new BuildArguments(build.Options.Arguments, build.Globals) { IsBuildKit = IsBuildKit }, build.File);
        _isUncached = build.Options.UncachedStages.Contains(stage.Name);
    }

    private bool IsBuildKit => _build.Options.Session is not null;

    private ImageBuilder Builder => _build.Builder;

    private ImageStore Images => _build.Builder.Local.Images;

    public async Task<StageResult> RunAsync(CancellationToken cancellation)
    {
        var step = _stage.FirstStep;
        await WriteTitleAsync(step++, _stage.From, cancellation);
        await (
            _build.HasBaseImage(_stage) ? ReportAsync(_stage.From, () => ResolveBaseAsync(cancellation)) : ResolveBaseAsync(cancellation)
        );
        await WriteImageIdAsync(cancellation);
        _isInTrigger = true;
        await RunTriggersAsync(cancellation);
        _isInTrigger = false;
        foreach (var instruction in _stage.Instructions)
        {
            await WriteTitleAsync(step++, instruction, cancellation);
            await ReportAsync(instruction, () => DispatchAsync(instruction, cancellation));
            await WriteImageIdAsync(cancellation);
        }

        if (_image is not null)
        {
            await _output.WriteAsync(new BuildLine(ImageId: _image.Id), cancellation);
        }

        return new StageResult(_image, _editor.Arguments, _base);
    }

    private Task DispatchAsync(Instruction instruction, CancellationToken cancellation) =>
        instruction.Name switch
        {
            "ADD" or "COPY" => CopyAsync(instruction, cancellation),
            "RUN" => RunAsync(instruction, cancellation),
            "WORKDIR" => WorkdirAsync(instruction, cancellation),
            _ => CommitConfigAsync(_editor.Change(instruction), cancellation),
        };

    private async Task WriteTitleAsync(int step, Instruction instruction, CancellationToken cancellation) =>
        await _output.WriteTextAsync($"Step {step}/{_build.StepCount} : {instruction.Original}\n", cancellation);

    private async Task WriteImageIdAsync(CancellationToken cancellation) =>
        await _output.WriteTextAsync($" ---> {(_image is null ? "" : ShortId(_image.Id))}\n", cancellation);

    /// <summary>Runs an instruction and reports it to a BuildKit client.</summary>
    private async Task ReportAsync(Instruction instruction, Func<Task> perform)
    {
        if (_build.Options.Session is not { } session)
        {
            await perform();
            return;
        }

        if (!Stages.ChangesFiles(instruction))
        {
            await WithLineNumberAsync(instruction, perform);
            return;
        }

        _step = new BuildStep(_stage.Index, ++_steps, instruction.Line, instruction.LastLine, _build.TitleOf(_stage, _steps, instruction));
        _cached = false;
        await session.RunStepAsync(_step, perform, () => _cached);
    }

    /// <summary>Runs an instruction that is not shown as a step, and adds the line number to its errors.</summary>
    private static async Task WithLineNumberAsync(Instruction instruction, Func<Task> perform)
    {
        try
        {
            await perform();
        }
        catch (EngineException e) when (e.InnerException is not LineError)
        {
            throw DockerfileReader.ErrorAt(instruction.Line, e.Message);
        }
    }

    private async Task ResolveBaseAsync(CancellationToken cancellation)
    {
        var platform = _build.File.Expand(_stage.Platform, _build.Globals.GetValueOrDefault);
        _platform = platform.Length > 0 ? ImagePlatform.Parse(platform) : _build.Options.Platform;
        var name = _build.File.Expand(_stage.Base, _build.Globals.GetValueOrDefault);
        if (name.Length == 0)
        {
            throw EngineException.BadRequest($"base name ({_stage.Base}) should not be blank");
        }

        // Docker resolves only names, not numbers, to stages here.
        var named = _build.FindContext(name);
        var stage = named is not null || int.TryParse(name, out _) ? null : _build.Stage(name, _stage.Index);
        var parent = stage is not null ? await stage.WaitAsync(cancellation) : null;
        _image =
            parent is not null ? parent.Image
            : name == "scratch" || named is { IsFolder: true } or { Image: "scratch" } ? null
            : await FetchAsync(named?.Image ?? name, cancellation);
        _base = parent is not null ? parent.Base : _image?.Id;
        if (parent is not null && _build.Options.Session is not null)
        {
            _editor.Arguments.Inherit(parent.Arguments, _build.File.Budget); // like BuildKit; the classic builder does not
        }

        if (_image is not null)
        {
            _build.Pin(_image.Id);
        }

        if (_image is not null && parent is null && named is null)
        {
            await _build.CheckBaseAsync(_stage, name, _platform ?? ImagePlatform.Own, _image);
        }

        _editor.Config = Builder.ConfigOf(_image);
        if (_image is null && IsBuildKit)
        {
            _editor.Config = _editor.Config with { WorkingDir = "/" };
        }

        if (named is { IsFolder: true })
        {
            await CommitContextAsync(await _build.FolderAsync(named, isWhole: true), cancellation);
        }
    }

    /// <summary>Creates a base image from a directory of the client.</summary>
    private async Task CommitContextAsync(BuildContext context, CancellationToken cancellation)
    {
        var source = new CopySource(context.Root, "") { Digests = context.Digests };
        var createdBy = $"context {await Task.Run(() => TreeHash.Of(source, cancellation), cancellation)}";
        var ids = context.IsClientFolder ? Builder.Local.Layers.Ids : null;
        await StepAsync(
            createdBy,
            () => CommitAsync(createdBy, output => TreeArchiver.Write(context.Root, output, ids: ids), cancellation),
            cancellation
        );
    }

    /// <summary>Runs the ONBUILD triggers of the base image.</summary>
    private async Task RunTriggersAsync(CancellationToken cancellation)
    {
        var triggers = _editor.Config.OnBuild ?? [];
        if (triggers.Count == 0)
        {
            return;
        }

        _editor.Config = _editor.Config with { OnBuild = null };
        await _output.WriteTextAsync($"# Executing {triggers.Count} build trigger{(triggers.Count == 1 ? "" : "s")}\n", cancellation);
        foreach (var trigger in triggers)
        {
            var instruction = DockerfileReader.ReadOne(trigger, '\\');
            if (instruction.Name is "ONBUILD" or "FROM" or "MAINTAINER")
            {
                throw EngineException.BadRequest($"{instruction.Name} isn't allowed as an ONBUILD trigger");
            }

            await DispatchAsync(instruction, cancellation);
            await WriteImageIdAsync(cancellation);
        }
    }

    /// <summary>Finds an image locally or pulls it.</summary>
    private async Task<Image> FetchAsync(string name, CancellationToken cancellation) =>
        _build.Images.AddImage(Images, name, await FindOrPullAsync(name, cancellation));

    private async Task<Image> FindOrPullAsync(string name, CancellationToken cancellation)
    {
        if (!_build.Options.Pull && Images.Find(name, _platform) is { } here && _platform?.Fits(here.Os, here.Architecture) != false)
        {
            return here;
        }

        var reference = ImageReference.Parse(name).WithDefaultTag();
        var auth = await _build.Options.RegistryAuth(reference.Host, cancellation);
        try
        {
            var pull = _platform is null or { IsOwn: true }
                ? Images.PullAsync(reference.Canonical, auth, ReportPull, cancellation)
                : Images.PullForeignAsync(reference, _platform, acceptsOther: IsBuildKit, auth, ReportPull, cancellation);
            return await pull;
        }
        catch (EngineException e) when (IsBuildKit)
        {
            // The step's line may show only a variable. A lab also reads the name from these words of BuildKit.
            throw new EngineException(e.Status, $"failed to resolve source metadata for {reference.Canonical}: {e.Message}", e);
        }

        void ReportPull(PullProgress progress)
        {
            _output.TryWrite(new BuildLine(Pull: progress));
            if (_step is not null)
            {
                _build.Options.Session?.Pulled(_step, progress);
            }
        }
    }

    /// <summary>Takes the result of a step from the cache or runs the step. Stages with identical steps run them only once.</summary>
    private Task StepAsync(string createdBy, Func<Task> make, CancellationToken cancellation) =>
        _build.Cache.RunExclusiveAsync(
            _image?.Id,
            createdBy,
            async () =>
            {
                if (!await IsCachedAsync(createdBy, cancellation))
                {
                    await make();
                }
            },
            cancellation
        );

    /// <summary>
    /// Returns the history entry of a step. If BuildKit and the classic builder do the step differently, the entry of
    /// BuildKit's clients is marked, so that neither kind of client gets the other's result from the cache.
    /// </summary>
    private string ForClient(string createdBy, bool isSpecific) =>
        isSpecific && _build.Options.Session is not null ? $"{createdBy} # buildkit" : createdBy;

    /// <summary>Runs expensive work, limited by the number of concurrent steps.</summary>
    private async Task RunLimitedAsync(Func<Task> work, CancellationToken cancellation)
    {
        await _build.Steps.WaitAsync(cancellation);
        try
        {
            await work();
        }
        finally
        {
            _build.Steps.Release();
        }
    }

    /// <summary>
    /// Looks up the step that results in <see cref="_editor.Config"/>. This is worthwhile even after a miss, because a
    /// parallel stage may have run the same step.
    /// </summary>
    private async Task<bool> IsCachedAsync(string createdBy, CancellationToken cancellation)
    {
        if (
            _isUncached
            || await _build.Cache.FindAsync(_image?.Id, _platform ?? ImagePlatform.Own, createdBy, _editor.Config, cancellation)
                is not { } hit
            || !_build.TryUse(hit.Id)
        )
        {
            return false;
        }

        _build.Configurations.Add(Images, hit.Id);
        _image = hit;
        _cached = true;
        await _output.WriteTextAsync(" ---> Using cache\n", cancellation);
        return true;
    }

    /// <param name="upper">The upper directory of an overlay with the changes of the step.</param>
    /// <param name="inUse">The directory remains in use, so it must not be moved.</param>
    private Task CommitAsync(string createdBy, string upper, bool inUse, CancellationToken cancellation) =>
        CommitAsync(createdBy, Images.UpperArchive(upper), cancellation, inUse ? null : upper);

    private async Task CommitAsync(string createdBy, Action<Stream>? layer, CancellationToken cancellation, string? folder = null)
    {
        _image = await Images.CommitAsync(
            new ImageCommit
            {
                ParentId = _image?.Id,
                Platform = _image is null ? _platform : null,
                Config = _editor.Config,
                CreatedBy = createdBy,
                Author = _editor.Author,
                Layer = layer,
                LayerFolder = folder,
                IsStep = true,
            },
            cancellation
        );
        _build.Pin(_image.Id);
        _build.Configurations.Add(Images, _image.Id);
    }

    /// <summary>Commits a step that changes only the configuration.</summary>
    private Task CommitConfigAsync(string comment, CancellationToken cancellation)
    {
        var createdBy = $"{string.Join(' ', _editor.Shell)} #(nop)  {comment}";
        return StepAsync(createdBy, () => CommitAsync(createdBy, null, cancellation), cancellation);
    }

    private static string ShortId(string id) => id["sha256:".Length..][..12];
}
