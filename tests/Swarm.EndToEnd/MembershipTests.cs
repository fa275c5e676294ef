using Swarm.Api.Client;

namespace Swarm.EndToEnd;

/// <summary>Adding, removing and moving managers in a cluster of real processes.</summary>
[Trait(Needs.Name, Needs.Native)]
public sealed class MembershipTests
{
    [Fact]
    public async Task Scaling_managers_from_one_to_seven_and_back_loses_no_acknowledged_write()
    {
        await using var lab = await MembersLab.UpAsync("members-e2e-grow", 1, 0);
        await using (var load = new WriteLoad(lab, 2))
        {
            foreach (var size in new[] { 3, 5, 7 })
            {
                await lab.AddManagersAsync(2);
                await lab.WaitForManagersAsync("m1", [.. Enumerable.Range(1, size).Select(i => $"m{i}")]);
            }

            // Demotes several managers at once through different nodes, among them the leader, which is then killed.
            // The next leader must finish.
            var leader = await lab.LeaderAsync("m1");
            var leaving = new[] { leader }.Concat(Enumerable.Range(1, 7).Select(i => $"m{i}").Where(m => m != leader)).Take(4).ToList();
            var remaining = Enumerable.Range(1, 7).Select(i => $"m{i}").Except(leaving).ToArray();
            await Task.WhenAll(leaving.Select((name, i) => lab.SetRoleAsync(remaining[i % remaining.Length], name, "worker")));
            await lab.Lab.KillAsync([leader], daemonOnly: true, CancellationToken.None);
            await lab.WaitForManagersAsync(remaining[0], remaining);

            // Demotes all others at once, so that one manager remains.
            var last = remaining[0];
            await Task.WhenAll(remaining.Skip(1).Select(name => lab.SetRoleAsync(name, name, "worker")));
            await lab.WaitForManagersAsync(last, last);
            var atKill = load.Acknowledged.Count;
            await lab.UntilAsync("writes continue", () => Task.FromResult(load.Acknowledged.Count > atKill + 5 ? "yes" : null));
            await load.StopAsync();

            using var client = lab.Lab.Connect(last);
            var names = (await client.ServicesAsync(LabFixture.Soon())).Select(s => s.Spec!.Name!).ToList();
            Assert.Equal(names.Count, names.Distinct().Count());
            Assert.Empty(load.Acknowledged.Keys.Except(names));

            // The killed manager returns as a worker.
            await lab.Lab.RestartAsync([leader], CancellationToken.None);
            await lab.UntilAsync($"{leader} is a worker", async () =>
            {
                using var own = lab.Lab.Connect(leader);
                return (await own.InfoAsync(LabFixture.Soon())).Swarm is { ControlAvailable: false, LocalNodeState: "active" }
                    ? "yes"
                    : null;
            });
            await lab.WaitForManagersAsync(last, last);
        }
    }

    [Fact]
    public async Task Moved_nodes_reconnect_one_by_one_or_all_at_once_with_a_hint()
    {
        await using var lab = await MembersLab.UpAsync("members-e2e-move", 3, 1);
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
        var moved = new Dictionary<string, string>();
        foreach (var (name, address) in new[] { ("m3", "33"), ("w1", "34"), ("m2", "32"), ("m1", "31") })
        {
            moved[name] = lab.Lab.Address("m1").ToString().Replace(".11", "." + address, StringComparison.Ordinal);
            await lab.MoveAsync(name, moved[name]);
            await WaitForAddressesAsync(lab, name == "m1" ? "m2" : "m1", moved);
        }

        // m3 is down while the others move, and returns with a new address. Only the worker knows both sides. Guard:
        // "lost managers" of ManagerRole.
        await lab.Lab.KillAsync(["m3"], daemonOnly: true, CancellationToken.None);
        moved.Remove("m3");
        foreach (var (name, address) in new[] { ("m2", "42"), ("m1", "41") })
        {
            moved[name] = moved["w1"].Replace(".34", "." + address, StringComparison.Ordinal);
            await lab.MoveAsync(name, moved[name]);
            await WaitForAddressesAsync(lab, name == "m1" ? "m2" : "m1", moved);
        }

        moved["m3"] = moved["w1"].Replace(".34", ".43", StringComparison.Ordinal);
        await lab.MoveAsync("m3", moved["m3"]);
        await lab.Lab.RestartAsync(["m3"], CancellationToken.None);
        await WaitForAddressesAsync(lab, "m3", moved);

        await lab.Lab.KillAsync(["m1", "m2", "m3", "w1"], daemonOnly: true, CancellationToken.None);
        foreach (var name in moved.Keys.ToList())
        {
            moved[name] = $"10.99.99.{name[1]}{(name[0] == 'w' ? 9 : 0)}";
            await lab.MoveAsync(name, moved[name]);
        }

        await lab.Lab.RestartAsync(["m1", "m2", "m3", "w1"], CancellationToken.None);
        foreach (var name in new[] { "m2", "m3", "w1" })
        {
            using var client = lab.Lab.Connect(name);
            await client.MeetPeerAsync(moved["m1"], LabFixture.Soon());
        }

        await WaitForAddressesAsync(lab, "m3", moved);
        await lab.WaitForManagersAsync("m2", "m1", "m2", "m3");
        await lab.WaitForTasksAsync("m1", "kept", 4);
    }

