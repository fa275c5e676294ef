namespace Swarm.EndToEnd;

/// <summary>Losing managers or their logs, and recovering, in a cluster of real processes.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class ManagerLossTests
{
    [Fact]
    public async Task Swarm_recovers_from_one_survivor_and_lost_managers_return_as_workers()
    {
        await using var lab = await MembersLab.UpAsync("members-e2e-recover", 3, 1);
        var cluster = await lab.DockerOkAsync("m1", "info", "--format", "{{.Swarm.Cluster.ID}}");
        var root = await lab.DockerOkAsync("m1", "swarm", "ca");
        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--detach",
            "--name",
            "kept",
            "--mode",
            "global",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        await lab.WaitForTasksAsync("m1", "kept", 4);
        var before = await ContainersAsync(lab, "w1", "m1");
        Assert.Equal(2, before.Count);

        await lab.Lab.KillAsync(["m2", "m3"], daemonOnly: false, CancellationToken.None);
        await lab.UntilAsync("m1 reports that the quorum is lost", async () =>
        {
            var listed = await lab.DockerAsync("m1", "service", "ls");
            return
                listed.ExitCode == 1
                && listed.Error.Contains(
                    "The swarm does not have a leader. It's possible that too few managers are online.",
                    StringComparison.Ordinal
                )
                ? "yes"
                : null;
        });

        Assert.Contains(
            "This node is not a swarm manager",
            (await lab.DockerAsync("w1", "swarm", "init", "--force-new-cluster")).Error,
            StringComparison.Ordinal
        );
        await lab.DockerOkAsync("m1", "swarm", "init", "--force-new-cluster", "--advertise-addr", lab.Lab.Address("m1").ToString());
        await lab.WaitForManagersAsync("m1", "m1");
        Assert.Equal(cluster, await lab.DockerOkAsync("m1", "info", "--format", "{{.Swarm.Cluster.ID}}"));
        Assert.Equal(root, await lab.DockerOkAsync("m1", "swarm", "ca"));

        await lab.DockerOkAsync(
            "m1",
            "service",
            "create",
            "--quiet",
            "--detach",
            "--name",
            "new",
            "--replicas",
            "2",
            "--stop-signal",
            "SIGKILL",
            "busybox",
            "sleep",
            "infinity"
        );
        await lab.WaitForTasksAsync("m1", "new", 2);
        await lab.DockerOkAsync("m1", "service", "scale", "--detach", "new=3");
        await lab.WaitForTasksAsync("m1", "new", 3);

        // The lost managers return together. They were a majority of the former managers.
        await lab.Lab.RestartAsync(["m2", "m3"], CancellationToken.None);
        foreach (var name in new[] { "m2", "m3" })
        {
            await lab.UntilAsync($"{name} is a worker of the recovered swarm", async () =>
            {
                using var own = lab.Lab.Connect(name);
                var self = (await own.InfoAsync(LabFixture.Soon())).Swarm;
                var seen = (await lab.NodesAsync("m1")).Single(n => n.Description?.Hostname == name);
                return
                    self is { ControlAvailable: false, LocalNodeState: "active", Error: "" }
                    && seen is { Status.State: "ready", Spec.Role: "worker", ManagerStatus: null }
                    ? "yes"
                    : null;
            });
        }

        // Former managers can be promoted again, and new ones can join.
        await Task.WhenAll(lab.SetRoleAsync("m1", "m2", "manager"), lab.SetRoleAsync("m1", "m3", "manager"));
        await lab.AddManagersAsync(1);
        await lab.WaitForManagersAsync("m4", "m1", "m2", "m3", "m4");
        Assert.Empty(before.Except(await ContainersAsync(lab, "w1", "m1")));
    }

    [Fact]
    public async Task Manager_with_a_restored_or_missing_log_stays_out_until_it_joins_again()
    {
        await using var lab = await MembersLab.UpAsync("members-e2e-disk", 3, 0);
        var log = Path.Combine(lab.Lab.Paths("m3").Data, "swarm", "raft");

        // Guard: LogIdentity.Claim in ManagerRole. Without it, m3 votes based on the backup or the empty directory.
        await lab.Lab.KillAsync(["m3"], daemonOnly: false, CancellationToken.None);
        var backup = await Shell.RunAsync("cp", ["-a", log, log + ".backup"]);
        Assert.Equal(0, backup.ExitCode);
        Directory.Delete(log, recursive: true);
        await AssertStaysOutAsync(lab, "m3", "it no longer exists");
        Directory.Move(log + ".backup", log);
        await AssertStaysOutAsync(lab, "m3", "it is a copy or a restored backup");

        await lab.DockerOkAsync("m3", "swarm", "leave", "--force");
        var old = (await lab.NodesAsync("m1")).Single(n => n.Description?.Hostname == "m3");
        await lab.SetRoleAsync("m1", "m3", "worker");
        await lab.WaitForManagersAsync("m1", "m1", "m2");
        await lab.DockerOkAsync("m1", "node", "rm", "--force", old.ID);
        var token = await lab.DockerOkAsync("m1", "swarm", "join-token", "--quiet", "manager");
        await lab.DockerOkAsync("m3", "swarm", "join", "--token", token, $"{lab.Lab.Address("m1")}:2377");
        await lab.WaitForManagersAsync("m3", "m1", "m2", "m3");
    }

    private static async Task AssertStaysOutAsync(MembersLab lab, string node, string reason)
    {
        await lab.Lab.RestartAsync([node], CancellationToken.None);
        using (var client = lab.Lab.Connect(node))
        {
            var info = (await client.InfoAsync(LabFixture.Soon())).Swarm!;
            Assert.Equal(("error", false), (info.LocalNodeState, info.ControlAvailable));
            Assert.Contains(reason, info.Error, StringComparison.Ordinal);
        }

        await lab.Lab.KillAsync([node], daemonOnly: false, CancellationToken.None);
        if (reason != "it no longer exists")
        {
            await lab.Lab.RestartAsync([node], CancellationToken.None);
        }
    }

    /// <summary>Returns the IDs and start times of the containers on some nodes.</summary>
    private static async Task<IReadOnlyList<string>> ContainersAsync(MembersLab lab, params string[] nodes)
    {
        var found = new List<string>();
        foreach (var node in nodes)
        {
            foreach (
                var id in (await lab.DockerOkAsync(node, "ps", "--quiet", "--no-trunc")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            )
            {
                found.Add(await lab.DockerOkAsync(node, "inspect", id, "--format", "{{.Id}} {{.State.StartedAt}}"));
            }
        }

        return found;
    }
}
