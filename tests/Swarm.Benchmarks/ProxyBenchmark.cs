using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures small requests to one task of nginx through the proxy, Traefik and Caddy, in turns. The peers run on the node, and reach the
/// task at a port that it publishes in host mode. An earlier Swarm takes its turns in a lab of its own.
/// </summary>
internal sealed class ProxyBenchmark(LabApi lab, Contender contender, string folder)
{
    private const string Nginx = """
        daemon off; master_process off; user root root; pid /tmp/pid; events {}
        http { access_log off; keepalive_requests 100000000; server { listen 80; return 200 "Hello, world!"; } }
        """;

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
            "$0" service create -q --name web --label swarm.http=http://plain.test,secure.test --config nginx \
                --publish mode=host,published=8000,target=80 --mount type=bind,src=/usr,dst=/host,ro busybox sh -c \
                'mkdir -p /var/lib/nginx; cd /host/lib/$(uname -m)-linux-gnu; exec ./ld-linux* --library-path . /host/sbin/nginx -c /nginx'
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
    private async Task<double> RateAsync(string url)
    {
        await Bench.ShellAsync(
            lab,
            contender.Client,
            folder,
            $"""
            {PeerProcess.In(lab, "m1")} unshare --mount sh -ec 'mount --bind hosts /etc/hosts
                curl -skf --noproxy "*" --retry 5 --retry-all-errors {url} | grep -q Hello
                wrk -t1 -c32 -d3s {url}' >wrk.txt
            ! grep -E 'Non-2xx|errors' wrk.txt >&2
            """
        );
        var line = File.ReadLines(Path.Combine(folder, "wrk.txt")).Single(one => one.StartsWith("Requests/sec:", StringComparison.Ordinal));
        return double.Parse(line.Split(':')[1], CultureInfo.InvariantCulture);
    }

    private sealed record Proxy(string Name, ProxyBenchmark Host, int Http, int Https);
}
