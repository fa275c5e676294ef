namespace Swarm.EndToEnd.Released;

/// <summary>
/// Opens data that earlier versions stored. COMMIT.tar.xz is a data root, as the daemon of that commit left it at a
/// power failure. COMMIT.txt describes its content: commands, each after "$ ", with their output. They run in
/// the daemon's network. Each release adds such a pair.
/// </summary>
public sealed class ReleasedDataTests : IAsyncLifetime
{
    private static readonly string Samples = Path.Combine(AppContext.BaseDirectory, "Released");
    private DaemonEnvironment _environment = null!;

    public async ValueTask InitializeAsync() => _environment = await DaemonEnvironment.OpenAsync();

    public async ValueTask DisposeAsync() => await _environment.DisposeAsync();

    [Theory]
    [InlineData("25764fb", "failover", 4, "0/0 (2/2 completed)", "1/1", "3/3")]
    [InlineData("6a584857", "failover", 3, "0/0 (1/1 completed)", "1/1", "2/2")]
    [InlineData("3b693a1f", "wait", 4, "1/1", "3/3")]
    [InlineData("1c7ab0b1", "wait", 4, "0/1", "1/1", "3/3")]
    [InlineData("8ec692fa", "wait", 4, "1/1", "3/3")]
    [InlineData("9401850e", "wait", 2, "0/0 (1/1 completed)", "0/1", "2/2")]
    [InlineData("ca1d4e23", "wait", 2, "0/0 (0/1 completed)", "1/1", "1/1")]
    public async Task Data_root_of_a_released_version_opens_completely(string commit, string policy, int tasks, params string[] replicas)
    {
        // Restores the address and hostname that the node had.
        const string setUp =
            "ip link add eth0 type veth peer name eth1; ip link set eth0 up; ip link set eth1 up; ip addr add 10.77.0.2/24 dev eth0;"
            + " ip route add default via 10.77.0.254; hostname n2-s; swarm=$1; shift 2; exec $swarm daemon \"$@\"";
        _environment.Prefix = ["unshare", "--uts", "--mount", "sh", "-c", setUp, "sh", LabFixture.Binary];
        var root = await UnpackAsync(commit);
        File.Delete(Path.Combine(root, "swarm", "log-identity")); // required for a moved data root, as documented in the guide

        await using var daemon = await DaemonProcess.RunAsync(_environment, "old");
        try
        {
            // Until the agent has reported, the store still lists the tasks from before the power failure as running.
            await daemon.UntilAsync("the containers of all tasks run", async () =>
                (await daemon.DockerAsync("ps", "--quiet", "--filter", "label=com.docker.swarm.task.id")).Output.Split('\n').Length == tasks
                    ? "yes"
                    : null
            );
            await daemon.UntilAsync("the services are running", async () =>
                (await daemon.DockerAsync("service", "ls", "--format", "{{.Replicas}}")).Output.Split('\n').Order().SequenceEqual(replicas)
                    ? "yes"
                    : null
            );
            var expected = await File.ReadAllTextAsync(Path.Combine(Samples, commit + ".txt"));
            var output = new List<string>();
            foreach (var line in expected.Split('\n').Where(line => line.StartsWith("$ ", StringComparison.Ordinal)))
            {
                output.Add(line);
                var script =
                    $"export DOCKER_HOST={daemon.Host}; cd {_environment.Folder}; swarm() {{ {LabFixture.Binary} \"$@\"; }}; {line[2..]}";
                output.Add((await _environment.InsideAsync("sh", "-c", script)).Output);
            }

            Assert.Equal(expected.TrimEnd('\n'), string.Join('\n', output));
            Assert.Equal(policy, (await _environment.InsideAsync(LabFixture.Binary, "-H", daemon.Host, "volume", "policy")).Output);
        }
        finally
        {
            await daemon.DockerAsync("swarm", "leave", "--force");
        }
    }

    [Fact]
    public async Task Backup_with_a_paused_update_a_standby_and_sent_files_is_restored()
    {
        // The services name their image by its digest, and a backup has no images.
        await UnpackAsync("1c7ab0b1", "./blobs", "./images", "./layers");
        await using var daemon = await DaemonProcess.RunAsync(_environment, "old");
        await SwarmAsync("image", "inspect", "box");
        await SwarmAsync("init", "--advertise-addr", "127.0.0.1");
        try
        {
            await SwarmAsync("restore", "--all", Path.Combine(Samples, "1c7ab0b1"));

            await daemon.UntilAsync("all services run", async () =>
            {
                var replicas = await SwarmAsync("service", "ls", "--format", "{{.Name}} {{.Replicas}}");
                return replicas == "db 1/1\nshop_site 1/1\nweb 3/3" ? replicas : null;
            });
            Assert.Equal("sent as a file\nsent in a directory", await SwarmAsync("exec", "shop_site", "cat", "/site.conf", "/pages/index"));
            Assert.Equal("written before the standby", await SwarmAsync("exec", "db", "cat", "/s/note"));
            Assert.Equal("map[swarm.volume.standby:1m]", await SwarmAsync("service", "inspect", "db", "--format", "{{.Spec.Labels}}"));
            const string versions = "{{.PreviousSpec.TaskTemplate.ContainerSpec.Env}} {{.Spec.TaskTemplate.ContainerSpec.Env}}";
            Assert.Equal("[V=1] [V=2]", await SwarmAsync("service", "inspect", "web", "--format", versions));

            await SwarmAsync("service", "rollback", "--quiet", "web");
            Assert.Equal("1", await SwarmAsync("exec", "web.1", "sh", "-c", "echo $V"));
        }
        finally
        {
            await daemon.DockerAsync("swarm", "leave", "--force");
        }

        async Task<string> SwarmAsync(params string[] arguments)
        {
            var result = await Shell.RunAsync(
                LabFixture.Binary,
                arguments,
                ("DOCKER_HOST", daemon.Host),
                ("SWARM_BACKUP_PASSPHRASE", "word")
            );
            Assert.True(result.ExitCode == 0, $"swarm {string.Join(' ', arguments)}: {result}\n{daemon.Log}");
            return result.Output;
        }
    }

    /// <summary>Returns the data root of the daemon "old", with the whole sample or only these directories.</summary>
    private async Task<string> UnpackAsync(string commit, params string[] directories)
    {
        var root = Path.Combine(_environment.Folder, "old", "root");
        Directory.CreateDirectory(root);
        var archive = Path.Combine(Samples, commit + ".tar.xz");
        var unpacked = await Shell.RunAsync(
            "tar",
            ["--xattrs", "--xattrs-include=*", "--numeric-owner", "-C", root, "-xJf", archive, .. directories]
        );
        Assert.True(unpacked.ExitCode == 0, unpacked.ToString());
        return root;
    }
}