    [Fact]
    public async Task Manager_demoted_and_promoted_during_a_partition_rejoins_afterwards()
    {
        // Found by membership-storm, seeds 23, 28 and 29: the replica never learns of its removal, so the node must
        // request membership again.
        await using var lab = await MembersLab.UpAsync("members-e2e-blink", 3, 0);
        var leader = await lab.LeaderAsync("m1");
        var cut = leader == "m3" ? "m2" : "m3";
        await lab.Lab.PartitionAsync([cut], CancellationToken.None);
        await lab.UntilAsync($"{cut} is unreachable", async () =>
            (await lab.NodesAsync(leader)).Single(n => n.Description?.Hostname == cut).ManagerStatus?.Reachability == "unreachable"
                ? "yes"
                : null
        );
        await lab.SetRoleAsync(leader, cut, "worker");
        await lab.WaitForManagersAsync(leader, [.. new[] { "m1", "m2", "m3" }.Where(m => m != cut)]);
        await lab.SetRoleAsync(leader, cut, "manager");
        await lab.Lab.HealAsync(CancellationToken.None);
        await lab.WaitForManagersAsync(leader, "m1", "m2", "m3");
        await lab.WaitForManagersAsync(cut, "m1", "m2", "m3");
    }

    [Fact]
    public async Task Changes_that_would_lose_the_quorum_are_refused_and_a_stopping_leader_hands_over()
    {
        await using var lab = await MembersLab.UpAsync("members-e2e-quorum", 3, 1);
        var leader = await lab.LeaderAsync("m1");
        await lab.Lab.RestartAsync([leader], CancellationToken.None);
        var next = await lab.LeaderAsync(leader);
        Assert.NotEqual(leader, next);

        // Leadership goes to the requested manager.
        using (var client = lab.Lab.Connect("m1"))
        {
            var m2 = (await lab.NodesAsync("m1")).Single(n => n.Description?.Hostname == "m2").ID;
            Assert.Equal(m2, await client.TransferLeadershipAsync(m2, LabFixture.Soon()));
            var worker = await Assert.ThrowsAsync<EngineClientException>(() => client.TransferLeadershipAsync("w1", LabFixture.Soon()));
            Assert.Contains("is not a manager", worker.Message, StringComparison.Ordinal);
        }

        Assert.Contains(
            "is a cluster manager and is a member of the raft cluster. It must be demoted to worker before removal",
            (await lab.DockerAsync("m1", "node", "rm", "--force", "m3")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "You are attempting to leave the swarm on a node that is participating as a manager. Doing so may lose the "
                + "consensus of your cluster.",
            (await lab.DockerAsync("m1", "swarm", "leave")).Error,
            StringComparison.Ordinal
        );

        // With one of three managers lost, no other may be removed.
        await lab.Lab.KillAsync(["m3"], daemonOnly: false, CancellationToken.None);
        await lab.UntilAsync("m3 is unreachable", async () =>
            (await lab.NodesAsync("m1")).Single(n => n.Description?.Hostname == "m3").ManagerStatus?.Reachability == "unreachable"
                ? "yes"
                : null
        );
        await lab.UntilAsync("the demotion of m2 is refused", async () =>
        {
            var refused = await lab.DockerAsync("m1", "node", "demote", "m2");
            Assert.NotEqual(0, refused.ExitCode);
            return refused.Error.Contains(
                "can't remove member from the raft: this would result in a loss of quorum",
                StringComparison.Ordinal
            )
                ? "yes"
                : null;
        });
        await lab.UntilAsync("m2 is not allowed to leave", async () =>
            (await lab.DockerAsync("m2", "swarm", "leave")).Error.Contains(
                "Removing this node leaves 1 managers out of 3. Without a Raft quorum your swarm will be inaccessible.",
                StringComparison.Ordinal
            )
                ? "yes"
                : null
        );

        // The lost manager may be demoted, then one of the remaining two, but not the last.
        await lab.SetRoleAsync("m1", "m3", "worker");
        await lab.WaitForManagersAsync("m1", "m1", "m2");
        await lab.SetRoleAsync("m1", "m2", "worker");
        await lab.WaitForManagersAsync("m1", "m1");
        Assert.Contains(
            "attempting to demote the last manager of the swarm",
            (await lab.DockerAsync("m1", "node", "demote", "m1")).Error,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "Removing the last manager erases all current state of the swarm.",
            (await lab.DockerAsync("m1", "swarm", "leave")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Acknowledged_writes_are_immediately_visible_on_all_managers()
    {
        await using var lab = await MembersLab.UpAsync("members-e2e-read", 3, 0);
        string[] managers = ["m1", "m2", "m3"];
        for (var i = 0; i < 20; i++)
        {
            await WriteAndReadAsync(lab, $"w{i}", managers[i % 3], managers);
        }

        var cut = await lab.LeaderAsync("m1");
        var rest = managers.Where(m => m != cut).ToArray();
        await lab.Lab.PartitionAsync([cut], CancellationToken.None);
        await lab.UntilAsync("the others elect a leader", async () =>
            await lab.LeaderAsync(rest[0]) is { } leader && leader != cut ? "yes" : null
        );
        await WriteAndReadAsync(lab, "behind", rest[0], rest);
        using (var client = lab.Lab.Connect(cut))
        {
            // It does not know what it missed, so it must not answer.
            var refused = await Assert.ThrowsAsync<EngineClientException>(() => client.ServicesAsync(LabFixture.Soon()));
            Assert.Contains("The swarm does not have a leader.", refused.Message, StringComparison.Ordinal);
            refused = await Assert.ThrowsAsync<EngineClientException>(() => client.NodesAsync(LabFixture.Soon()));
            Assert.Contains("The swarm does not have a leader.", refused.Message, StringComparison.Ordinal);
        }

        await lab.Lab.HealAsync(CancellationToken.None);
        await lab.UntilAsync("the partitioned manager responds and knows the new service", async () =>
        {
            using var client = lab.Lab.Connect(cut);
            var names = (await client.ServicesAsync(LabFixture.Soon())).Select(s => s.Spec!.Name).ToList();
            Assert.Contains("behind", names);
            return "yes";
        });
        for (var i = 0; i < 10; i++)
        {
            await WriteAndReadAsync(lab, $"after{i}", managers[i % 3], managers);
        }
    }

    private static async Task WriteAndReadAsync(MembersLab lab, string name, string through, IEnumerable<string> readers)
    {
        using var writer = lab.Lab.Connect(through);
        var id = (await writer.CreateServiceAsync(Specs.Sleepers(name, 0), LabFixture.Soon())).ID;
        foreach (var reader in readers)
        {
            using var client = lab.Lab.Connect(reader);
            Assert.Contains(await client.ServicesAsync(LabFixture.Soon()), service => service.ID == id);
        }
    }

    private static Task WaitForAddressesAsync(MembersLab lab, string through, IReadOnlyDictionary<string, string> addresses) =>
        lab.UntilAsync("the nodes are known at their addresses: " + string.Join(", ", addresses), async () =>
        {
            var nodes = await lab.NodesAsync(through);
            return addresses.All(moved =>
                nodes.Single(n => n.Description?.Hostname == moved.Key) is { Status: { State: "ready" } status } node
                && status.Addr == moved.Value
                && (node.ManagerStatus is null || node.ManagerStatus.Addr == moved.Value + ":2377")
            )
                ? "yes"
                : null;
        });
}
