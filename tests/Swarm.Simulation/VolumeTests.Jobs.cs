using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Simulation.World;
using static Swarm.Simulation.World.VolumeWorkload;

namespace Swarm.Simulation;

public sealed partial class VolumeTests
{
    [Fact]
    public void A_lost_volume_is_replaced_while_a_job_that_mounts_it_waits_for_its_node()
    {
        var home = Run(Db);
        var job = Operator.WithImage(Spec("dump", 1, "data"), SimulatedImages.EndlessJob);
        new Operator(_world).Create(job with { Mode = ServiceMode.ReplicatedJob, TotalCompletions = 1 });
        Until(() => Active("dump") is [{ Status.State: TaskState.Running }]);
        Assert.Same(home, NodeOf("dump"));
        _world.Call(() => home.PowerCut(losesUnsynced: true));
        Until(() => View.Nodes.Find(home.Id)!.Status.State == NodeState.Down);

        Ask(() => _world.Volumes.ReplaceAsync("data", "", new MemoryStream(new byte[42]), how: new(), default));
        Until(() => Active("db") is [{ Status.State: TaskState.Running } task] && task.NodeId != home.Id);

        Assert.True(JobTasks.IsAwaited(View, Assert.Single(Active("dump"))));
    }
}
