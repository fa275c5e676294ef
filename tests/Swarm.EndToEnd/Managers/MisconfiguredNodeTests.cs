namespace Swarm.EndToEnd.Managers;

/// <summary>Daemons with wrong settings, in a network that has only loopback.</summary>
public sealed class MisconfiguredNodeTests : IAsyncLifetime
{
    private const string First = "127.0.0.1:2377";

    private DaemonEnvironment _environment = null!;

    public async ValueTask InitializeAsync() => _environment = await DaemonEnvironment.OpenAsync();

    public ValueTask DisposeAsync() => _environment.DisposeAsync();

    [Fact]
    public async Task Manager_with_a_wrong_environment_runs_and_says_what_is_wrong()
    {
        await File.WriteAllTextAsync($"{_environment.Folder}/config.json", "{");
        _environment.Prefix =
        [
            "env",
            "OTEL_EXPORTER_OTLP_ENDPOINT=collector",
            $"DOCKER_CONFIG={_environment.Folder}",
            "setpriv",
            "--bounding-set=-net_raw",
        ];
        await using var manager = await FoundAsync();
        await ExpectAsync(manager, "doctor", "traces are off");
        await ExpectAsync(manager, "doctor", "neither sends nor answers probes");

        const string Create = "service create -d --replicas 0 --no-resolve-image --label swarm.update=digest";
        await manager.DockerOkAsync($"{Create} --name open 127.0.0.1:5000/shop".Split());
        await manager.DockerOkAsync($"{Create} --name private --label swarm.update.credentials=manager 127.0.0.1:5000/shop".Split());
        await ExpectAsync(manager, "autoupdate check open", "refused");
        await ExpectAsync(manager, "autoupdate check private", "config.json");
    }

    [Fact]
    public async Task Refused_commands_name_the_cause_and_leave_a_node_that_can_join()
    {
        await using var manager = await FoundAsync();
        await using var other = await DaemonProcess.RunAsync(_environment, "b", "--bridge", "none");
        var outdated = await manager.DockerOkAsync("swarm", "join-token", "-q", "worker");
        var token = await manager.DockerOkAsync("swarm", "join-token", "-q", "--rotate", "worker");

        await ExpectAsync(other, $"init --listen-addr {First}", "already in use");
        await ExpectAsync(other, $"join --token {token} 192.0.2.1", "specify one with --advertise-addr");
        await ExpectAsync(other, $"join --token {outdated} --listen-addr 127.0.0.1:2378 {First}", "valid join token");
        await ExpectAsync(other, $"join --token {token} --listen-addr 127.0.0.1:2378 {First}", "joined");
        await ExpectAsync(other, "peer add 127.0.0.1:2379", "no manager of this swarm responds");
        await ExpectAsync(manager, $"leader transfer {await other.DockerOkAsync("info", "-f", "{{.Swarm.NodeID}}")}", "not a manager");

        await other.StopAsync();
        await using var restarted = await DaemonProcess.RunAsync(_environment, "b", "--bridge", "none", "--peer", "127.0.0.1:2379");
        await restarted.UntilAsync("the log names the peer", () => Task.FromResult(restarted.Log.Contains("127.0.0.1:2379") ? "" : null));
    }

    [Fact]
    public async Task Leader_stops_although_no_successor_stands_for_election()
    {
        await using var leader = await FoundAsync();
        await using var slow = await DaemonProcess.RunAsync(_environment, "b", "--bridge", "none", "--swarm-raft-election-tick", "2000");
        var token = await leader.DockerOkAsync("swarm", "join-token", "-q", "manager");
        await ExpectAsync(slow, $"join --token {token} --listen-addr 127.0.0.1:2378 {First}", "joined");

        Assert.Equal(0, await leader.StopAsync());
    }

    [Fact]
    public async Task Recovery_on_a_port_that_is_taken_is_not_repeated_unasked()
    {
        await using var holder = await FoundAsync();
        await using var manager = await DaemonProcess.RunAsync(_environment, "b", "--bridge", "none");
        await manager.DockerOkAsync("swarm", "init", "--listen-addr", "127.0.0.1:2378", "--data-path-port", "4788");
        await ExpectAsync(manager, $"init --force-new-cluster --listen-addr {First} --advertise-addr {First}", "already in use");
        await manager.StopAsync();

        await using var restarted = await DaemonProcess.RunAsync(_environment, "b", "--bridge", "none");
        await ExpectAsync(restarted, "node ls", "Leader");
        Assert.DoesNotContain("Recovering", restarted.Log);
    }

    private async Task<DaemonProcess> FoundAsync()
    {
        // A busy machine must not cost it the leadership.
        var daemon = await DaemonProcess.RunAsync(_environment, "a", "--swarm-raft-election-tick", "40");
        await daemon.DockerOkAsync("swarm", "init", "--listen-addr", First);
        return daemon;
    }

    private static Task<string> ExpectAsync(DaemonProcess daemon, string command, string text)
    {
        var output = "";
        return Waiting.UntilAsync(
            $"{command} prints {text}",
            async () =>
            {
                output = $"{await Shell.RunAsync(LabFixture.Binary, command.Split(), ("DOCKER_HOST", daemon.Host))}";
                return output.Contains(text) ? output : null;
            },
            () => output
        );
    }
}
