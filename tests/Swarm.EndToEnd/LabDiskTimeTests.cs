using System.Diagnostics;
using Swarm.Lab.Disks;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.EndToEnd;

/// <summary>Checks that disks delay things. On a busy machine, those would take as long anyway.</summary>
[Collection(nameof(Alone))]
[Trait(Needs.Name, Needs.Native)]
public sealed class LabDiskTimeTests(FileLab file) : IClassFixture<FileLab>
{
    private LabApi Lab => file.Lab;

    /// <summary>Two mounts of one file system would destroy it.</summary>
    [Fact]
    public async Task Disk_is_mounted_again_only_after_its_last_user_has_ended()
    {
        using var holder = Process.Start(new ProcessStartInfo("sleep", "2") { WorkingDirectory = Lab.Paths("w1").Data })!;
        await Lab.KillAsync(["w1"], daemonOnly: false, CancellationToken.None);
        await Lab.RestartAsync(["w1"], CancellationToken.None);
        Assert.True(holder.HasExited);
    }

    [Fact]
    public async Task Slow_disk_delays_syncs_until_the_limit_ends()
    {
        string[] write = ["exec", "slow", "dd", "if=/dev/zero", "of=/data/probe", "bs=1M", "count=4", "conv=fsync"];
        var host = ("DOCKER_HOST", Lab.Paths("w1").DockerHost);
        var run = await Shell.RunAsync(
            LabFixture.Binary,
            ["run", "-d", "--name", "slow", "-v", "slow:/data", "busybox", "sleep", "1000"],
            host
        );
        Assert.True(run.ExitCode == 0, run.ToString());
        await Lab.ThrottleDiskAsync("w1", new DiskSpeed(0, 4 << 20, 0), CancellationToken.None);
        Assert.True(await TimeAsync() > TimeSpan.FromMilliseconds(700));
        await Lab.ThrottleDiskAsync("w1", null, CancellationToken.None);
        Assert.Null(Lab.Record.Node("w1").DiskSpeed);

        async Task<TimeSpan> TimeAsync()
        {
            var start = TimeProvider.System.GetTimestamp();
            var result = await Shell.RunAsync(LabFixture.Binary, write, host);
            Assert.True(result.ExitCode == 0, result.ToString());
            return TimeProvider.System.GetElapsedTime(start);
        }
    }
}
