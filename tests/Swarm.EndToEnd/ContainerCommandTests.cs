namespace Swarm.EndToEnd;

/// <summary>Docker client commands for containers and volumes of a single node.</summary>
public sealed class ContainerCommandTests(SmallLabFixture lab) : IClassFixture<SmallLabFixture>, IAsyncLifetime
{
    private const string Node = "m1";
    private readonly string _folder = Directory.CreateTempSubdirectory("engine-e2e-").FullName;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        var all = await lab.DockerOkAsync(Node, "ps", "-aq", "--filter", "label=e2e");
        if (all.Length > 0)
        {
            await lab.DockerOkAsync(Node, ["rm", "-fv", .. all.Split('\n')]);
        }

        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Files_can_be_copied_both_ways_diffed_and_exported()
    {
        await RunAsync("cp", ["-v", "/data"], "sleep", "1000");
        Directory.CreateDirectory(Path.Combine(_folder, "in/sub"));
        await File.WriteAllTextAsync(Path.Combine(_folder, "in/sub/f"), "there and back");
        await lab.DockerOkAsync(Node, "cp", Path.Combine(_folder, "in"), "cp:/data/");
        await lab.DockerOkAsync(Node, "cp", Path.Combine(_folder, "in/."), "cp:/root");
        await lab.DockerOkAsync(Node, "stop", "-t", "0", "cp");
        await lab.DockerOkAsync(Node, "cp", "cp:/data/in", Path.Combine(_folder, "out"));
        Assert.Equal("there and back", await File.ReadAllTextAsync(Path.Combine(_folder, "out/sub/f")));
        var changes = (await lab.DockerOkAsync(Node, "diff", "cp")).Split('\n');
        Assert.Contains("A /root/sub/f", changes);
        Assert.DoesNotContain(changes, c => c.Contains("/data/", StringComparison.Ordinal));

        // crun 0.17 copies the files on which it mounts to the container's layer (docs/reference/installation.md).
        var copiesUp = (await Shell.RunAsync("crun", ["--version"])).Output.StartsWith("crun version 0.17", StringComparison.Ordinal);
        string[] inEtc = copiesUp ? ["C /etc", "C /etc/hostname", "C /etc/hosts", "C /etc/resolv.conf"] : [];
        Assert.Equal(inEtc, changes.Where(c => c.Contains("/etc", StringComparison.Ordinal)));
        await lab.DockerOkAsync(Node, "cp", "cp:/etc/hostname", Path.Combine(_folder, "hostname"));
        Assert.Equal(
            await lab.DockerOkAsync(Node, "inspect", "-f", "{{.Config.Hostname}}", "cp"),
            (await File.ReadAllTextAsync(Path.Combine(_folder, "hostname"))).Trim()
        );
        var missing = await lab.DockerAsync(Node, "cp", "cp:/nope", _folder);
        Assert.Contains("Could not find the file /nope in container cp", missing.Error, StringComparison.Ordinal);
        await lab.DockerOkAsync(Node, "export", "-o", Path.Combine(_folder, "all.tar"), "cp");
        Assert.True(new FileInfo(Path.Combine(_folder, "all.tar")).Length > 100_000);
    }

    [Fact]
    public async Task List_filters_by_volume_and_port_and_shows_the_id_of_a_retagged_image()
    {
        await lab.DockerOkAsync(Node, "tag", "busybox", "e2e/name:1");
        await lab.DockerOkAsync(
            Node,
            "run",
            "-d",
            "--name",
            "listed",
            "--label",
            "e2e",
            "-v",
            "/tmp:/bound",
            "-p",
            "18980:80",
            "e2e/name:1",
            "sleep",
            "1000"
        );
        Assert.Equal("listed", await NamesAsync("volume=/tmp"));
        Assert.Equal("listed", await NamesAsync("publish=18980"));
        Assert.Equal("", await NamesAsync("publish=80"));
        string[] image = ["ps", "--filter", "name=listed", "--no-trunc", "--format", "{{.Image}}"];
        Assert.Equal("e2e/name:1", await lab.DockerOkAsync(Node, image));
        await lab.DockerOkAsync(Node, "commit", "listed", "e2e/name:1");
        Assert.Equal(await lab.DockerOkAsync(Node, "inspect", "-f", "{{.Image}}", "listed"), await lab.DockerOkAsync(Node, image));
        await lab.DockerOkAsync(Node, "rmi", "e2e/name:1");
    }

    [Fact]
    public async Task Health_status_follows_the_check_and_can_be_filtered()
    {
        await RunAsync(
            "well",
            ["--health-cmd", "[ -e /tmp/well ]", "--health-interval", "200ms", "--health-retries", "1"],
            "sleep",
            "1000"
        );
        await lab.UntilAsync("well is unhealthy", async () => await NamesAsync("health=unhealthy") == "well" ? "yes" : null);
        await lab.DockerOkAsync(Node, "exec", "well", "touch", "/tmp/well");
        await lab.UntilAsync("well is healthy", async () => await NamesAsync("health=healthy") == "well" ? "yes" : null);
        Assert.Equal("0", await lab.DockerOkAsync(Node, "inspect", "-f", "{{.State.Health.FailingStreak}}", "well"));
    }

    [Fact]
    public async Task Container_without_input_reads_a_null_device_of_its_own()
    {
        string[] stat = ["stat", "-L", "-c", "%t:%T %a %d:%i", "/proc/self/fd/0"];
        await RunAsync("silent", [], "sleep", "1000");
        var (host, container) = (
            await Shell.RunAsync(stat[0], [.. stat[1..^1], "/dev/null"]),
            await lab.DockerOkAsync(Node, ["exec", "silent", .. stat])
        );
        Assert.StartsWith("1:3 666 ", container, StringComparison.Ordinal);
        Assert.NotEqual(host.Output, container);
    }

