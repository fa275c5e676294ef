using System.Diagnostics;
using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures how long a new image of 200 MB in 19,000 files takes to run on ten nodes: from the cluster's registry, and in turns from
/// Debian's docker-registry, from which each node pulls by tag. Both are on m1, and use TLS.
/// </summary>
internal sealed class SpreadBenchmark(LabApi lab, string binary, string folder)
{
    private const int Nodes = 10;

    /// <summary>Engines accept any certificate on loopback, so each worker's kernel forwards this address to m1.</summary>
    private const string Peer = "127.0.0.1:5001";

    public static Task MeasureAsync(string binary, int runs, Results results) =>
        Bench.InLabAsync("bench-spread", 1, Nodes - 1, binary, lab =>
            new SpreadBenchmark(lab, binary, Bench.Folder(lab)).RunAsync(runs, results)
        );

    private async Task RunAsync(int runs, Results results)
    {
        await ConfigureAsync();
        using var peer = new PeerProcess(lab, folder, "docker-registry serve registry.yaml");
        List<(double Seconds, double Gigabytes)> ours = [],
            theirs = [];
        for (var run = 0; run < runs; run++)
        {
            ours.Add(await SpreadAsync($"{lab.Address("m1")}:5000/app:{run}"));
            theirs.Add(await SpreadAsync($"{Peer}/app:{run}"));
        }

        foreach (var (source, samples) in new[] { ("Swarm", ours), ("docker-registry", theirs) })
        {
            results.Add("an image of 200 MB runs on ten nodes", samples.ConvertAll(one => one.Seconds), "s", source);
            results.Add("bytes that its source sent", samples.ConvertAll(one => one.Gigabytes), "GB", source);
        }
    }

    private async Task ConfigureAsync()
    {
        await ShellAsync(
            $$"""
            {{PeerProcess.MakeCertificate}}
            echo '{ version: 0.1, storage: { filesystem: { rootdirectory: {{folder}}/blobs } },
                http: { addr: ":5001", tls: { certificate: cert.pem, key: key.pem } } }' >registry.yaml
            "$0" registry enable; "$0" registry grant anonymous push '*'
            mkdir -p root/bin; cp /bin/busybox root/bin/sleep
            for i in $(seq 95); do mkdir root/$i; head -c 2100000 /dev/urandom | split -b 10500 - root/$i/; done
            """
        );
        foreach (var worker in lab.Record.Nodes.Where(node => node.Name != "m1").Select(node => PeerProcess.In(lab, node.Name)))
        {
            await ShellAsync(
                $$"""
                {{worker}} sysctl net.ipv4.conf.eth0.route_localnet=1
                {{worker}} nft 'table ip peer {
                    chain a { type nat hook output priority -100; tcp dport 5001 dnat to {{lab.Address("m1")}}; }
                    chain b { type nat hook postrouting priority 100; tcp dport 5001 masquerade; }
                }'
                """
            );
        }
    }

    /// <summary>The images stay, because deleting many files slows the creation of the next ones.</summary>
    private async Task<(double, double)> SpreadAsync(string image)
    {
        await ShellAsync($"""echo {image} >root/name; tar -cC root . | "$0" import - {image}; "$0" push {image}; sync -f .""");
        using var client = lab.Connect("m1");
        var (sent, watch) = (SentBytes(), Stopwatch.StartNew());
        await ShellAsync($"\"$0\" service create -d --name app --mode global --no-resolve-image --stop-signal KILL {image} sleep infinity");
        var seconds = await Bench.UntilAsync(watch, "all nodes run the image", async cancellation =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100), cancellation);
            return await Bench.RunsAsync(client, "app", Nodes, notOn: null, cancellation);
        });
        Console.Error.WriteLine($"{image}: {seconds:0.0} s");
        await Bench.RemoveAsync(client, "app");
        return (seconds, (SentBytes() - sent) / 1e9);
    }

    /// <summary>The ninth number of a link in /proc/net/dev.</summary>
    private long SentBytes() =>
        File.ReadLines($"/proc/{lab.Record.Node("m1").Daemon!.Pid}/net/dev")
            .Select(line => line.Split([' ', ':'], StringSplitOptions.RemoveEmptyEntries))
            .Where(fields => fields[0] == "eth0")
            .Sum(fields => long.Parse(fields[9], CultureInfo.InvariantCulture));

    private Task<double> ShellAsync(string script) => Bench.ShellAsync(lab, binary, folder, "exec >/dev/null; " + script);
}
