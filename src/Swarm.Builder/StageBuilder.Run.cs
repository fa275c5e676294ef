using System.Text;
using Swarm.Builder.Mounts;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Dockerfiles;

namespace Swarm.Builder;

/// <summary>RUN: runs a container on the current image and commits its changes as a layer.</summary>
internal sealed partial class StageBuilder
{
    /// <summary>A directory on the container's own /dev, so that it leaves nothing in the image.</summary>
    private const string ScriptFolder = "/dev/pipes";

    /// <summary>A constant name, so that programs that record their build host give the same files in every build.</summary>
    private const string BuildKitHostname = "buildkitsandbox";

    private async Task RunAsync(Instruction instruction, CancellationToken cancellation)
    {
        var flags = InstructionFlags.Read(instruction, "mount", "network", "security");
        if (flags.GetValueOrDefault("security", "sandbox") is not "sandbox" and var security)
        {
            throw EngineException.BadRequest($"security.{security} is not allowed");
        }

        ConfigEditor.Required(instruction);
        var wanted = InstructionFlags.All(instruction, "mount").Select(text => RunMount.Parse(text, _editor.Expand)).ToList();
        using var mounts = new StepMounts();
        var command = CommandOf(instruction, out var script);
        var shown = _editor.Arguments.NotOverriddenBy(_editor.Config.Env ?? [], visibleOnly: true);
        var createdBy = string.Join(' ', shown.Count > 0 ? [$"|{shown.Count}", .. shown, .. command] : command);
        if (script is not null)
        {
            createdBy += "\n" + Encoding.UTF8.GetString(script.Content);
        }

        if (wanted.Count > 0)
        {
            createdBy += $" # {string.Join(' ', instruction.Flags)} {await BindAsync(wanted, mounts, cancellation)}";
        }

        createdBy = ForClient(createdBy, isSpecific: _editor.Config.Volumes is { Count: > 0 });
        await StepAsync(createdBy, () => RunLimitedAsync(RunAsync, cancellation), cancellation);

        async Task RunAsync()
        {
            await MountAsync(wanted, mounts, cancellation);
            if (script is not null)
            {
                await MountScriptAsync(script, mounts, cancellation);
            }

            await this.RunAsync(command, createdBy, flags.GetValueOrDefault("network"), mounts, cancellation);
        }
    }

    /// <summary>Binds a script from a root file system of its own, because the file system of secrets is mounted with noexec.</summary>
    private async Task MountScriptAsync(StepFile script, StepMounts mounts, CancellationToken cancellation)
    {
        var file = Path.Combine(mounts.Hold(new BuildRoot(Builder.Local.Rootfs, null)).Path, "script");
        await File.WriteAllBytesAsync(file, script.Content, cancellation);
        File.SetUnixFileMode(file, (UnixFileMode)script.Mode);
        mounts.Bind(file, script.Path, false);
    }

    /// <param name="network"><c>null</c> for the network of the build.</param>
    private async Task RunAsync(
        IReadOnlyList<string> command,
        string createdBy,
        string? network,
        StepMounts mounts,
        CancellationToken cancellation
    )
    {
        var image = _image ?? await Builder.MakeEmptyAsync(_platform, _editor.Config, cancellation); // a container requires an image
        var points = mounts.Targets.Count > 0 ? FindMountPoints(image, mounts) : null;
        using var container = await Builder.Containers.CreateAsync(
            new ContainerCreateRequest
            {
                Image = image.Id,
                Cmd = command,

                // `RUN []` runs the image's own command.
                Entrypoint = command.Count > 0 ? [""] : null,
                Env = [.. _editor.Arguments.AddTo(_editor.Config.Env ?? []), .. mounts.Environment],
                Hostname = _build.Options.Hostname ?? (IsBuildKit ? BuildKitHostname : null),
                User = _editor.Config.User,
                WorkingDir = _editor.Config.WorkingDir,

                // For the classic builder's clients, the changes below a VOLUME are lost with the container. BuildKit keeps them.
                Volumes = _build.Options.Session is null ? _editor.Config.Volumes : null,
                AttachStdout = true,
                AttachStderr = true,
                Healthcheck = new HealthConfig { Test = ["NONE"] },
                HostConfig = _build.Options.Host with { Mounts = mounts.Mounts, NetworkMode = network ?? _build.Options.Host.NetworkMode },
            },
            mounts.Files,
            cancellation
        );
        var keep = !_build.Options.Remove && !_build.Options.ForceRemove;
        try
        {
            await _output.WriteTextAsync($" ---> Running in {container.Id[..12]}\n", cancellation);
            var status = await container.RunAsync((isError, bytes) => ForwardOutputAsync(isError, bytes, cancellation), cancellation);
            if (status != 0)
            {
                keep = !_build.Options.ForceRemove;
                throw new BuildFailedException(string.Join(' ', command), status);
            }

            var changes = container.Changes;
            points?.Clean(changes);
            await CommitAsync(createdBy, changes, inUse: keep, cancellation);
        }
        finally
        {
            if (!keep || cancellation.IsCancellationRequested)
            {
                await RemoveAsync(container);
            }
        }

        if (!keep)
        {
            await _output.WriteTextAsync($" ---> Removed intermediate container {container.Id[..12]}\n", cancellation);
        }
    }

    /// <summary>Removes a container. Logs failures, so that they do not hide the error of the step.</summary>
    private async Task RemoveAsync(IBuildContainer container)
    {
        try
        {
            await container.RemoveAsync();
        }
        catch (Exception e) when (e is EngineException or IOException)
        {
            Builder.LogNotRemoved(e, container);
        }
    }

    /// <summary>Forwards the container's output. The classic builder shows standard error in red.</summary>
    private async ValueTask ForwardOutputAsync(bool isError, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        if (_step is not null && _build.Options.Session is { } session)
        {
            await session.StepOutputAsync(_step, isError, bytes);
            return;
        }

        var text = Encoding.UTF8.GetString(bytes.Span);
        await _output.WriteTextAsync(isError ? $"\u001b[91m{text}\u001b[0m" : text, cancellation);
    }

    /// <param name="script">The file that the command runs; <c>null</c> if it needs none.</param>
    private IReadOnlyList<string> CommandOf(Instruction instruction, out StepFile? script)
    {
        script = null;
        if (instruction.Documents is not [var first, ..])
        {
            return _editor.ShellOrExec(instruction.Arguments);
        }

        // A single here-document without a command is the script itself. Everything else is left to the shell.
        var only = instruction.Documents.Count == 1 && HereDocumentWords.Split(instruction.Arguments, _build.File.Escape).Count == 1;
        if (!only)
        {
            var text = new StringBuilder(instruction.Arguments);
            foreach (var document in instruction.Documents)
            {
                text.Append('\n').Append(document.Content).Append(document.Name);
            }

            return [.. _editor.Shell, text.ToString()];
        }

        if (!first.Content.StartsWith("#!", StringComparison.Ordinal))
        {
            return [.. _editor.Shell, first.Content];
        }

        // The name must be a single word for any shell.
        var name = string.Concat(first.Name.Select((c, at) => char.IsAsciiLetterOrDigit(c) || c == '-' || (c == '.' && at > 0) ? c : '_'));
        script = new StepFile($"{ScriptFolder}/{name}", Encoding.UTF8.GetBytes(first.Content), Uid: 0, Gid: 0, Mode: 0b111_101_101);
        return [.. _editor.Shell, script.Path];
    }
}
