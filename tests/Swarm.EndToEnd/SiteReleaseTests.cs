using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd;

/// <summary>Releases that change the port of a site, with the real proxy and the filter of the ingress network.</summary>
public sealed class SiteReleaseTests : IAsyncLifetime
{
    private readonly ScriptedLab _lab = new();

    public async ValueTask InitializeAsync() => await _lab.UpAsync(managers: 1, workers: 1);

    public async ValueTask DisposeAsync() => await _lab.DisposeAsync();

    [Fact]
    public async Task Each_task_is_reached_on_the_port_of_its_revision_and_a_wrong_port_is_reported()
    {
        var visits = $"for n in 1 2 3 4; do nsenter --net={_lab.Outside.Namespace} curl -s -H 'Host: a.test' {_lab.AddressOf("m1")}; done";
        await _lab.RunAsync(
            """
            swarm service create -q --name web --replicas 2 --label swarm.http=http://a.test --label swarm.update.canary=1 -e PORT=80 \
                --update-monitor 1s --stop-signal KILL busybox sh -c 'echo "[$PORT]" >/tmp/index.html; exec httpd -f -p $PORT -h /tmp'
            swarm service update -q --env-add PORT=8080 --label-add swarm.http.port=8080 web
            """
        );
        await _lab.ExpectAsync(visits, "[80]", "[8080]");

        await _lab.RunAsync(
            "swarm service update -q --label-rm swarm.update.canary web; swarm service update -d --label-add swarm.http.port=81 web"
        );
        await _lab.ExpectAsync("swarm doctor", "site web answers no request: its tasks refuse connections on port 81");

        await _lab.RunAsync("swarm service rollback -q web");
        await _lab.ExpectAsync(visits, "[8080]");
        await _lab.ExpectAsync("echo $(swarm doctor | grep -c 'site web') findings", "0 findings");
    }
}
