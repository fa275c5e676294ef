using System.Collections.Immutable;
using Swarm.Engine.Configuration;
using Swarm.Images;

namespace Swarm.Engine.Tests.Containers;

public sealed class FailedStartTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("failed-start").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>crun ends a moment before a child that could not execute the command. This runtime's child lives on.</summary>
    [Fact]
    public async Task Shim_collects_the_processes_that_a_failed_runtime_leaves()
    {
        var runtime = Path.Combine(_folder, "runtime");
        await File.WriteAllTextAsync(
            runtime,
            $"""
            #!/bin/sh
            case "$*" in *" run "*) ;; *) exec /usr/bin/crun "$@" ;; esac
            tail -f "$0" --pid {Environment.ProcessId} <&- >/dev/null 2>&1 &
            echo $! >{_folder}/pid
            exit 1
            """
        );
        File.SetUnixFileMode(runtime, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var programs = ImmutableSortedDictionary<string, RuntimeProgram>.Empty.Add("failing", new RuntimeProgram(runtime, []));
        await using var fixture = await EngineFixture.StartAsync(options =>
            options with
            {
                Runtimes = new RuntimeCatalog("failing", programs),
            }
        );

        await Assert.ThrowsAsync<EngineException>(() => fixture.RunAsync("true"));

        Assert.False(Directory.Exists("/proc/" + File.ReadAllText(Path.Combine(_folder, "pid")).Trim()));
    }
}
