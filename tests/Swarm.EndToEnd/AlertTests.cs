using Swarm.EndToEnd.Inventory;
using Swarm.EndToEnd.Outside;

namespace Swarm.EndToEnd;

/// <summary>Alerts reach Debian's Alertmanager, and mocks of the other receivers, in a lab's network.</summary>
[Trait(Needs.Name, Needs.Tools)]
public sealed class AlertTests : IAsyncLifetime
{
    private static readonly string[] Chats = ["slack", "discord", "ntfy"];

    private Receivers? _receivers;

    private ScriptedLab Nodes { get; } = new();

    private string Address => Nodes.Outside.Address;

    public async ValueTask InitializeAsync()
    {
        await Nodes.UpAsync(managers: 3, workers: 0);
        _receivers = Receivers.Start(Nodes);
        await Nodes.ExpectAsync($"lab shell m1 curl -s --noproxy '*' http://{Address}:9093/-/ready", "OK");
    }

    public async ValueTask DisposeAsync()
    {
        await StopReceiversAsync();
        await Nodes.DisposeAsync();
    }

    [Fact]
    [Trait(Needs.Name, Needs.Night)]
    public async Task A_lost_leader_and_a_bad_update_reach_all_receivers_without_output_or_variables()
    {
        await Nodes.RunAsync(
            $"""
            printf '\357\273\277http://{Address}:8000/slack/SECRET\r\n' | swarm alert add slack slack
            echo http://{Address}:8000/discord/SECRET | swarm alert add discord discord
            echo http://:SECRET%40@{Address}:8000/ntfy/shop | swarm alert add ntfy ntfy
            echo http://{Address}:9093 | swarm alert add alertmanager alertmanager
            echo http://{Address}:8000/alive | swarm alert add ping ping
            swarm service create -q --name web --constraint node.hostname==m2 --stop-signal KILL --update-monitor 1s busybox sleep 999
            swarm service update -d --update-monitor 1m --env-add KEY=PRIVATE --args 'sh -c "echo OUTPUT $KEY; exit 3"' web
            lab kill m1
            """
        );
        Nodes.Manager = "m2";
        await ExpectEverywhereAsync("the update of service web is paused");
        await Nodes.ExpectAsync("swarm doctor", "OUTPUT");
        await ExpectEverywhereAsync("node m1 is down");
        await ExpectEverywhereAsync("a task exited with status 3");
        await Nodes.ExpectAsync("swarm alert ls; cat ping.log", "node m1 is down", "/alive");

        await Nodes.RunAsync("lab restart m1; swarm service rm web");
        await Nodes.ExpectAsync("cat alertmanager.log", "resolved: node m1", "resolved: the update", "resolved: service web");
        await Nodes.ExpectAsync("grep -l 'RESOLVED.*node m1' *.log", Chats);
        Assert.DoesNotMatch("OUTPUT|PRIVATE", await Nodes.RunAsync("cat *.log"));
    }

    [Fact]
    public async Task A_url_shows_nowhere_and_is_not_redirected()
    {
        var url = $"http://{Address}:8000/moved/SECRET";
        var output = await Nodes.RunAsync(
            $"""
            set +e; exec </dev/null
            echo {url} | swarm alert add moved slack
            echo {url} | swarm alert add moved discord
            echo {url} | swarm alert add other mail
            echo {url} | swarm alert add {url} slack
            echo ftp://SECRET | swarm alert add other slack
            swarm alert add other slack {url}
            swarm alert rm {url}
            echo http://{Address}:1/SECRET | swarm alert add dead ping
            echo http://{Address}:9093 | swarm alert add good alertmanager
            swarm alert test moved dead good || echo the test failed
            """
        );
        Assert.Matches(
            "(?s)exists.*one of slack.*letters.*must begin.*standard input.*letters.*redirect.*no connection.*good accepted.*failed",
            output
        );
        await Nodes.ExpectAsync("cat alertmanager.log", "firing: This is a test");
        await Nodes.ExpectAsync("swarm alert mute 1h; swarm alert ls", "the receiver dead accepts no connection", "muted until");
        var shown = await Nodes.RunAsync("swarm alert ls; swarm audit; swarm info; swarm node inspect m1; lab logs m1");
        Assert.Contains("name=moved", shown);
        Assert.DoesNotContain("SECRET", output + shown);
        await Nodes.RunAsync($"test ! -e slack.log; ! grep -rq moved/SECRET {Nodes.Lab.Paths("m1").Data}");

        await Nodes.ExpectAsync("swarm alert backup-age 1h; swarm node ls", "no complete backup is recorded");
        await Nodes.RunAsync("mkdir sets; swarm backup sets --all");
        await Nodes.ExpectAsync("swarm node ls 2>&1 | grep -c backup", "0");
        await StopReceiversAsync();
        await Nodes.UpAsync(managers: 1, workers: 0);
        Assert.Contains("add moved, dead, good again", await Nodes.RunAsync("swarm restore sets --all"));
    }

    private Task<string> ExpectEverywhereAsync(string text) =>
        Waiting.UntilAsync(
            $"all receivers have \"{text}\"",
            async () =>
            {
                var files = (await Nodes.TryAsync($"grep -l '{text}' *.log")).Output;
                return Chats.Append("alertmanager").All(files.Contains) ? files : null;
            },
            () => string.Concat(Directory.GetFiles(Nodes.Folder, "*.log").Select(File.ReadAllText)),
            seconds: 90
        );

    /// <summary>Must precede the end of the lab, which would kill and reap them.</summary>
    private async Task StopReceiversAsync()
    {
        await using var running = _receivers;
        _receivers = null;
    }
}
