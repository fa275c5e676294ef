using System.Globalization;

namespace Swarm.EndToEnd;

/// <summary>Overlay networks: names, virtual addresses and published ports, while tasks and nodes change.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class OverlayTests(LabFixture lab) : IClassFixture<LabFixture>, IAsyncLifetime
{
    internal const int Port = 8080;

    /// <summary>Web server that returns its hostname and the client's address. On SIGTERM it finishes open requests first.</summary>
    private const string Server =
        "trap 'sleep 1; exit 0' TERM; mkdir -p /www/cgi-bin; printf '#!/bin/sh\\necho; echo $(hostname) $REMOTE_ADDR\\n' > "
        + "/www/cgi-bin/who; chmod +x /www/cgi-bin/who; "
        + "httpd -f -p 80 -h /www & wait";

    /// <summary>Health check for a listener on port 80. Without it, a task would get requests before its server is ready.</summary>
    private const string Listens = "grep -q ':0050 .* 0A ' /proc/net/tcp /proc/net/tcp6";

    public async ValueTask InitializeAsync() =>
        await lab.DockerOkAsync("m1", "network", "create", "--driver", "overlay", "--attachable", "front");

    public async ValueTask DisposeAsync()
    {
        await lab.MakeWholeAsync();
        await lab.DockerAsync("w1", "rm", "--force", "probe");
        await lab.UntilAsync("the network is removed", async () =>
            (await lab.DockerAsync("m1", "network", "rm", "front")) is var result
            && (result.ExitCode == 0 || result.Error.Contains("not found"))
                ? "yes"
                : null
        );
    }

    [Fact]
    public async Task Service_is_reachable_by_name_and_on_its_port_on_every_node()
    {
        await ServeAsync(lab, replicas: 3);
        await lab.DockerOkAsync("w1", "run", "--detach", "--name", "probe", "--network", "front", "--init", "busybox", "sleep", "infinity");
        var vip = (
            await lab.DockerOkAsync("m1", "service", "inspect", "web", "--format", "{{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}")
        )
            .Split(' ')
            .Select(cidr => cidr.Split('/')[0])
            .ToList();
        Assert.Contains(vip, (await ProbeAsync("nslookup", "web")).Contains);
        var tasks = await ProbeAsync("nslookup", "tasks.web");
        Assert.Equal(
            3,
            tasks.Split('\n').Count(line => line.StartsWith("Address:", StringComparison.Ordinal) && !line.Contains("127.0.0.11"))
        );
        var responders = new HashSet<string>();
        await lab.UntilAsync("all three tasks respond", async () =>
        {
            responders.Add(
                (await ProbeAsync("sh", "-c", "printf 'GET /cgi-bin/who HTTP/1.0\r\n\r\n' | nc -w 3 web 80 | tail -n 1")).Split(' ')[0]
            );
            return responders.Count == 3 ? "yes" : null;
        });

        using var m1 = Requests("m1");
        foreach (var node in lab.AllNodes)
        {
            // The client's address, such as [::ffff:10.77.0.11].
            Assert.EndsWith($":{AddressOf("m1")}]", await m1.GetAsync(AddressOf(node), Port, "/cgi-bin/who"), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Renamed_container_resolves_by_its_new_name_on_every_node()
    {
        await lab.DockerOkAsync(
            "w1",
            "run",
            "--detach",
            "--name",
            "probe",
            "--network",
            "front",
            "--network-alias",
            "kept",
            "--init",
            "busybox",
            "sleep",
            "infinity"
        );
        await lab.DockerOkAsync(
            "w2",
            "run",
            "--detach",
            "--rm",
            "--name",
            "asker",
            "--network",
            "front",
            "--init",
            "busybox",
            "sleep",
            "infinity"
        );
        try
        {
            await lab.UntilAsync("the container's name resolves", () => ResolveAsync("w2", "asker", "probe"));
            await lab.DockerOkAsync("w1", "rename", "probe", "other");
            Assert.Equal("found", await ResolveAsync("w1", "other", "other"));
            Assert.Null(await ResolveAsync("w1", "other", "probe"));
            await lab.UntilAsync("the new name resolves", () => ResolveAsync("w2", "asker", "other"));
            Assert.Null(await ResolveAsync("w2", "asker", "probe"));
            Assert.Equal("found", await ResolveAsync("w2", "asker", "kept"));

            await lab.Lab.KillAsync(lab.Managers, daemonOnly: true, CancellationToken.None);
            await lab.DockerOkAsync("w1", "rename", "other", "probe");
            await lab.Lab.RestartAsync(lab.Managers, CancellationToken.None);
            await lab.UntilAsync("the first name resolves again", () => ResolveAsync("w2", "asker", "probe"));
            Assert.Null(await ResolveAsync("w2", "asker", "other"));
        }
        finally
        {
            await lab.DockerAsync("w1", "rm", "--force", "other");
            await lab.DockerAsync("w2", "rm", "--force", "asker");
        }
    }

    [Fact]
    public async Task Reconnecting_a_stopped_container_replaces_its_network_settings()
    {
        await lab.DockerOkAsync("w1", "create", "--name", "probe", "--network", "front", "--init", "busybox", "sleep", "infinity");
        await lab.DockerOkAsync("w1", "network", "connect", "--alias", "aaa", "front", "probe");
        await lab.DockerOkAsync("w1", "start", "probe");
        var twice = await lab.DockerAsync("w1", "network", "connect", "front", "probe");
        Assert.Contains("probe is already attached to network front", twice.Error, StringComparison.Ordinal);
        const string aliases = "{{.NetworkSettings.Networks.front.Aliases}}";
        var id = (await lab.DockerOkAsync("w1", "inspect", "--format", "{{.Id}}", "probe"))[..12];
        Assert.Equal("[aaa]", await lab.DockerOkAsync("w1", "inspect", "--format", aliases, "probe"));
        var older = await Shell.RunAsync(
            "docker",
            ["inspect", "--format", aliases, "probe"],
            ("DOCKER_HOST", lab.Host.Paths(lab.Name, "w1").DockerHost),
            ("DOCKER_API_VERSION", "1.43")
        );
        Assert.Equal($"[aaa {id}]", older.Output.Trim());
        Assert.Equal("found", await ResolveAsync("w1", "probe", "aaa"));
    }

    [Fact]
    public async Task Published_port_works_after_the_death_of_a_worker()
    {
        await ServeAsync(lab, replicas: 4, "--constraint", "node.role==worker", "--update-monitor=1ms");
        await lab.Lab.KillAsync(["w2"], daemonOnly: false, CancellationToken.None);
        using var m1 = Requests("m1");
        await lab.UntilAsync("twenty consecutive requests succeed", async () =>
        {
            for (var request = 0; request < 20; request++)
            {
                try
                {
                    await m1.GetAsync(AddressOf("m2"), Port, "/cgi-bin/who");
                }
                catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException)
                {
                    return null;
                }
            }

            return "answered";
        });
        var w2 = await lab.DockerOkAsync("m1", "node", "inspect", "w2", "--format", "{{.ID}}");
        await lab.RunningAsync("m1", "web", 4, task => task.NodeID != w2);
    }

    internal static async Task ServeAsync(LabFixture lab, int replicas, params string[] flags)
    {
        await lab.DockerOkAsync(
            "m1",
            [
                "service",
                "create",
                "--quiet",
                "--name",
                "web",
                "--replicas",
                replicas.ToString(CultureInfo.InvariantCulture),
                "--network",
                "front",
                "--publish",
                $"{Port}:80",
                "--update-delay",
                "0s",
                "--health-cmd",
                Listens,
                "--health-interval",
                "200ms",
                .. flags,
                "busybox",
                "sh",
                "-c",
                Server,
            ]
        );
        await lab.RunningAsync("m1", "web", replicas);
    }

    private Task<string> ProbeAsync(params string[] command) => lab.DockerOkAsync("w1", ["exec", "probe", .. command]);

    private async Task<string?> ResolveAsync(string node, string container, string name) =>
        (await lab.DockerAsync(node, "exec", container, "nslookup", "-type=a", name)).ExitCode == 0 ? "found" : null;

    private string AddressOf(string node) => lab.Lab.Endpoints().Single(one => one.Node == node).Address;

    private NodeRequests Requests(string node) => new("/run/netns/" + lab.Lab.Paths(node).Namespace);
}
