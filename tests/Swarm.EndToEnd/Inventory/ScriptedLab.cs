using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd.Inventory;

/// <summary>A lab with separate disks, which a test drives with lines of shell in a directory of its own.</summary>
internal sealed class ScriptedLab : IAsyncDisposable
{
    private readonly LabHost _host = LabHost.Default(TimeProvider.System);

    public ScriptedLab() => File.CreateSymbolicLink($"{Folder}/swarm", LabFixture.Binary);

    public string Name { get; } = LabFixture.NewName();

    public bool HasRealThresholds { get; init; }

    public bool HasClocks { get; init; }

    /// <summary>The program of the daemons, until they are restarted with another.</summary>
    public string Daemon { get; init; } = LabFixture.Binary;

    public string Folder { get; } = Directory.CreateTempSubdirectory("swarm-data-").FullName;

    public LabApi Lab { get; private set; } = null!;

    /// <summary>The node that `swarm` calls. `on NODE ...` calls another, and `lab ...` controls the machines.</summary>
    public string Manager { get; set; } = "m1";

    /// <summary>Starts new machines, in place of any earlier ones.</summary>
    public async Task UpAsync(int managers, int workers, long? diskBytes = null)
    {
        if (HasClocks)
        {
            Testing.Requires.Programs("faketime");
        }

        await DownAsync();
        var options = new LabOptions
        {
            Name = Name,
            Binary = Daemon,
            Clocks = HasClocks,
            Managers = managers,
            Workers = workers,
            Offline = true,
            SeparateDisks = true,
            DiskBytes = diskBytes,
        };
        Lab = await LabApi.UpAsync(_host, HasRealThresholds ? options with { TinyThresholds = null } : options, _ => { }, default);
    }

    public Task<ShellResult> TryAsync(string script)
    {
        var host = Lab.Paths("m1").DockerHost.Replace("/m1/", "/$node/", StringComparison.Ordinal);
        var functions = $$"""cd {{Folder}}; on() { node=$1; shift; swarm -H {{host}} "$@"; }; lab() { swarm lab --lab {{Name}} "$@"; }""";
        return Shell.RunAsync(
            "sh",
            ["-ec", $"{functions}; exec 2>&1; {script}"],
            ("PATH", $"{Folder}:{Environment.GetEnvironmentVariable("PATH")}"),
            ("DOCKER_HOST", Lab.Paths(Manager).DockerHost),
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

    /// <summary>Enables the registry, logs in, and returns its address.</summary>
    public async Task<string> OpenRegistryAsync()
    {
        using var client = Lab.Connect(Manager);
        await client.EnableRegistryAsync(new(), default);
        await client.SetRegistryUserAsync("ci", new() { Password = "registry-password" }, default);
        await client.GrantRegistryAccessAsync("ci", new() { Access = "push", Repositories = "team/*" }, default);
        var address = $"{Lab.Address(Manager)}:5000";
        await ExpectAsync($"echo registry-password | swarm login -u ci --password-stdin {address}", "Succeeded");
        return address;
    }

    public async ValueTask DisposeAsync()
    {
        await DownAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private Task DownAsync() => LabApi.Names(_host).Contains(Name) ? LabApi.DownAsync(_host, Name, default) : Task.CompletedTask;
}
