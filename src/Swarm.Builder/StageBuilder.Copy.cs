using System.Text;
using Swarm.Builder.Copying;
using Swarm.Images;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;

namespace Swarm.Builder;

/// <summary>ADD, COPY and WORKDIR: instructions whose file changes the builder makes itself.</summary>
internal sealed partial class StageBuilder
{
    private static readonly string[] CopyOnly = ["from", "parents"],
        AddOnly = ["checksum", "unpack", "keep-git-dir"];

    private async Task WorkdirAsync(Instruction instruction, CancellationToken cancellation)
    {
        _editor.Change(instruction);
        var path = _editor.Config.WorkingDir!;

        // The classic builder creates the directory for root, BuildKit for the current user.
        var user = _build.Options.Session is null ? "" : _editor.Config.User ?? "";
        var createdBy = ForClient($"{string.Join(' ', _editor.Shell)} #(nop) WORKDIR {path}", isSpecific: user.Length > 0);

        // An existing directory does not result in a layer.
        await StepAsync(
            createdBy,
            () =>
                ChangeFilesAsync(
                    createdBy,
                    (root, _) =>
                    {
                        (uint, uint)? owner = user.Length > 0 ? BuildKitOwner.Of(root, user, out var _) : null;
                        using var target = new CopyTarget(root, owner, null, Builder.Local.Layers);
                        target.MakeFolder(InstructionPath.Resolve("/", path));
                        return false;
                    },
                    cancellation
                ),
            cancellation
        );
    }

    private async Task CopyAsync(Instruction instruction, CancellationToken cancellation)
    {
        var name = instruction.Name;
        var flags = InstructionFlags.Read(instruction, ["chown", "chmod", "link", "exclude", .. name == "COPY" ? CopyOnly : AddOnly]);
        var written = Words.Json(instruction.Arguments) ?? HereDocumentWords.Split(instruction.Arguments, _build.File.Escape);
        var words = written.ConvertAll(word => DocumentOf(word) is null ? _editor.Expand(word) : word);
        if (words.Count < 2)
        {
            throw DockerfileReader.ErrorAt(
                instruction.Line,
                $"{name} requires at least two arguments, but only one was provided. Destination could not be determined."
            );
        }

        if (DocumentOf(words[^1]) is not null)
        {
            throw DockerfileReader.ErrorAt(instruction.Line, $"{name} cannot accept a heredoc as a destination");
        }

        var chown = _editor.Expand(flags.GetValueOrDefault("chown", ""));
        var chmod = _editor.Expand(flags.GetValueOrDefault("chmod", ""));
        var mode = chmod.Length > 0 ? ModeChange.Parse(chmod) : null;
        var copiesPaths = words.SkipLast(1).Any(word => DocumentOf(word) is null && !RemoteFiles.IsAddress(word));
        using var origin =
            flags.ContainsKey("from") || copiesPaths
                ? await OriginAsync(flags.GetValueOrDefault("from"), cancellation)
                : new Origin(_build.Context);
        var folder = Builder.NewFolder();
        var rules = new CopyRules(name, flags.ContainsKey("from"), origin.Root is not null && chown.Length == 0)
        {
            IsLenient = _build.Options.Session is not null,
            Parents = InstructionFlags.IsOn(flags, "parents") ?? false,
            Excluded = IgnoreList.Parse(string.Join('\n', InstructionFlags.All(instruction, "exclude").Select(_editor.Expand))),
            Digests = origin.Context?.Digests,
            Checksum = _editor.Expand(flags.GetValueOrDefault("checksum", "")),
            WithHistory = InstructionFlags.IsOn(flags, "keep-git-dir") ?? false,
        };
        using var sources = new CopySources(origin.Path, rules, folder, _build.Remotes);
        foreach (var word in words.SkipLast(1))
        {
            if (DocumentOf(word) is { } document)
            {
                var (text, budget) = (document.Content, _build.File.Budget);
                budget.Step(text.Length);
                sources.AddText(document.Name, document.Literal ? text : Expansion.Text(text, _editor.Lookup, budget));
            }
            else
            {
                await sources.AddAsync(word, text => _output.WriteTextAsync(text, cancellation), cancellation);
            }
        }

        var destination = words[^1];
        if (!rules.IsLenient && sources.List.Count > 1 && !destination.EndsWith('/') && destination != ".")
        {
            throw EngineException.BadRequest(
                $"When using {name} with more than one source file, the destination must be a directory and end with a /"
            );
        }

        var hash = await Task.Run(() => sources.Hash(cancellation), cancellation);
        var options = new[] { ("chown", chown), ("chmod", chmod), ("unpack", flags.GetValueOrDefault("unpack", "")) }
            .Where(option => option.Item2.Length > 0)
            .Select(option => $"--{option.Item1}={option.Item2} ");

        // A destination that is not written as a directory may be a link, which only BuildKit follows.
        var createdBy = ForClient(
            $"{string.Join(' ', _editor.Shell)} #(nop) {name} {string.Concat(options)}{hash} in {destination} ",
            isSpecific: BuildKitOwner.HasNames(chown) || chmod.Length > 0 || !(destination.EndsWith('/') || destination == ".")
        );
        var isOwnerKnown = true;
        await StepAsync(
            createdBy,
            () => RunLimitedAsync(() => ChangeFilesAsync(createdBy, Copy, cancellation), cancellation),
            cancellation
        );

        if (!isOwnerKnown && _step is not null)
        {
            var warning = $"warning: --chown={chown} names a user or group that the image does not have, so that name is ignored\n";
            await _build.Options.Session!.StepOutputAsync(_step, isError: true, Encoding.UTF8.GetBytes(warning));
        }

        HereDocument? DocumentOf(string word) =>
            HereDocumentWords.Parse(word) is { } opening ? instruction.Documents.LastOrDefault(one => one.Name == opening.Name) : null;

        bool Copy(string root, Stream layer)
        {
            (uint, uint)? owner =
                chown.Length == 0 ? null
                : _build.Options.Session is null ? CopyTarget.Owner(root, chown)
                : BuildKitOwner.Of(root, chown, out isOwnerKnown);
            var seesLinks = IsBuildKit && InstructionFlags.IsOn(flags, "link") != true;
            using var target = new CopyTarget(root, owner, mode, Builder.Local.Layers)
            {
                RejectLinks = seesLinks,
                FollowsFileLinks = seesLinks,
                NewFolderMode = IsBuildKit ? ModeChange.Octal(chmod) : null,
                KeepsArchiveModes = IsBuildKit,
            };
            var path = InstructionPath.Resolve(_editor.Config.WorkingDir ?? "", destination);
            var isFolder = destination.EndsWith('/') || destination is "." or ".." || destination.EndsWith("/.", StringComparison.Ordinal);
            if (sources.List is [var only] && target.TryCopyAsLayer(only, path, layer, Images.Time.GetUtcNow(), cancellation))
            {
                return true;
            }

            foreach (var source in sources.List)
            {
                cancellation.ThrowIfCancellationRequested();
                target.Copy(source, path, isFolder, name == "ADD" ? InstructionFlags.IsOn(flags, "unpack") : false, cancellation);
            }

            return false;
        }
    }

