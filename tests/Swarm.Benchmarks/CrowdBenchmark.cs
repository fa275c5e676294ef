using System.Net;
using System.Net.Sockets;

namespace Swarm.Benchmarks;

/// <summary>
/// Sends 20,000 visitors who stay idle to a daemon with 1 GiB, while Chromium loads pages and a stream runs. Then all leave at once.
/// It fails if a page, the stream or the node's session does.
/// </summary>
internal sealed class CrowdBenchmark(Swarm.Lab.Lab lab, string binary, string folder)
{
    private const int Visitors = 20_000,
        PageFiles = 20;

    /// <summary>Starts the daemon in a cgroup below its node's, which the lab removes.</summary>
    private const string SmallNode = """
        #!/bin/bash
        set -e
        [[ $* =~ --cgroup-parent\ ([^ ]+) ]]
        group=/sys/fs/cgroup/memory limit=memory.limit_in_bytes
        [ -d $group ] || group=/sys/fs/cgroup limit=memory.max
        for name in ${BASH_REMATCH[1]//\// } daemon; do
            [ $limit != memory.max ] || echo +memory >$group/cgroup.subtree_control
            mkdir -p $group/$name && group+=/$name
        done
        echo 1G >$group/$limit
        echo $$ >$group/cgroup.procs
        """;

    private const string Site = """
        mkdir -p www/cgi-bin
        printf '#!/bin/sh\nsleep 0.2; echo "Content-Type: text/javascript"; echo; echo "document.title += 1"' >www/cgi-bin/file
        printf '#!/bin/sh\necho; while [ ! -e /www/end ]; do echo line; sleep 0.3; done; echo end' >www/cgi-bin/stream
        chmod +x www/cgi-bin/*
        "$0" service create -q --name web --label swarm.http=site.test --mount type=bind,src=$PWD/www,dst=/www,ro busybox httpd -fh /www
        """;

    private string Inside => PeerProcess.In(lab, "m1");

    public static async Task MeasureAsync(string binary, Results results)
    {
        var node = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(node, $"{SmallNode}\nexec '{binary}' \"$@\"");
            File.SetUnixFileMode(node, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            await new Contender("Swarm", binary, node, binary).InLabAsync("benchc", 1, 0, lab =>
                new CrowdBenchmark(lab, binary, Bench.Folder(lab)).RunAsync(results)
            );
        }
        finally
        {
            File.Delete(node);
        }
    }

    private async Task RunAsync(Results results)
    {
        await ShellAsync($"{Site}\nprintf '<script async src=cgi-bin/file?%s></script>' {{1..{PageFiles}}} >www/index.html");
        var stream = ShellAsync(
            $"{Inside} curl -skm 900 --noproxy '*' --resolve site.test:443:127.0.0.1 https://site.test/cgi-bin/stream | grep -x end"
        );
        var before = await Bench.RepeatAsync(3, _ => LoadPageAsync());
        await ShellAsync("\"$0\" service ps -q web >tasks");
        var logged = File.ReadAllLines(lab.Paths("m1").Log).Length;

        using var network = Linux.NetworkNamespace.Open($"/proc/{lab.Record.Node("m1").Daemon!.Pid}/ns/net");
        var coming = Task.Run(() => network.Run(Visit));
        List<double> during = [];
        while (!coming.IsCompleted || during.Count < 3)
        {
            during.Add(await LoadPageAsync());
        }

        var crowd = await coming;
        results.Add("idle connections that stay open", [crowd.Count], "");
        await ShellAsync("grep 'closes idle connections' <(\"$0\" doctor)");
        crowd.ForEach(visitor => visitor.Dispose());

        // The session is observed for longer than the leader waits for a heartbeat.
        await ShellAsync(
            "sleep 20; touch www/end; \"$0\" service ps -q web | cmp - tasks; "
                + $"! tail -n +{logged + 1} {lab.Paths("m1").Log} | grep -i session >&2"
        );
        await stream;
        results.Add("page of 20 files in a new browser, alone", before, "s");
        results.Add("the same while the visitors come", during, "s");
        results.Add("peak memory of the daemon (RSS)", [Bench.PeakMemory(lab, "m1")], "MiB");
    }

    /// <summary>Each visitor has its own address, and gets the redirect to HTTPS. Returns those whom the proxy has not closed.</summary>
    private static List<Socket> Visit()
    {
        var (open, answer) = (new Queue<Socket>(), new byte[4096]);
        for (var number = 0; number < Visitors; number++)
        {
            var visitor = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = 30_000 };
            visitor.Bind(new IPEndPoint(new IPAddress([127, 1, (byte)(number >> 8), (byte)number]), 0));
            visitor.Connect(IPAddress.Loopback, 80);
            visitor.Send("HEAD / HTTP/1.1\r\nHost: site.test\r\n\r\n"u8);
            if (visitor.Receive(answer) == 0)
            {
                throw new IOException($"visitor {number} got no answer");
            }

            open.Enqueue(visitor);
            while (open.Peek().Poll(0, SelectMode.SelectRead))
            {
                open.Dequeue().Dispose();
            }
        }

        return [.. open];
    }

    private Task<double> LoadPageAsync() =>
        ShellAsync(
            $"{Inside} timeout 120 chromium --headless --no-sandbox --no-proxy-server --ignore-certificate-errors --user-data-dir=browser "
                + "--host-resolver-rules='MAP site.test 127.0.0.1, MAP * ~NOTFOUND' --dump-dom https://site.test/ 2>/dev/null "
                + $"| grep -E '<title>1{{{PageFiles}}}<'"
        );

    private Task<double> ShellAsync(string script) => Bench.ShellAsync(lab, binary, folder, "exec >/dev/null; " + script);
}
