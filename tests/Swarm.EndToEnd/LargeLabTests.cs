using Swarm.Lab;
using Swarm.Linux;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>Uses the smallest lab whose nodes have mount tables of their own.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class LargeLabTests
{
    private const string Name = "e2e-large";
    private readonly LabHost _host = LabHost.Default(TimeProvider.System);

    [Fact]
    public async Task Node_has_only_its_own_containers_mounted_and_keeps_them_when_its_daemon_is_killed()
    {
        var options = new LabOptions
        {
            Name = Name,
            Managers = 1,
            Workers = 16,
            Binary = LabFixture.Binary,
            Offline = true,
        };
        var lab = await LabApi.UpAsync(_host, options, _ => { }, CancellationToken.None);
        try
        {
            await DockerAsync("w1", "run", "-d", "--name", "kept", "busybox", "sh", "-c", "echo before >/file; sleep infinity");
            var root = await DockerAsync("w1", "inspect", "-f", "{{.GraphDriver.Data.MergedDir}}", "kept");
            Assert.Contains(MountInfo.Read(), mount => mount.Target == root);
            Assert.DoesNotContain(lab.Paths("w16").Home + "/", MountsOf(lab, "w1"), StringComparison.Ordinal);
            Assert.DoesNotContain(lab.Paths("w1").Home + "/", MountsOf(lab, "w16"), StringComparison.Ordinal);

            await lab.KillAsync(["w1"], daemonOnly: true, CancellationToken.None);
            await lab.RestartAsync(["w1"], CancellationToken.None);
            Assert.Contains(root, MountsOf(lab, "w1"), StringComparison.Ordinal);
            Assert.Equal("before", await DockerAsync("w1", "exec", "kept", "cat", "/file"));

            await lab.KillAsync(["w1"], daemonOnly: false, CancellationToken.None);
            await lab.RestartAsync(["w1"], CancellationToken.None);
            await DockerAsync("w1", "start", "kept");
            Assert.Contains(MountInfo.Read(), mount => mount.Target == root);
            Assert.DoesNotContain(root, MountsOf(lab, "w16"), StringComparison.Ordinal);

            await lab.StopAsync(CancellationToken.None);
            await lab.RestartAsync(["m1", "w1"], CancellationToken.None);
            await DockerAsync("w1", "start", "kept");
            Assert.DoesNotContain(root, MountsOf(lab, "m1"), StringComparison.Ordinal);
        }
        finally
        {
            await LabApi.DownAsync(_host, Name, CancellationToken.None);
        }

        Assert.DoesNotContain(MountInfo.Read(), mount => mount.Target.Contains(Name, StringComparison.Ordinal));
    }

    private static string MountsOf(LabApi lab, string node) => File.ReadAllText($"/proc/{lab.Record.Node(node).Daemon!.Pid}/mountinfo");

    private async Task<string> DockerAsync(string node, params string[] arguments)
    {
        var result = await Shell.RunAsync("docker", arguments, ("DOCKER_HOST", _host.Paths(Name, node).DockerHost));
        Assert.True(result.ExitCode == 0, result.ToString());
        return result.Output.Trim();
    }
}
