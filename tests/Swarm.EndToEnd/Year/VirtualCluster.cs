using System.Net;
using System.Runtime.CompilerServices;
using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Year;

/// <summary>Three managers on virtual machines, with systemd and the installed package.</summary>
internal sealed class VirtualCluster : ScriptedCluster
{
    /// <summary>The emulated processors need more time between heartbeats.</summary>
    internal const string Settings = "--dispatcher-heartbeat 10s";

    internal static bool IsChosen => Environment.GetEnvironmentVariable("SWARM_YEAR_SYSTEM") is not null;

    public override (string Namespace, string Address) Outside =>
        ($"/run/netns/swarm-machines-{Path.GetFileName(Folder)}", "192.168.90.254");

    protected override string MachineFunctions => $$"""lab() { '{{Script()}}' "$@"; }; within() { lab within "$@"; }""";

    internal Task UpAsync() =>
        RunAsync(
            $"""
            lab up {Daemon} m1 m2 m3
            swarm init --advertise-addr eth0 {Settings}
            for name in m2 m3; do on $name join --token $(swarm join-token -q manager) 192.168.90.1:2377; done
            """
        );

    public override string HostOf(string node) => $"unix://{Folder}/{node}/swarm.sock";

    public override IPAddress AddressOf(string node) => IPAddress.Parse($"192.168.90.{File.ReadAllText($"{Folder}/{node}/number").Trim()}");

    public override Task<string> DaemonIdAsync(string node) => RunAsync($"within {node} 'systemctl show --value -p MainPID swarm'");

    public override Task SetClocksAsync(IReadOnlyList<string> nodes, TimeSpan ahead) =>
        RunAsync($"lab clock {ahead.TotalSeconds} {string.Join(' ', nodes)}");

    protected override Task DownAsync() => RunAsync("lab down m1 m2 m3");

    private static string Script([CallerFilePath] string file = "") => Path.GetFullPath($"{file}/../../../machines/lab");
}
