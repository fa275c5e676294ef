using System.Globalization;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Benchmarks;

/// <summary>
/// Measures small requests to one task of nginx through the proxy, Traefik and Caddy, in turns. The peers run on the node, and reach the
/// task at a port that it publishes in host mode.
/// </summary>
internal sealed class ProxyBenchmark(LabApi lab, string binary, string folder)
{
    private const string Nginx = """
        daemon off; master_process off; user root root; pid /tmp/pid; events {}
        http { access_log off; keepalive_requests 100000000; server { listen 80; return 200 "Hello, world!"; } }
        """;

    private static readonly (string Name, int Http, int Https)[] Proxies =
    [
        ("Swarm", 80, 443),
        ("Traefik", 1080, 1443),
        ("Caddy", 2080, 2443),
    ];

    public static Task MeasureAsync(string binary, int runs, Results results) =>
        Bench.InLabAsync("bench-proxy", 1, 0, binary, lab => new ProxyBenchmark(lab, binary, Bench.Folder(lab)).RunAsync(runs, results));

    private async Task RunAsync(int runs, Results results)
    {
        await ConfigureAsync($"{lab.Address("m1")}:8000");
        using var traefik = new PeerProcess(
            lab,
            folder,
            "traefik --global.checknewversion=false --entrypoints.a.address=:1080 --entrypoints.b.address=:1443 "
                + "--providers.file.filename=routes.yaml"
        );
        using var caddy = new PeerProcess(lab, folder, "caddy run");
        foreach (var scheme in (string[])["http://plain.test", "https://secure.test"])
        {
            var rates = Proxies.ToDictionary(proxy => proxy.Name, _ => new List<double>());
            for (var run = 0; run <= runs; run++)
            {
                foreach (var (name, http, https) in Proxies)
                {
                    rates[name].Add(await RateAsync($"{scheme}:{(scheme.StartsWith("https", StringComparison.Ordinal) ? https : http)}/"));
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
            binary,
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
            binary,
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
}
