namespace Swarm.EndToEnd.Inventory;

/// <summary>What `node rm --force` does to a node that still runs (docs/reference/availability.md).</summary>
public sealed class RemovedNodeTests
{
    [Fact]
    public async Task Removed_node_stops_its_tasks_and_keeps_their_volumes_even_if_it_was_cut_off()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 2);
        await lab.RunAsync(
            """
            swarm service create --name db --no-resolve-image --stop-signal KILL --mode global --constraint node.role==worker \
                --mount src=db,dst=/named --mount dst=/anonymous --health-cmd 'test -f /ready' --health-interval 1s \
                busybox sh -c 'echo started | tee -a /named/note /anonymous/note; touch /ready; exec sleep 9000'
            lab partition w2 / m1,w1
            swarm node rm --force w1 w2
            """
        );

        await lab.ExpectAsync(StateOn("w1"), "exited");
        await lab.RunAsync("lab kill --daemon-only w1; lab restart w1");
        Assert.Equal("running", await lab.RunAsync(StateOn("w2")));
        await lab.RunAsync("lab heal");
        await lab.ExpectAsync(StateOn("w2"), "exited");

        foreach (var node in new[] { "w1", "w2" })
        {
            Assert.Equal("exited", await lab.RunAsync(StateOn(node)));
            await lab.RunAsync($"on {node} leave --force");
            var read = $"for name in $(on {node} volume ls -q); do on {node} run --rm -v $name:/v busybox cat /v/note; done";
            Assert.Equal("started\nstarted", await lab.RunAsync(read));
        }
    }

    private static string StateOn(string node) => $"on {node} ps --all --format " + "'{{.State}}'";
}
