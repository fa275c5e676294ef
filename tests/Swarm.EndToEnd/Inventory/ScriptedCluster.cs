using System.Net;
using Swarm.Api.Client;

namespace Swarm.EndToEnd.Inventory;

/// <summary>Machines that a test drives with lines of shell in a directory of its own.</summary>
internal abstract class ScriptedCluster : IAsyncDisposable
{
    protected ScriptedCluster() => File.CreateSymbolicLink($"{Folder}/swarm", LabFixture.Binary);

    public string Folder { get; } = Directory.CreateTempSubdirectory("swarm-data-").FullName;

    /// <summary>The node that `swarm` calls. `on NODE ...` calls another.</summary>
    public string Manager { get; set; } = "m1";

    /// <summary>The program of the daemons, until they are restarted with another.</summary>
    public string Daemon { get; init; } = LabFixture.Binary;

    /// <summary>The place of visitors and of other people's servers in the machines' network.</summary>
    public abstract (string Namespace, string Address) Outside { get; }

    /// <summary>Defines `lab ...`, which controls the machines, and `within NODE SCRIPT`, which works in a data root.</summary>
    protected abstract string MachineFunctions { get; }

    public abstract string HostOf(string node);

    public abstract IPAddress AddressOf(string node);

    public abstract Task<string> DaemonIdAsync(string node);

    public abstract Task SetClocksAsync(IReadOnlyList<string> nodes, TimeSpan ahead);

    public Task<ShellResult> TryAsync(string script)
    {
        var functions = $$"""cd {{Folder}}; on() { node=$1; shift; swarm -H {{HostOf("$node")}} "$@"; }; {{MachineFunctions}}""";
        return Shell.RunAsync(
            "sh",
            ["-ec", $"{functions}; exec 2>&1; {script}"],
            ("PATH", $"{Folder}:{Environment.GetEnvironmentVariable("PATH")}"),
            ("DOCKER_HOST", HostOf(Manager)),
            ("DOCKER_CONFIG", Folder),
            ("SWARM_BACKUP_PASSPHRASE", "word")
        );
    }

    /// <summary>Returns the output and the warnings.</summary>
    public async Task<string> RunAsync(string script)
    {
        var result = await TryAsync(script);
        Assert.True(result.ExitCode == 0, $"{script}: {result}");
        return result.Output;
    }

    /// <summary>Runs a script once, which must fail and print these texts.</summary>
    public async Task RefuseAsync(string script, params string[] texts)
    {
        var result = await TryAsync(script);
        Assert.True(result.ExitCode != 0 && texts.All(result.Output.Contains), $"{script}: {result}");
    }

    public async Task ExpectAsync(string script, params string[] texts)
    {
        ShellResult? last = null;
        await Waiting.UntilAsync(
            $"{script} prints {string.Join(", ", texts)}",
            async () =>
            {
                last = await TryAsync(script);
                return texts.All(last.Output.Contains) ? last : null;
            },
            () => $"{last}"
        );
    }

    public async Task<long> TermOfAsync(string manager)
    {
        using var client = new EngineClient(EngineEndpoint.Parse(HostOf(manager)));
        return (await client.ConsensusAsync(digest: false, LabFixture.Soon())).Term;
    }

    /// <summary>Causes elections until the manager's log has a later term, which then wins against any log of the given one.</summary>
    public async Task PassTermAsync(string manager, long term)
    {
        while (await TermOfAsync(manager) <= term)
        {
            await ExpectAsync($"on {manager} leader transfer", "is now the leader");
        }

        await WriteThroughAsync(manager);
    }

    /// <summary>Returns when the manager has applied that many new entries.</summary>
    public Task WriteThroughAsync(string manager, int entries = 1) =>
        ExpectAsync(
            $"for n in $(seq {entries}); do on {manager} node update --label-add n=$$.$n m1; done; on {manager} node ls",
            "HOSTNAME"
        );

    public async ValueTask DisposeAsync()
    {
        await DownAsync();
        Directory.Delete(Folder, recursive: true);
    }

    protected abstract Task DownAsync();
}
