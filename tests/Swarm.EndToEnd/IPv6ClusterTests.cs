namespace Swarm.EndToEnd;

public sealed class IPv6ClusterTests : IPv6Pair
{
    [Fact]
    public async Task Cluster_on_an_IPv6_address_needs_no_listen_address() =>
        Assert.Equal("[fd77::11]:5000", (await SwarmAsync("registry", "enable")).Output);

    [Fact]
    public async Task Task_of_a_worker_is_reached_through_the_manager()
    {
        Assert.Equal("fd77::12", await Worker.DockerOkAsync("info", "--format", "{{.Swarm.NodeAddr}}"));
        await Worker.DockerOkAsync("import", WorkerMachine.Image, "busybox");
        await Manager.DockerOkAsync(
            "service",
            "create",
            "--detach",
            "--no-resolve-image",
            "--name=web",
            "--constraint=node.role==worker",
            "--publish=8080:80",
            "--stop-grace-period=0s",
            "busybox",
            "sh",
            "-c",
            "echo welcome >index.html; echo started; exec busybox httpd -f"
        );

        await UntilAsync(() => Manager.DockerAsync("service", "logs", "--raw", "web"), "started");
        await UntilAsync(() => ManagerMachine.InsideAsync("curl", "-sm2", "127.0.0.1:8080"), "welcome");
        var exec = await SwarmAsync("exec", "web", "cat", "index.html");
        Assert.True(exec is { ExitCode: 0, Output: "welcome" }, exec.ToString());
        Assert.Matches(@"(?s)network +ok +connects to.*network +ok +connects to", (await SwarmAsync("doctor", "--all")).Output);
    }
}
