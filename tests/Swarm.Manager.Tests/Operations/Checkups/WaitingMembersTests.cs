using Swarm.Manager.Operations.Checkups;
using Swarm.Model;

namespace Swarm.Manager.Tests.Operations.Checkups;

public sealed class WaitingMembersTests
{
    [Fact]
    public void Single_replicas_are_members_only_if_they_name_each_other()
    {
        List<SwarmTask> stuck =
        [
            TaskOf("shop_web", "DB=db"),
            TaskOf("shop_db", "A=1"),
            TaskOf("shop_etcd1", "PEERS=etcd1,etcd2"),
            TaskOf("shop_etcd2", "PEERS=etcd1,etcd2"),
            TaskOf("pair", "A=1"),
            TaskOf("pair", "A=1"),
        ];

        Assert.Equal(["shop_etcd1", "shop_etcd2", "pair", "pair"], WaitingMembers.MembersAmong(stuck).Select(task => task.ServiceName));
    }

    private static SwarmTask TaskOf(string service, string variable) =>
        new()
        {
            ServiceName = service,
            Spec = new() { Container = new() { Env = [variable] } },
        };
}
