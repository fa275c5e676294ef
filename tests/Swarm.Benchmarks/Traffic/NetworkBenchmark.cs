using System.Globalization;
using System.Net;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks.Traffic;

/// <summary>
/// Measures the paths between containers. The labs of all contenders run at once and take many short turns, because the speed of a stream
/// drifts by a third within seconds. wireguard-go connects two nodes without containers and bridges. Needs wireguard-go and wg.
/// </summary>
internal sealed class NetworkBenchmark(Contender contender, LabApi lab, string folder)
{
    private const string Encrypted = "encrypted overlay";
    private const int TurnsPerRun = 30;

    private sealed record Entry(string What, string Subject, NetworkPath Path);

    public static Task MeasureAsync(List<Contender> contenders, int runs, Results results) => NestAsync(contenders, [], runs, results);

    /// <summary>Starts the lab of the first contender, and those of the others while it runs. The innermost one measures all.</summary>
    private static async Task NestAsync(List<Contender> contenders, List<Entry> entries, int runs, Results results)
    {
        if (contenders is not [var contender, .. var others])
        {
            foreach (var samePath in entries.GroupBy(entry => entry.What))
            {
                await CompareAsync([.. samePath], runs, results);
            }

            return;
        }

        await contender.InLabAsync($"bench-net{others.Count}", 1, 1, async lab =>
        {
            var folder = Bench.Folder(lab);
            using var wireGuard = contender.Name == "Swarm" ? new WireGuard(lab, folder) : null;
            var own = await new NetworkBenchmark(contender, lab, folder).ConnectAsync(wireGuard);
            await NestAsync(others, [.. entries, .. own], runs, results);
            if (contender.IsSwarm)
            {
                results.Add("peak memory (RSS) of the receiving daemon", [Bench.PeakMemory(lab, "w1")], "MiB", contender.Name);
            }
        });
    }

    private static async Task CompareAsync(Entry[] entries, int runs, Results results)
    {
        var rates = entries.ToDictionary(entry => entry, _ => new List<double>());
        foreach (var entry in Bench.InTurns(entries, runs * TurnsPerRun))
        {
            rates[entry].Add(await entry.Path.StreamAsync());
        }

        foreach (var entry in entries)
        {
            results.Add($"{entry.What}: one TCP stream", rates[entry], "Gbit/s", entry.Subject);
        }

        foreach (var (what, subject, path) in Bench.InTurns(entries, runs * TurnsPerRun))
        {
            await path.MeasureRoundTripsAsync(what, subject, results);
        }
    }

    private async Task<List<Entry>> ConnectAsync(WireGuard? wireGuard)
    {
        await ShellAsync(
            "m1",
            """
            "$0" network create -d overlay --attachable plain
            "$0" network create -d overlay --attachable --opt encrypted safe
            """
        );
        List<Entry> paths =
        [
            new("bridge", contender.Name, await PairAsync("bridge", "m1")),
            new("published port of a container", contender.Name, await PublishAsync("w1", "run -d", "container", port: 8080)),
            new("overlay", contender.Name, await PairAsync("plain", "w1")),
        ];

        // Docker balances with the kernel's IPVS and encrypts with its ESP, which not every kernel has.
        if (contender.IsSwarm || Directory.Exists("/sys/module/ip_vs"))
        {
            const string create = "service create -q --no-resolve-image --constraint node.hostname==w1";
            paths.Add(new("published port of a service", contender.Name, await PublishAsync("m1", create, "service", port: 8081)));
        }

        if (contender.IsSwarm || Directory.Exists("/sys/module/esp4"))
        {
            paths.Add(new(Encrypted, contender.Name, await PairAsync("safe", "w1")));
        }

        if (wireGuard is not null)
        {
            paths.Add(new(Encrypted, "wireguard-go", new NetworkPath(DaemonOf("m1"), DaemonOf("w1"), await wireGuard.ConnectAsync())));
        }

        return paths;
    }

    private int DaemonOf(string node) => lab.Record.Node(node).Daemon!.Pid;

    /// <summary>Starts a client on m1, and a server on the given node.</summary>
    private async Task<NetworkPath> PairAsync(string network, string node)
    {
        var start = $"$(\"$0\" run -d --network {network} busybox sleep infinity)";
        var (client, _) = await InspectAsync("m1", start);
        var (server, address) = await InspectAsync(node, start);
        return new NetworkPath(client, server, new IPEndPoint(address, NetworkPath.Port));
    }

    /// <summary>Starts a server on w1 with a command on the given node. The client is m1 itself.</summary>
    private async Task<NetworkPath> PublishAsync(string node, string command, string name, int port)
    {
        await ShellAsync(node, $"\"$0\" {command} --name {name} -p {port}:{NetworkPath.Port} busybox sleep infinity");
        var (server, _) = await InspectAsync("w1", $"$(\"$0\" ps -qf name={name})");
        return new NetworkPath(DaemonOf("m1"), server, IPEndPoint.Parse($"{lab.Address("w1")}:{port}"));
    }

    private async Task<(int Pid, IPAddress Address)> InspectAsync(string node, string container)
    {
        const string format = "{{.State.Pid}}{{range .NetworkSettings.Networks}} {{.IPAddress}}{{end}}";
        await ShellAsync(node, $"\"$0\" inspect -f '{format}' {container} >container");
        var words = (await File.ReadAllTextAsync($"{folder}/container")).Trim().Split(' ');
        return (int.Parse(words[0], CultureInfo.InvariantCulture), IPAddress.Parse(words[1]));
    }

    private Task<double> ShellAsync(string node, string script) =>
        Bench.ShellAsync(lab, contender.Client, folder, $"exec >/dev/null; export DOCKER_HOST={lab.Paths(node).DockerHost}\n{script}");
}
