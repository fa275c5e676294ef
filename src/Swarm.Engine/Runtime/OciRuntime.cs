using System.Collections.Concurrent;
using Swarm.Engine.Configuration;
using Swarm.Engine.Records;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Runtime;

/// <summary>Calls the OCI runtime for everything except starting processes, which the shims do.</summary>
internal sealed class OciRuntime(EngineOptions options, RuntimeThread thread)
{
    private static readonly string[] Environment = ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"];
    private readonly ConcurrentDictionary<string, (FileVersion File, RuntimeRelease Release)> _releases = [];

    // Changes are not cancelled with the client's request: the engine would not know whether an interrupted one took effect.
    public Task PauseAsync(ContainerRecord container, int pid) => ChangeAsync(container, pid, "pause");

    public Task ResumeAsync(ContainerRecord container, int pid) => ChangeAsync(container, pid, "resume");

    /// <param name="resources">Path of a file with `linux.resources` (config-linux.md).</param>
    public Task UpdateAsync(ContainerRecord container, int pid, string resources) =>
        ChangeAsync(container, pid, "update", "--resources", resources);

    /// <summary>Kills what is left of a container and deletes its state in the runtime. Idempotent.</summary>
    /// <param name="container">`null` if the record is lost. The default runtime is then used.</param>
    public async Task DeleteAsync(string id, ContainerRecord? container, CancellationToken cancellation)
    {
        if (Directory.Exists(Path.Combine(options.RuntimeStatePath, id)))
        {
            await RunAsync(container is null ? options.Runtimes.Default : ProgramOf(container), ["delete", "--force", id], cancellation);
        }
    }

    /// <summary>
    /// Parses the runtime's `--version`: the first line ends with the version, and another may be "commit: ...".
    /// </summary>
    /// <exception cref="EngineException">500: the runtime cannot be executed.</exception>
    public async Task<RuntimeVersion> VersionAsync(RuntimeProgram program, CancellationToken cancellation)
    {
        const string commit = "commit: ";
        var lines = (await RunAsync(program, ["--version"], cancellation)).Split('\n', StringSplitOptions.TrimEntries);
        return new RuntimeVersion(
            lines[0].Split(' ')[^1],
            lines.FirstOrDefault(line => line.StartsWith(commit, StringComparison.Ordinal))?[commit.Length..] ?? ""
        );
    }

    /// <summary>Returns which runtime starts a container. It is asked again whenever its file has changed.</summary>
    internal async Task<RuntimeRelease> ReleaseAsync(ContainerRecord container, CancellationToken cancellation)
    {
        var program = ProgramOf(container);
        var file = FileVersion.Of(program.Path);
        if (_releases.TryGetValue(program.Path, out var known) && known.File == file)
        {
            return known.Release;
        }

        try
        {
            var release = RuntimeRelease.Parse(await RunAsync(program, ["--version"], cancellation));
            _releases[program.Path] = (file, release);
            return release;
        }
        catch (Exception e) when (e is EngineException or IOException)
        {
            // The option is no part of the OCI specification. If the runtime cannot run at all, the start reports that.
            return RuntimeRelease.Unknown;
        }
    }

    private RuntimeProgram ProgramOf(ContainerRecord container) => options.Runtimes.Of(container.HostConfig.Runtime);

    /// <exception cref="EngineException">409: the container has just ended; 500: the runtime failed, with its
    /// message.</exception>
    private async Task ChangeAsync(ContainerRecord container, int pid, params string[] command)
    {
        try
        {
            await RunAsync(ProgramOf(container), [.. command, container.Id], CancellationToken.None);
        }
        catch (EngineException e) when (RuntimeFailure.IsNotRunning(e.Message) || !ChildProcess.Signal(pid, 0))
        {
            throw new EngineException(409, $"container {container.Id} is not running", e);
        }
    }

    /// <exception cref="EngineException">500: the runtime failed, with its message.</exception>
    private async Task<string> RunAsync(RuntimeProgram program, IReadOnlyList<string> command, CancellationToken cancellation)
    {
        string[] arguments = [program.Path, .. program.Arguments, "--root", options.RuntimeStatePath, .. command];
        var (status, text) = await ChildOutput.CollectAsync(
            output =>
                thread.InvokeAsync(() =>
                    ChildProcess.Start(
                        thread.Copies.PathOf(program.Path),
                        arguments,
                        Environment,
                        [new(output, 1), new(output, 2)],
                        newSession: true
                    )
                ),
            cancellation
        );
        if (status.ExitCode != 0)
        {
            throw new EngineException(
                500,
                $"OCI runtime {command[0]} failed: {(text.Length > 0 ? text : $"exit status {status.ExitCode}")}"
            );
        }

        return text;
    }
}

/// <param name="Commit">Commit of its source; empty if it does not print one.</param>
public readonly record struct RuntimeVersion(string Version, string Commit);
