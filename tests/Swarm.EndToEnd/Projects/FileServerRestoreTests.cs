using Swarm.Engine.Configuration;

namespace Swarm.EndToEnd.Projects;

/// <summary>Replicas share a path on a file server, which is lost together with the cluster.</summary>
public sealed class FileServerRestoreTests : ProjectLab
{
    internal override BindFolder[] Folders =>
        [new(Directory.CreateDirectory($"{Folder}/server").FullName, "/mnt/server", IsReadOnly: false)];

    [Fact]
    public async Task Replicas_wait_for_their_files_and_then_run_on_all_nodes()
    {
        Write("server/uploads/photo", "of a user");
        Write("passphrase", "correct horse battery staple");
        string[] set = ["--passphrase-file", $"{Folder}/passphrase", $"{Folder}/backups/"];
        const string create =
            "service create -q --name web --replicas 2 --label swarm.volume=shared --stop-signal KILL --update-monitor 0s "
            + "--mount type=bind,src=/mnt/server/uploads,dst=/uploads busybox sleep 1d";
        await OkAsync(create.Split(' '));
        await ExpectAsync("/mnt/server/uploads", "node", "data");
        await OkAsync(["backup", "--all", .. set]);
        await ReplaceLabAsync();
        File.Delete($"{Folder}/server/uploads/photo");

        await OkAsync(["restore", .. set]);
        await ExpectAsync("waits for /mnt/server/uploads", "doctor");
        Assert.DoesNotContain("Running", await OkAsync("service", "ps", "--format", "{{.CurrentState}}", "web"));

        var restore = await RunAsync(["restore", "--all", .. set]);
        Assert.True(restore.ExitCode == 0 && !restore.Error.Contains("waits for", StringComparison.Ordinal), $"{restore}");
        await RunsOnAsync("m1", "web");
        await RunsOnAsync("w1", "web");
        Assert.Equal("of a user", await OkAsync("exec", "web.2", "cat", "/uploads/photo"));
    }
}