    /// <summary>Mounts the current image, applies a change and commits it as a layer.</summary>
    /// <param name="change">Receives the root and the layer's archive. Returns whether it has written the archive itself.</param>
    private async Task ChangeFilesAsync(string createdBy, Func<string, Stream, bool> change, CancellationToken cancellation)
    {
        using var root = new BuildRoot(Builder.Local.Rootfs, _image);
        await CommitAsync(createdBy, Write, cancellation, root.Changes);

        void Write(Stream layer)
        {
            var isWritten = change(root.Path, layer);
            root.Finish();
            if (!isWritten)
            {
                Images.UpperArchive(root.Changes)(layer);
            }
        }
    }

    /// <summary>Resolves the source of a COPY: the context, an earlier stage or an image.</summary>
    /// <param name="from"><c>null</c> for the context.</param>
    private async Task<Origin> OriginAsync(string? from, CancellationToken cancellation)
    {
        if (from is null)
        {
            return new Origin(_build.Options.ContextFiles is { } files ? await _build.FolderAsync(files, _isInTrigger) : _build.Context);
        }

        if (from.Length == 0)
        {
            throw EngineException.BadRequest("invalid from flag value: it is empty");
        }

        if (_build.Options.Session is not null)
        {
            CheckSource(from);
        }

        if (_build.FindContext(from) is { IsFolder: true } named)
        {
            return new Origin(await _build.FolderAsync(named, _isInTrigger));
        }

        var image = await ResolveSourceAsync(from, cancellation);
        if (image is not null)
        {
            _build.Pin(image.Id);
        }

        var root = new BuildRoot(Builder.Local.Rootfs, image);
        return new Origin(root.Path, image, root);
    }

    /// <summary>Rejects what BuildKit rejects before contacting a registry.</summary>
    private void CheckSource(string from)
    {
        if (from.Contains('$', StringComparison.Ordinal))
        {
            throw EngineException.BadRequest(
                "variable expansion is not supported for --from, define a new stage with FROM using ARG from global scope as a workaround"
            );
        }

        if (_build.FindContext(from) is null && _build.IsCurrentOrLater(from, _stage.Index))
        {
            throw EngineException.BadRequest(
                $"cannot copy from stage \"{from}\", it needs to be defined before current stage \"{_stage.Name}\""
            );
        }
    }

    private async Task<Image?> ResolveSourceAsync(string from, CancellationToken cancellation)
    {
        try
        {
            return _build.FindContext(from) is { Image: { } given } ? await FetchAsync(given, cancellation)
                : _build.Stage(from, _stage.Index) is { } stage ? (await stage.WaitAsync(cancellation)).Image
                : from == "scratch" ? null
                : await FetchAsync(from, cancellation);
        }
        catch (EngineException e)
        {
            throw new EngineException(e.Status, $"invalid from flag value {from}: {e.Message}", e);
        }
    }

    /// <param name="Root"><c>null</c> for directories of the client.</param>
    private sealed record Origin(string Path, Image? Image, BuildRoot? Root) : IDisposable
    {
        public Origin(BuildContext context)
            : this(context.Root, null, null) => Context = context;

        /// <summary><c>null</c> for stages and images.</summary>
        public BuildContext? Context { get; }

        public void Dispose() => Root?.Dispose();
    }
}
