using System.Net;
using System.Text.RegularExpressions;
using Swarm.EndToEnd.Inventory;
using Swarm.EndToEnd.Released;

namespace Swarm.EndToEnd.Guards;

/// <summary>What a task learns through the socket that only reads. Each text that it must not get has the word MARK.</summary>
public sealed class ReaderTests : IAsyncLifetime
{
    private const string Project = """
        services:
          reader:
            image: busybox
            user: nobody
            command: httpd -f
            volumes: [/run/swarm/read.sock:/d.sock]
            deploy: {}
          app:
            image: marked
            entrypoint: [sh, -c]
            command: ['echo MARK-log; echo MARK-file > /tmp/MARK-name; exec httpd -f -r MARK-argument']
            environment: [MARK_NAME=MARK-variable]
            working_dir: /MARK-directory
            healthcheck: {test: echo MARK-health, interval: 1h, start_period: 1h, start_interval: 200ms}
            logging: {driver: json-file, options: {tag: MARK-tag}}
            extra_hosts: ['MARK-host:192.0.2.1']
            dns_search: [MARK-search]
            dns_opt: [MARK-option]
            secrets: [{source: key, target: MARK-secret-path}]
            configs: [{source: settings, target: /MARK-config-path}]
            volumes: ['data:/MARK-mount', './sent:/MARK-sent:ro']
            networks: {default: {driver_opts: {MARK-key: MARK-endpoint}}}
            ports: [8080:80]
            labels: {shown: container-label}
            deploy: {labels: {shown: service-label}, placement: {constraints: [node.labels.zone != MARK-constraint]}}
          failing:
            image: busybox
            command: [sh, -c, 'echo MARK-output; exit 3']
            deploy: {restart_policy: {condition: none}}
          rejected:
            image: busybox
            entrypoint: /MARK-program
            deploy: {restart_policy: {condition: none}}
        networks: {default: {driver_opts: {MARK-key: MARK-network}}}
        volumes: {data: {driver_opts: {type: tmpfs, device: MARK-device}}}
        secrets: {key: {file: sent}}
        configs: {settings: {content: MARK-config}}
        """;

    private const string Planting = """
        echo MARK-content > sent
        printf 'FROM busybox\nENV A=MARK-image\nRUN echo MARK-step\nCMD MARK-command' | swarm build -qt marked -
        swarm stack deploy --detach --resolve-image never --message MARK-message shop
        swarm update --autolock
        swarm run -d --name plain -e A=MARK-plain --annotation a=MARK-annotation -v /etc:/MARK-bind:ro busybox httpd -f -r MARK-plain
        swarm exec -e A=MARK-exec plain echo MARK-exec
        swarm cp sent plain:/tmp/MARK-copy
        """;

    private readonly ScriptedLab _lab = new();

    public async ValueTask InitializeAsync()
    {
        await _lab.UpAsync(managers: 1, workers: 0);
        await File.WriteAllTextAsync($"{_lab.Folder}/compose.yaml", Project);
    }

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Reader_gets_names_and_labels_and_nothing_else_from_any_route()
    {
        await _lab.RunAsync(Planting);
        await _lab.ExpectAsync("swarm stack ps --no-trunc shop", "MARK-program", "non-zero exit (3)");
        await _lab.ExpectAsync("swarm service ls", "shop_app        replicated   1/1", "shop_reader     replicated   1/1");
        await _lab.RunAsync("swarm service update --detach --env-add B=MARK-later shop_failing");
        var socket = $"unix:///proc/{await _lab.RunAsync("swarm inspect -f {{.State.Pid}} $(swarm ps -qf name=shop_reader)")}/root/d.sock";

        var tokens = await _lab.RunAsync("swarm join-token -q manager; swarm join-token -q worker; swarm unlock-key -q");
        var ids = await _lab.RunAsync(
            "swarm ps -aq; swarm service ls -q; swarm stack ps -q shop; swarm node ls -q; swarm network ls -q; swarm volume ls -q;"
                + "swarm secret ls -q; swarm config ls -q; echo marked shop"
        );
        using HttpClient reader = UnixHttp.Open(socket),
            root = UnixHttp.Open(_lab.HostOf("m1"));
        var (seen, whole, answered) = ("", "", new SortedSet<string>());
        foreach (var (method, route) in PromisedRouteTests.Routes())
        {
            foreach (var path in ids.Split('\n', ' ').Select(id => Regex.Replace(route, "{.*?}", id)).Distinct())
            {
                var url = $"/v1.44{path}?all=1&size=1&status=1&verbose=1&insertDefaults=1&stream=0&one-shot=1&since=1&until=0s&path=/tmp";
                using var response = await reader.SendAsync(new(method, url));
                seen += $"{response.Headers}{await response.Content.ReadAsStringAsync()}";
                if (response.StatusCode == HttpStatusCode.OK)
                {
                    answered.Add($"{method} {route}");
                    whole += await root.GetStringAsync(url);
                }
            }
        }

        Assert.Equal(19, answered.Count(route => route.StartsWith("GET", StringComparison.Ordinal) || route == "HEAD /_ping"));
        Assert.Equal(19, answered.Count);
        Assert.InRange(Marks(whole).Count, 20, 100);
        Assert.Empty(Marks(seen));
        Assert.All(tokens.Split('\n').Append("BEGIN "), token => Assert.DoesNotContain(token, seen));
        Assert.All(["service-label", "container-label", "health_status: healthy"], shown => Assert.Contains(shown, seen));

        // Any user of the container may connect, and both clients list as they do with the full socket.
        Assert.Equal("srw-rw-rw-", await _lab.RunAsync("swarm exec shop_reader stat -c %A /d.sock"));
        const string lists = """
            $c service ls --format '{{.Name}} {{.Mode}} {{.Image}} {{.Ports}}'; $c stack ls; $c network ls; $c volume ls
            $c service ps --format '{{.Name}} {{.Node}} {{.DesiredState}}' shop_app; $c node ls --format '{{.Hostname}} {{.ManagerStatus}}'
            $c ps -f status=running --format '{{.Names}} {{.Image}}'; $c images --format '{{.Repository}} {{.Size}}'
            """;
        foreach (var client in (string[])["swarm", "docker"])
        {
            Assert.Equal(await _lab.RunAsync($"c={client}; {lists}"), await _lab.RunAsync($"c='{client} -H {socket}'; {lists}"));
            await _lab.RefuseAsync($"{client} -H {socket} service rm shop_app", "this socket only lists and describes");
        }

        await _lab.RunAsync("swarm update --autolock=false; lab kill --daemon-only m1; lab restart m1");
        await _lab.ExpectAsync($"swarm -H {socket} service ls", "shop_app");
        await _lab.RefuseAsync($"swarm -H {socket} secret ls", "this socket only lists and describes");
    }

    private static List<string> Marks(string text) => [.. Regex.Matches(text, @"MARK[\w-]*").Select(match => match.Value).Distinct()];
}
