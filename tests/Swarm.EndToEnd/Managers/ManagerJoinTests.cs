using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Managers;

public sealed class ManagerJoinTests
{
    private const string Managers = "swarm node ls --filter role=manager --format '{{.Hostname}} {{.ManagerStatus}}'";

    [Fact]
    public async Task Managers_join_a_cluster_that_has_dropped_the_start_of_its_log()
    {
        await using var nodes = new ScriptedLab();
        await nodes.UpAsync(managers: 1, workers: 0);
        await nodes.RunAsync("head -c 1000000 /dev/urandom >mb; for i in $(seq 70); do swarm config create c mb; swarm config rm c; done");

        await nodes.RunAsync("swarm config create kept mb; lab add --manager; lab add --manager; lab kill m1");

        await nodes.ExpectAsync("on m3 config ls", "kept");
        Assert.Contains("installed the leader's snapshot", await nodes.RunAsync("lab logs m3"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Join_that_times_out_deletes_its_identity_only_if_the_leader_confirms_that_it_has_no_vote()
    {
        await using var nodes = new ScriptedLab();
        await nodes.UpAsync(managers: 1, workers: 2);
        await nodes.RunAsync("on w1 leave; on w2 leave; swarm node rm --force w1 w2");
        var join = $"join --token {await nodes.RunAsync("swarm swarm join-token -q manager")} {nodes.Lab.Address("m1")}";

        // Nothing listens on this port.
        var aborted = nodes.TryAsync($"on w1 {join} --advertise-addr {nodes.Lab.Address("w1")}:2378");
        var cutOff = nodes.TryAsync($"on w2 {join} --advertise-addr {nodes.Lab.Address("w2")}:2378");
        await nodes.ExpectAsync(Managers, "w2");
        await nodes.RunAsync("lab partition w2 / m1,w1");

        Assert.Contains("The join was aborted", (await aborted).Output, StringComparison.Ordinal);
        Assert.DoesNotContain("w1", await nodes.RunAsync(Managers), StringComparison.Ordinal);
        Assert.Contains("joined a swarm as a manager", await nodes.RunAsync($"on w1 {join}"), StringComparison.Ordinal);
        Assert.Contains("already part of a swarm", (await nodes.TryAsync($"on w1 {join}")).Output, StringComparison.Ordinal);
        Assert.Contains("continues in the background", (await cutOff).Output, StringComparison.Ordinal);
        Assert.Equal("active", await nodes.RunAsync("on w2 info --format '{{.Swarm.LocalNodeState}}'"));
    }
}
