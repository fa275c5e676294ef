using Swarm.Model;
using Swarm.Rpc.Dispatch;

namespace Swarm.Agent.Tests;

public sealed class LeaseKeeperTests
{
    private static readonly TaskLease Grant = new() { TaskId = "db", Length = TimeSpan.FromSeconds(10) };

    [Fact]
    public void Lease_that_could_not_be_written_is_not_reported_as_held_until_a_renewal_succeeds()
    {
        var containers = new Containers { IsBroken = true };
        var keeper = new LeaseKeeper(containers, new ConditionBoard(TimeProvider.System));

        keeper.Take([Grant], askedAt: TimeSpan.Zero);
        Assert.Null(Assert.Single(keeper.Held).Length);

        containers.IsBroken = false;
        keeper.Take([Grant], askedAt: TimeSpan.FromSeconds(1));
        Assert.Equal((Grant.Length, TimeSpan.FromSeconds(11)), (Assert.Single(keeper.Held).Length, containers.End));
    }

    private sealed class Containers : ITaskLeases
    {
        public bool IsBroken { get; set; }
        public TimeSpan? End { get; private set; }
        public TimeSpan Now => TimeSpan.Zero;

        public IEnumerable<string> List() => [];

        public bool IsEnforced(string taskId) => true;

        public void Set(string taskId, TimeSpan? end)
        {
            if (IsBroken)
            {
                throw new IOException("Input/output error");
            }

            End = end;
        }
    }
}
