using Swarm.Images.Images;

namespace Swarm.EndToEnd.Survival;

/// <summary>A daemon whose data root is on a separate ext4 file system, which is filled completely and then freed.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class FullDiskTests : IAsyncLifetime
{
    private const string NoSpace = "no space left on device";
    private DaemonEnvironment _environment = null!;
    private DaemonProcess _daemon = null!;

    private string Disk => Path.Combine(_environment.Folder, "d", "root");

    private string Filler => Path.Combine(Disk, "filler");

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        Directory.CreateDirectory(Disk);
        var image = Path.Combine(_environment.Folder, "disk.img");
        await RunAsync("truncate", "-s", "96M", image);
        await RunAsync("mkfs.ext4", "-q", "-F", "-m", "0", "-O", "^resize_inode", "-J", "size=4", image);
        await RunAsync("mount", "-o", "loop,noatime", image, Disk);
        _daemon = await DaemonProcess.RunAsync(_environment, "d");
        await _daemon.DockerOkAsync("import", _environment.Image, "tools:1");
    }

    public async ValueTask DisposeAsync()
    {
        File.Delete(Filler);
        await _daemon.DisposeAsync();
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Full_disk_causes_no_data_loss_and_work_continues_when_space_is_freed()
    {
        var busybox = Path.Combine(_environment.Folder, "busybox.tar");
        await using (var file = File.Create(busybox))
        {
            BusyboxImage.Write(file, "/bin/busybox", "busybox:latest");
        }

        var context = Directory.CreateDirectory(Path.Combine(_environment.Folder, "context")).FullName;
        await File.WriteAllTextAsync(Path.Combine(context, "Dockerfile"), "FROM tools:1\nCOPY big /big\nRUN echo more > /more\n");
        await File.WriteAllBytesAsync(Path.Combine(context, "big"), new byte[1 << 20]);
        await _daemon.DockerOkAsync(
            "run",
            "-d",
            "--name",
            "runs",
            "--net",
            "none",
            "tools:1",
            "sh",
            "-c",
            "echo before; while [ ! -e /go ]; do sleep 1; done; echo after; sleep 1000"
        );
        await _daemon.DockerOkAsync("run", "-d", "--name", "ends", "--net", "none", "tools:1", "sleep", "1000");
        await _daemon.DockerOkAsync("create", "--name", "waits", "--net", "none", "tools:1", "sh", "-c", "echo started");
        await _daemon.DockerOkAsync("tag", "tools:1", "tools:2");
        await _daemon.FirstLogsAsync("runs");
        var before = Files();

        await AssertNoSpaceAsync("load", "-i", busybox);
        await AssertNoSpaceAsync("import", _environment.Image, "tools:3");
        await AssertNoSpaceAsync("create", "--name", "new", "--net", "none", "tools:1", "echo");
        await AssertNoSpaceAsync("commit", "runs", "committed:1");
        await AssertNoSpaceAsync("build", "-t", "built:1", context);
        Assert.Equal(
            await TryOnFullDiskAsync("tag", "tools:1", "tools:4"),
            (await _daemon.DockerAsync("inspect", "tools:4")).ExitCode == 0
        );
        Assert.Equal(
            await TryOnFullDiskAsync("rename", "waits", "renamed") ? "renamed" : "waits",
            (await _daemon.DockerOkAsync("ps", "-a", "--filter", "status=created", "--format", "{{.Names}}")).Trim()
        );
        var now = Files();
        Assert.Empty(before.Except(now));
        Assert.Empty(now.Except(before));
        Assert.Equal("running", await StateAsync("runs"));
        Assert.Equal("before", (await _daemon.DockerOkAsync("logs", "runs")).Trim());
        Assert.Equal("heard", (await _daemon.DockerOkAsync("exec", "runs", "echo", "heard")).Trim());
        await _daemon.DockerOkAsync("kill", "ends");
        Assert.Equal("exited", await StateAsync("ends"));

        // Removing data must work on a full disk, because that is how users free space.
        await _daemon.DockerOkAsync("rm", "ends");
        File.Delete(Filler);

        await _daemon.DockerOkAsync("load", "-i", busybox);
        await _daemon.DockerOkAsync("build", "-t", "built:1", context);
        await _daemon.DockerOkAsync("commit", "runs", "committed:1");
        var created = (await _daemon.DockerOkAsync("ps", "-aq", "--filter", "status=created")).Trim();
        Assert.Equal("started", (await _daemon.DockerOkAsync("start", "-a", created)).Trim());
        await _daemon.DockerOkAsync("exec", "runs", "sh", "-c", "echo > /go");
        await _daemon.UntilAsync("the container's log continues", async () =>
            (await _daemon.DockerOkAsync("logs", "runs")).Contains("after", StringComparison.Ordinal) ? "yes" : null
        );
        await _daemon.DockerOkAsync("inspect", "tools:1", "tools:2", "busybox:latest", "committed:1", "built:1");
    }

    [Fact]
    public async Task Archive_of_a_volume_leaves_the_reserve()
    {
        await _daemon.DockerOkAsync("volume", "create", "data");
        var send = $"curl -s --unix-socket {_daemon.Folder}/d.sock -X POST -T - http://engine/volumes/data/import";
        var answer = await Shell.RunAsync("sh", ["-c", $"cd {_environment.Folder} && yes | head -c 100M > big && tar -c big | {send}"]);
        Assert.Matches($"{NoSpace}: volume data needs .* MiB are reserved", answer.Output);
    }

    [Theory]
    [InlineData("yes | head -c 100M > big", "COPY big /", "the build context")]
    [InlineData("yes | head -c 100M > big && tar -czf big.tgz big && rm big", "ADD big.tgz /", "the copy")]
    public async Task Build_leaves_the_reserve(string prepare, string step, string what)
    {
        var context = Directory.CreateDirectory(Path.Combine(_environment.Folder, "context")).FullName;
        await File.WriteAllTextAsync(Path.Combine(context, "Dockerfile"), $"FROM scratch\n{step}\n");
        var build = $"cd {context} && {prepare} && {LabFixture.Binary} -H unix://{_daemon.Folder}/d.sock build .";
        Assert.Matches($"{NoSpace}: {what} needs .* MiB are reserved", (await Shell.RunAsync("sh", ["-c", build])).ToString());
    }

    [Fact]
    public async Task Image_can_be_removed_from_a_full_disk()
    {
        await FillAsync();
        await _daemon.DockerOkAsync("rmi", "tools:1");
        Assert.Equal("", (await _daemon.DockerOkAsync("images", "-aq")).Trim());
        File.Delete(Filler);
        await _daemon.DockerOkAsync("import", _environment.Image, "tools:1");
        Assert.Equal("again", (await _daemon.DockerOkAsync("run", "--rm", "--net", "none", "tools:1", "echo", "again")).Trim());
    }

    [Fact]
    public async Task Start_fails_cleanly_on_a_full_disk_and_succeeds_when_space_is_freed()
    {
        await _daemon.DockerOkAsync("create", "--name", "waits", "tools:1", "sh", "-c", "echo started");
        for (var attempt = 0; attempt < 3; attempt++)
        {
            await AssertNoSpaceAsync("start", "waits");
            Assert.Equal("created", await StateAsync("waits"));
            Assert.Contains(NoSpace, await _daemon.DockerOkAsync("inspect", "-f", "{{.State.Error}}", "waits"), StringComparison.Ordinal);
            Assert.DoesNotContain(File.ReadLines("/proc/self/mounts"), mount =>
                mount.Contains(Path.Combine(Disk, "rootfs"), StringComparison.Ordinal)
            );
        }

        Assert.Equal("{}", (await _daemon.DockerOkAsync("network", "inspect", "-f", "{{json .Containers}}", "bridge")).Trim());
        File.Delete(Filler);
        Assert.Equal("started", (await _daemon.DockerOkAsync("start", "-a", "waits")).Trim());
    }

    // Guard: FileJournal.TryCompact. Without it, a swarm member started without its swarm until its next restart.
    [Fact]
    public async Task Daemon_starts_on_a_full_disk_and_can_free_space()
    {
        await _daemon.DockerOkAsync("swarm", "init", "--advertise-addr", "10.10.10.10", "--listen-addr", "127.0.0.1");
        await _daemon.DockerOkAsync(
            "service create --quiet --update-monitor 1ms --stop-signal KILL --name serves --network host tools:1 sleep 1000".Split(' ')
        );
        await _daemon.DockerOkAsync("run", "-d", "--name", "runs", "--restart", "always", "tools:1", "sh", "-c", "echo before; sleep 1000");
        await _daemon.DockerOkAsync("run", "-d", "--name", "ends", "tools:1", "sleep", "1000");
        await _daemon.DockerOkAsync("create", "--name", "waits", "tools:1", "echo", "started");
        await _daemon.DockerOkAsync("import", _environment.Image, "other:1");
        await _daemon.FirstLogsAsync("runs");
        var task = (await _daemon.DockerOkAsync("ps", "-q", "--filter", "label=com.docker.swarm.service.name=serves")).Trim();
        var ends = (await _daemon.DockerOkAsync("inspect", "-f", "{{.State.Pid}}", "ends")).Trim();
        await FillAsync();
        await using (var before = _daemon)
        {
            await before.SignalAsync("KILL");
            await before.ExitAsync();
        }

        // Guard: ShimLoop.ExitName. Without it, the exit code of a container was lost if the disk was full when it exited.
        await FillAsync();
        await RunAsync("kill", "-KILL", ends);
        await FillAsync();

        _daemon = await DaemonProcess.RunAsync(_environment, "d");
        Assert.Contains("Low disk space", _daemon.Log, StringComparison.Ordinal);
        Assert.Equal("running", await StateAsync("runs"));
        Assert.Equal("before", (await _daemon.DockerOkAsync("logs", "runs")).Trim());
        Assert.Equal("heard", (await _daemon.DockerOkAsync("exec", "runs", "echo", "heard")).Trim());
        Assert.Equal("exited 137", (await _daemon.DockerOkAsync("inspect", "-f", "{{.State.Status}} {{.State.ExitCode}}", "ends")).Trim());
        Assert.Equal("running", await StateAsync(task));
        await AssertNoSpaceAsync("start", "waits");
        await FillAsync();
        await _daemon.DockerOkAsync("rm", "ends");
        await FillAsync();
        await _daemon.DockerOkAsync("rmi", "other:1");
        File.Delete(Filler);

        Assert.Equal("started", (await _daemon.DockerOkAsync("start", "-a", "waits")).Trim());
        await _daemon.UntilAsync("the swarm accepts writes again", async () =>
            (await _daemon.DockerAsync("service", "scale", "--detach", "serves=2")).ExitCode == 0 ? "yes" : null
        );
        await _daemon.UntilAsync("two tasks are running", async () =>
            (await _daemon.DockerAsync("service", "ls", "--format", "{{.Replicas}}")).Output == "2/2" ? "yes" : null
        );
        Assert.Equal("running", await StateAsync(task));
        await _daemon.DockerOkAsync("service", "rm", "serves");
        await _daemon.DockerOkAsync("swarm", "leave", "--force");
    }

    private async Task AssertNoSpaceAsync(params string[] command) =>
        Assert.False(await TryOnFullDiskAsync(command), $"docker {string.Join(' ', command)} did not fail");

    /// <summary>
    /// Fills the disk, runs docker, and returns whether it succeeded. Commands that need a single block may find a
    /// freed one; others must fail with Docker's error text.
    /// </summary>
    private async Task<bool> TryOnFullDiskAsync(params string[] command)
    {
        await FillAsync();
        var result = await Shell.RunAsync("docker", command, ("DOCKER_HOST", _daemon.Host), ("DOCKER_BUILDKIT", "0"));
        Assert.True(
            result.ExitCode == 0 || result.ToString().Contains(NoSpace, StringComparison.Ordinal),
            $"docker {string.Join(' ', command)}: {result}\n{_daemon.Log}"
        );
        return result.ExitCode == 0;
    }

    private async Task<string> StateAsync(string container) =>
        (await _daemon.DockerOkAsync("inspect", "-f", "{{.State.Status}}", container)).Trim();

    /// <summary>Returns the files of images, containers and builds, without those written by containers.</summary>
    private List<string> Files() =>
        [
            .. new[] { "blobs", "layers", "rootfs", "containers", "build", "images" }
                .Select(folder => Path.Combine(Disk, folder))
                .Where(Directory.Exists)
                .SelectMany(folder =>
                    Directory.EnumerateFileSystemEntries(
                        folder,
                        "*",
                        new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint }
                    )
                )
                .Where(path =>
                    !Path.GetRelativePath(Disk, path).Split(Path.DirectorySeparatorChar)[..^1].Any(part => part is "merged" or "work")
                )
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Fills the disk to the last block, including blocks freed in the meantime.</summary>
    private async Task FillAsync()
    {
        foreach (var block in new[] { "1M", "1k", "1k" })
        {
            await Shell.RunAsync(
                "sh",
                ["-c", $"dd if=/dev/zero bs={block} oflag=append conv=notrunc,fsync of={Filler} 2>/dev/null; sync -f {Disk}"]
            );
        }
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        var result = await Shell.RunAsync(program, arguments);
        Assert.True(result.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {result}");
    }
}
