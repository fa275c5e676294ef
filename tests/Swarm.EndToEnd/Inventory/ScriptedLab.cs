using System.Net;
using Swarm.Lab;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd.Inventory;

/// <summary>A lab with separate disks.</summary>
internal sealed class ScriptedLab : ScriptedCluster
{
    private readonly LabHost _host = LabHost.Default(TimeProvider.System);

    public string Name { get; } = LabFixture.NewName();

    public bool HasRealThresholds { get; init; }

    public bool HasClocks { get; init; }

    public LabApi Lab { get; private set; } = null!;

    public override (string Namespace, string Address) Outside => (Lab.OutsideNamespace, $"10.77.{Lab.Record.Index}.1");

    protected override string MachineFunctions =>
        $$"""lab() { swarm lab --lab {{Name}} "$@"; }; within() { env -C {{PathsOfM1.Data.Replace("/m1/", "/$1/")}} sh -ec "$2"; }""";

    /// <summary>The pattern for all nodes. The lab need not have m1.</summary>
    private LabPaths PathsOfM1 => _host.Paths(Name, "m1");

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

    public override string HostOf(string node) => PathsOfM1.DockerHost.Replace("/m1/", $"/{node}/");

    public override IPAddress AddressOf(string node) => Lab.Address(node);

    public override Task<string> DaemonIdAsync(string node) => Task.FromResult($"{Lab.Record.Node(node).Daemon!.Pid}");

    public override Task SetClocksAsync(IReadOnlyList<string> nodes, TimeSpan ahead) => Lab.SetClockAsync(nodes, ahead, default);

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

    protected override Task DownAsync() => LabApi.Names(_host).Contains(Name) ? LabApi.DownAsync(_host, Name, default) : Task.CompletedTask;
}