    [Fact]
    public async Task Updated_limits_appear_in_stats()
    {
        await RunAsync("limited", ["--memory", "64m", "--init"], "sleep", "1000");
        await lab.DockerOkAsync(Node, "update", "--memory", "48m", "--memory-swap", "96m", "--restart", "unless-stopped", "limited");
        Assert.Equal(
            "50331648 unless-stopped",
            await lab.DockerOkAsync(Node, "inspect", "-f", "{{.HostConfig.Memory}} {{.HostConfig.RestartPolicy.Name}}", "limited")
        );
        Assert.EndsWith(
            "/ 48MiB",
            await lab.DockerOkAsync(Node, "stats", "--no-stream", "--format", "{{.MemUsage}}", "limited"),
            StringComparison.Ordinal
        );
        var top = await lab.DockerOkAsync(Node, "top", "limited");
        Assert.Contains("docker-init", top, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Top_lists_processes_in_cgroups_of_the_container_itself()
    {
        const string nest = "cd /sys/fs/cgroup; cd pids 2>/dev/null; mkdir inner && echo 1 > inner/cgroup.procs && exec sleep 4711";
        await RunAsync("nested", ["--privileged", "--cgroupns=private"], "sh", "-c", nest);
        await lab.UntilAsync("top shows the moved process", async () =>
            await lab.DockerOkAsync(Node, "top", "nested") is var top && top.EndsWith(" sleep 4711") && !top.Contains("mkdir") ? top : null
        );
    }

    [Fact]
    public async Task Containers_can_share_namespaces_and_volumes()
    {
        await RunAsync("donor", ["-v", "/shared", "--ipc", "shareable"], "sleep", "1000");
        await lab.DockerOkAsync(Node, "exec", "donor", "sh", "-c", "echo mine > /shared/f; echo mine > /dev/shm/f");
        string[] joined =
        [
            "run",
            "--rm",
            "--label",
            "e2e",
            "--network",
            "container:donor",
            "--pid",
            "container:donor",
            "--ipc",
            "container:donor",
            "--volumes-from",
            "donor:ro",
            "busybox",
        ];
        Assert.Equal("mine\nmine", await lab.DockerOkAsync(Node, [.. joined, "cat", "/shared/f", "/dev/shm/f"]));
        Assert.Contains("sleep 1000", await lab.DockerOkAsync(Node, [.. joined, "ps"]), StringComparison.Ordinal);
        Assert.Equal(
            await lab.DockerOkAsync(Node, "exec", "donor", "hostname", "-i"),
            await lab.DockerOkAsync(Node, [.. joined, "hostname", "-i"])
        );
        Assert.Contains("Read-only", (await lab.DockerAsync(Node, [.. joined, "touch", "/shared/g"])).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Host_files_and_directories_can_be_mounted_read_only_or_writable()
    {
        var (file, folder) = (Path.Combine(_folder, "file"), Directory.CreateDirectory(Path.Combine(_folder, "folder")).FullName);
        await File.WriteAllTextAsync(file, "text\n");
        var output = await lab.DockerOkAsync(
            Node,
            "run",
            "--rm",
            "--label",
            "e2e",
            "-v",
            $"{file}:/read:ro",
            "-v",
            $"{file}:/etc/written",
            "-v",
            $"{folder}:/folder",
            "--mount",
            $"type=bind,src={folder},dst=/same,readonly",
            "busybox",
            "sh",
            "-c",
            "cat /read; echo more >> /etc/written; cp /read /folder/copy; cat /same/copy; (echo x > /read) 2>/dev/null || "
                + "(echo x > /same/x) 2>/dev/null || echo neither"
        );
        Assert.Equal("text\ntext\nmore\nneither", output);
        Assert.Equal("text\nmore\n", await File.ReadAllTextAsync(Path.Combine(folder, "copy")));
        var hiding = await lab.DockerAsync(Node, "run", "--rm", "--label", "e2e", "-v", $"{folder}:/proc/sys", "busybox", "true");
        Assert.Contains("cannot be mounted because it is inside /proc", hiding.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Committed_image_runs_with_the_changed_command()
    {
        await RunAsync("base", [], "sh", "-c", "echo kept > /kept; sleep 1000");
        await lab.UntilAsync("/kept is written", async () =>
            (await lab.DockerAsync(Node, "exec", "base", "cat", "/kept")).Output == "kept" ? "yes" : null
        );
        await lab.DockerOkAsync(Node, "commit", "-c", "CMD [\"cat\",\"/kept\"]", "-m", "from a test", "base", "e2e/kept:1");
        Assert.Equal("kept", await lab.DockerOkAsync(Node, "run", "--rm", "--label", "e2e", "e2e/kept:1"));
        Assert.Equal("base", await NamesAsync("ancestor=busybox"));
        await lab.DockerOkAsync(Node, "rmi", "e2e/kept:1");
    }

    private async Task<string> NamesAsync(string filter) =>
        await lab.DockerOkAsync(Node, "ps", "-a", "--filter", "label=e2e", "--filter", filter, "--format", "{{.Names}}");

    private Task<string> RunAsync(string name, string[] options, params string[] command) =>
        lab.DockerOkAsync(Node, ["run", "-d", "--name", name, "--label", "e2e", .. options, "busybox", .. command]);
}
