using Swarm.Daemon.State;
using Swarm.Images;
using Swarm.Rpc;

namespace Swarm.Daemon.Membership;

/// <summary>Transferring the leadership, and finding managers that moved.</summary>
internal sealed partial class SwarmMembership
{
    /// <summary>Maximum number of attempts. A leader can resign but not choose its successor.</summary>
    private const int MaxTransfers = 30;

    public async Task<string> TransferLeadershipAsync(string successor, CancellationToken cancellation)
    {
        if (_member is not { Manager: not null } member)
        {
            throw new EngineException(503, _member is null ? NotInSwarm : NotManager);
        }

        try
        {
            for (var transfers = 1; ; transfers++)
            {
                var leader = await member.TransferLeadershipAsync(successor, cancellation);
                if (successor.Length == 0 || leader == successor)
                {
                    return leader;
                }

                if (transfers == MaxTransfers)
                {
                    throw new EngineException(
                        500,
                        $"leadership transfer to {successor} failed after {MaxTransfers} elections; {leader} is the leader"
                    );
                }
            }
        }
        catch (RpcFault fault)
        {
            throw new EngineException(
                fault.Status switch
                {
                    RpcStatus.NotFound => 404,
                    RpcStatus.FailedPrecondition => 409,
                    _ => 503,
                },
                fault.Message,
                fault
            );
        }
    }

    public async Task MeetAsync(string address, CancellationToken cancellation)
    {
        var member = _member ?? throw new EngineException(503, NotInSwarm);
        try
        {
            await member.ConnectManagerAsync(NodeAddresses.Remote(address), cancellation);
        }
        catch (RpcFault fault)
        {
            throw new EngineException(503, $"no manager of this swarm responds at {address}: {fault.Message}", fault);
        }
    }
}
