namespace Swarm.EndToEnd;

public sealed class IPv6ClusterTests
{
    [Fact]
    public async Task Cluster_on_an_IPv6_address_needs_no_listen_address()
    {
        await using var environment = await DaemonEnvironment.OpenAsync();
        Assert.Equal(0, (await environment.InsideAsync("ip", "address", "add", "fd77::11/64", "dev", "lo", "nodad")).ExitCode);
        await using var daemon = await DaemonProcess.RunAsync(environment, "a");
        await daemon.DockerOkAsync("swarm", "init", "--advertise-addr", "fd77::11");
        await daemon.UntilAsync("the node is ready", async () =>
            await daemon.DockerOkAsync("node", "ls", "--format", "{{.Status}}") == "Ready" ? "yes" : null
        );
        Assert.Equal("[fd77::11]:5000", (await Shell.RunAsync(LabFixture.Binary, ["-H", daemon.Host, "registry", "enable"])).Output);
    }
}
