using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures small requests to one task of nginx through the proxy, Traefik and Caddy, in turns. The peers run on the node, and reach the
/// task at a port that it publishes in host mode. An earlier Swarm takes its turns in a lab of its own. Private sites have no peer.
/// </summary>
internal sealed class ProxyBenchmark(LabApi lab, Contender contender, string folder)
{
    private const string Nginx = """
        daemon off; master_process off; user root root; pid /tmp/pid; events {}
        http { access_log off; keepalive_requests 100000000; server { listen 80; return 200 "Hello, world!"; } }
        """;

    private const string NginxTask = """
        --config nginx --mount type=bind,src=/usr,dst=/host,ro busybox sh -c \
            'mkdir -p /var/lib/nginx; cd /host/lib/$(uname -m)-linux-gnu; exec ./ld-linux* --library-path . /host/sbin/nginx -c /nginx'
        """;

    private const string NoHeader = "Accept: */*";

    private Proxy Own => new(contender.Name, this, 80, 443);

    public static Task MeasureAsync(IReadOnlyList<Contender> contenders, int runs, Results results)
    {
        return AddLabAsync([]);

        Task AddLabAsync(List<ProxyBenchmark> labs)
        {
            if (labs.Count == contenders.Count)
            {
                return labs[0].RunAsync(labs.Select(one => one.Own), runs, results);
            }

            var next = contenders[labs.Count];
            return next.InLabAsync($"bench-proxy{labs.Count}", 1, 0, async started =>
            {
                var added = new ProxyBenchmark(started, next, Bench.Folder(started));
                await added.ConfigureAsync($"{started.Address("m1")}:8000");
                await AddLabAsync([.. labs, added]);
            });
        }
    }

    private async Task RunAsync(IEnumerable<Proxy> ours, int runs, Results results)
    {
        Proxy[] proxies = [.. ours, new("Traefik", this, 1080, 1443), new("Caddy", this, 2080, 2443)];
        using var traefik = new PeerProcess(
            lab,
            folder,
            "traefik --global.checknewversion=false --entrypoints.a.address=:1080 --entrypoints.b.address=:1443 "
                + "--providers.file.filename=routes.yaml"
        );
        using var caddy = new PeerProcess(lab, folder, "caddy run");
        foreach (var scheme in (string[])["http://plain.test", "https://secure.test"])
        {
            var rates = proxies.ToDictionary(proxy => proxy.Name, _ => new List<double>());
            for (var run = 0; run <= runs; run++)
            {
                foreach (var (name, host, http, https) in proxies)
                {
                    var port = scheme.StartsWith("https", StringComparison.Ordinal) ? https : http;
                    rates[name].Add(await host.RateAsync($"{scheme}:{port}/"));
                }
            }

            // The first run warms up.
            foreach (var (name, samples) in rates)
            {
                results.Add($"small requests to {scheme}", samples[1..], "/s", name);
            }
        }

        await MeasurePrivateAsync(runs, results);
    }

    /// <summary>The flood comes from another address. Each of its connections sends one new password after another.</summary>
    private async Task MeasurePrivateAsync(int runs, Results results)
    {
        await Bench.ShellAsync(
            lab,
            contender.Client,
            folder,
            $$"""
            exec >/dev/null
            echo ann:password | "$0" secret create staff -
            "$0" service create -q --name private --label swarm.http=private.test --label swarm.http.users=staff \
                --label swarm.http.allow=10.0.0.0/8,127.0.0.1 {{NginxTask}}
            echo 127.0.0.1 private.test >>hosts
            echo '{{lab.Address("m1")}} private.test' >flood-hosts
            echo 'n = 0; function request() n = n + 1
                return wrk.format(nil, nil, {Authorization = string.format("Basic YW5uOngx%08d", n)}) end' >flood.lua
            """
        );
        const string login = "Authorization: Basic YW5uOnBhc3N3b3Jk";
        (string Name, string Url, string Header, bool IsFlooded)[] cases =
        [
            ("an open site", "https://secure.test/", NoHeader, false),
            ("a site with addresses and users", "https://private.test/", login, false),
            ("the open site beside a flood of wrong passwords", "https://secure.test/", NoHeader, true),
            ("the private site during that flood", "https://private.test/", login, true),
        ];
        var rates = cases.ToDictionary(one => one.Name, _ => new List<double>());
        for (var run = 0; run <= runs; run++)
        {
            foreach (var (name, url, header, isFlooded) in cases)
            {
                rates[name].Add(await RateAsync(url, header, isFlooded));
            }
        }

        foreach (var (name, samples) in rates)
        {
            results.Add($"small requests to {name}", samples[1..], "/s", contender.Name);
        }
    }

    private Task ConfigureAsync(string task) =>
        Bench.ShellAsync(
            lab,
            contender.Client,
            folder,
            $$"""
            exec >/dev/null
            {{PeerProcess.MakeCertificate}}
            echo 127.0.0.1 plain.test secure.test >hosts
            cat cert.pem key.pem | "$0" secret create --label swarm.http.certificate own -
            echo '{{Nginx}}' | "$0" config create nginx -
            "$0" service create -q --name web --label swarm.http=http://plain.test,secure.test \
                --publish mode=host,published=8000,target=80 {{NginxTask}}
            echo 'tls: { certificates: [ { certFile: cert.pem, keyFile: key.pem } ] }
            http:
              routers:
                a: { rule: "Host(`plain.test`)", service: web }
                b: { rule: "Host(`secure.test`)", service: web, tls: {} }
              services: { web: { loadBalancer: { servers: [ { url: "http://{{task}}" } ] } } }' >routes.yaml
            printf '%s\n' '{' 'admin off' 'auto_https off' '}' 'http://plain.test:2080 {' 'reverse_proxy {{task}}' '}' \
                'https://secure.test:2443 {' 'tls cert.pem key.pem' 'reverse_proxy {{task}}' '}' >Caddyfile
            """
        );

    /// <summary>wrk takes the server name from its URL, so it gets a hosts file of its own.</summary>
    private async Task<double> RateAsync(string url, string header = NoHeader, bool isFlooded = false)
    {
        // The flood's 256 handshakes take seconds on a slow machine, and are not part of the guessing.
        var flood = $"""
            {PeerProcess.In(lab, "m1")} unshare --mount sh -ec 'mount --bind flood-hosts /etc/hosts
                wrk -t1 -c256 -d10s -s flood.lua https://private.test/' >flood.txt &
            sleep 5
            """;
        await Bench.ShellAsync(
            lab,
            contender.Client,
            folder,
            $"""
            {(isFlooded ? flood : "")}
            {PeerProcess.In(lab, "m1")} unshare --mount sh -ec 'mount --bind hosts /etc/hosts
                curl -skf --noproxy "*" --retry 5 --retry-all-errors -H "{header}" {url} | grep -q Hello
                wrk -t1 -c32 -d3s -H "{header}" {url}' >wrk.txt
            wait
            {(isFlooded ? "grep -q Non-2xx flood.txt" : "")}
            ! grep -E 'Non-2xx|errors' wrk.txt >&2
            """
        );
        var line = File.ReadLines(Path.Combine(folder, "wrk.txt")).Single(one => one.StartsWith("Requests/sec:", StringComparison.Ordinal));
        return double.Parse(line.Split(':')[1], CultureInfo.InvariantCulture);
    }

    private sealed record Proxy(string Name, ProxyBenchmark Host, int Http, int Https);
}
