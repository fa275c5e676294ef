using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd;

/// <summary>The encryption of a whole cluster, and published ports behind the firewalls of its nodes.</summary>
public sealed class PublicNodeTests : IAsyncDisposable
{
    private const string Policy =
        "table inet owner { chain input { type filter hook input priority 0; policy drop; ct state established,related accept; "
        + "iifname lo accept; tcp dport 2377 accept; udp dport 4789 accept; }; }";

    private readonly ScriptedLab _lab = new();

    public ValueTask DisposeAsync() => _lab.DisposeAsync();

    [Fact]
    public async Task Firewall_of_a_node_keeps_a_new_port_closed_and_the_encryption_waiting_until_its_lines_are_typed()
    {
        await _lab.UpAsync(managers: 1, workers: 1);
        await _lab.ExpectAsync("swarm network encryption", "auto: ", "all nodes have private addresses");
        await _lab.RefuseAsync("swarm network encryption yes", "expected auto, on or off");
        await _lab.RunAsync($"lab shell w1 nft '{Policy}'");
        await _lab.ExpectAsync("on w1 create -p 9000:80 busybox true", "9000/tcp only if the firewall of the host allows it");
        const string line = "nft insert rule inet owner input tcp dport 8080 accept";
        await _lab.RunAsync("swarm service create -q --name web --constraint node.hostname==m1 busybox httpd -f -h /etc");
        await _lab.ExpectAsync(
            "swarm service update -d --publish-rm 80 web; swarm service update -d --publish-add 8080:80 web",
            "of w1",
            line
        );
        await _lab.ExpectAsync(Visit("m1"), "localhost");
        await _lab.RefuseAsync(Visit("w1"));
        await _lab.ExpectAsync("swarm doctor --all || true", "8080/tcp is closed to m1", "w1 reaches 8080/tcp");
        await _lab.RunAsync($"lab shell w1 {line}");
        await _lab.ExpectAsync(Visit("w1"), "localhost");

        await _lab.RunAsync("swarm network encryption on");
        await _lab.ExpectAsync("swarm doctor || true", "not encrypted yet", "no datagram of m1 reaches node w1", "UDP port 4790");
        await _lab.ExpectAsync(Visit("w1"), "localhost");
        await _lab.RunAsync("lab shell w1 nft 'flush chain inet owner input; add rule inet owner input udp dport != 4789 accept'");
        await _lab.RunAsync("lab shell w1 nft add rule inet owner input meta l4proto tcp accept");
        await _lab.ExpectAsync("swarm network encryption", "on: traffic between the nodes is encrypted");
        await _lab.ExpectAsync(Visit("w1"), "localhost");

        await _lab.RunAsync("lab shell w1 nft delete table inet owner");
        await _lab.ExpectAsync("swarm network encryption off", "off: ", "trusted");
        await _lab.ExpectAsync("lab shell w1 ss -Hlun sport = :4790 | wc -l", "0");
        await _lab.ExpectAsync(Visit("w1"), "localhost");
    }

    private string Visit(string node) =>
        $"nsenter --net={_lab.Outside.Namespace} curl -fsS -m 2 --noproxy '*' http://{_lab.AddressOf(node)}:8080/hosts";
}
