namespace Swarm.EndToEnd;

/// <summary>The managers learn of changes to a node's network while its daemon runs.</summary>
public sealed class HostChangeTests : IPv6Pair
{
    [Fact]
    public async Task Overlap_and_mtu_follow_the_routes_addresses_and_links_of_a_worker()
    {
        await Manager.DockerOkAsync("network", "create", "-d", "overlay", "--subnet", "10.9.1.0/24", "back");
        (string Change, string Event)[] steps =
        [
            ($"route add 10.9.0.0/16 dev {Link}", "condition overlap"),
            ($"route delete 10.9.0.0/16 dev {Link}", "condition_cleared overlap"),
            ($"link set {Link} mtu 1400", "condition mtu"),
            ($"link set {Link} mtu 1500", "condition_cleared mtu"),
            ($"address add 10.9.1.7/24 dev {Link}", "condition overlap"),
            ($"address delete 10.9.1.7/24 dev {Link}", "condition_cleared overlap"),
        ];
        List<string> expected = [];
        foreach (var step in steps)
        {
            await IpAsync(WorkerMachine, step.Change);
            expected.Add(step.Event);
            await UntilAsync(EventsAsync, string.Join('\n', expected));
        }
    }

    private Task<ShellResult> EventsAsync() =>
        Manager.DockerAsync(
            "events",
            "--since=1h",
            "--until=0s",
            "--filter=event=condition",
            "--filter=event=condition_cleared",
            "--format={{.Action}} {{.Actor.Attributes.topic}}"
        );
}
