using Swarm.EndToEnd.Inventory;

namespace Swarm.EndToEnd.Managers;

public sealed class LoneWorkerTests
{
    [Fact]
    public async Task Worker_without_a_leader_restarts_an_unhealthy_task_until_it_is_healthy()
    {
        await using var lab = new ScriptedLab();
        await lab.UpAsync(managers: 1, workers: 1, diskBytes: 256 << 20);
        await lab.RunAsync(
            """
            within w1 'mkdir -p machine/srv/shared; touch machine/srv/shared/well'
            swarm service create -q --name web --no-resolve-image --stop-signal KILL --update-monitor 1ms --restart-delay 1s \
                --constraint node.role==worker --publish 8080:80 --mount type=bind,src=/srv/shared,dst=/shared \
                --health-cmd 'test -e /shared/well' --health-interval 300ms --health-retries 1 \
                busybox sh -c 'printf x >>/shared/starts; exec sleep 9000'
            lab kill m1; within w1 ': >machine/srv/shared/starts'
            """
        );
        await lab.ExpectAsync("lab logs w1", "Session with the managers ended");
        await lab.ExpectAsync("within w1 'cd machine/srv/shared; rm -f well; cat starts'", "xx");

        // A restart that fails on the disk shows nowhere without a leader. One is tried every two seconds.
        await lab.RunAsync("within w1 'chattr +i containers; sleep 7; chattr -i containers'");
        await lab.ExpectAsync("within w1 'touch machine/srv/shared/well'; on w1 ps", "(healthy)");
    }
}
