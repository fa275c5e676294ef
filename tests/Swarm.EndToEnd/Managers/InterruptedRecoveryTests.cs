using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Managers;

public sealed class InterruptedRecoveryTests
{
    [Fact]
    public async Task Recovery_whose_client_goes_away_halfway_can_be_repeated()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 2, workers: 0);
        await lab.ExpectAsync("echo x | swarm config create kept -; swarm config ls", "kept");
        var members = $"{lab.Lab.Paths("m1").Data}/swarm/raft/members";

        await lab.RunAsync(
            $"""
            lab kill m2; cp {members} before; swarm recover &
            timeout 60 sh -c 'while cmp -s before {members}; do :; done'; kill -KILL $! || true
            """
        );

        await lab.ExpectAsync("swarm recover >/dev/null && swarm config ls", "kept");
        await lab.ExpectAsync("swarm node ls --filter role=manager --format '[{{.Hostname}} {{.ManagerStatus}}]'", "[m1 Leader]");
    }

    [Fact]
    public async Task Cluster_that_was_just_recovered_from_a_copy_survives_a_power_cut()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 0, diskBytes: 256 << 20);
        await lab.RunAsync("echo x | swarm config create before -; lab kill --daemon-only m1");
        await lab.RunAsync("within m1 'cp -a swarm copy; rm -r swarm; mv copy swarm'; lab restart m1");

        await lab.RunAsync("swarm recover; echo x | swarm config create after -; lab powercut m1; lab restart m1");

        await lab.ExpectAsync("swarm config ls", "before", "after");
    }
}
