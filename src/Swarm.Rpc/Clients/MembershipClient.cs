using Swarm.Rpc.Membership;
using Swarm.Rpc.Wire;

namespace Swarm.Rpc.Clients;

/// <summary>Calls the leader to add this node to the Raft group or remove it.</summary>
public sealed class MembershipClient(RpcChannels channels, PeerAddressBook managers, Random random, TimeProvider time)
{
    private readonly ManagerCalls _calls = new(managers, random, time);

    /// <inheritdoc cref="IMembership.JoinManagerAsync"/>
    public Task<JoinManagerResponse> JoinManagerAsync(JoinManagerRequest request, CancellationToken cancellation) =>
        _calls.CallAsync(
            (address, token) => channels.CallAsync(address, RpcMethods.JoinManager, request, RpcLimits.JoinManagerTimeout, token),
            cancellation
        );

    /// <inheritdoc cref="IMembership.TransferLeadershipAsync"/>
    public Task<TransferLeadershipResponse> TransferLeadershipAsync(TransferLeadershipRequest request, CancellationToken cancellation) =>
        _calls.CallAsync(
            (address, token) => channels.CallAsync(address, RpcMethods.TransferLeadership, request, RpcLimits.CommitTimeout, token),
            cancellation
        );

    /// <summary>
    /// Sends this node's address to the manager at <paramref name="address"/> and learns the addresses of the managers
    /// from it.
    /// </summary>
    /// <param name="ownAddress">The host:port at which this node is reachable.</param>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.Unavailable"/>: no manager of this cluster responds there.
    /// </exception>
    public async Task MeetAsync(string address, string ownAddress, CancellationToken cancellation)
    {
        var answer = await channels.CallAsync(
            address,
            RpcMethods.Meet,
            new MeetRequest { Address = ownAddress },
            RpcLimits.CallTimeout,
            cancellation
        );
        managers.SetReported(answer.NodeId, address);
        foreach (var manager in answer.Managers)
        {
            managers.Hint(manager.NodeId, manager.Address);
        }
    }

    /// <inheritdoc cref="IMembership.LeaveManagerAsync"/>
    public Task LeaveManagerAsync(CancellationToken cancellation) => LeaveAsync(new LeaveManagerRequest(), cancellation);

    /// <summary>Leaves the Raft group and gives up the role, so that no later request adds this node. Returns whether it has.</summary>
    public async Task<bool> WithdrawAsync(CancellationToken cancellation) =>
        (await LeaveAsync(new LeaveManagerRequest { Demote = true }, cancellation)).IsDemoted;

    private Task<LeaveManagerResponse> LeaveAsync(LeaveManagerRequest request, CancellationToken cancellation) =>
        _calls.CallAsync(
            (address, token) => channels.CallAsync(address, RpcMethods.LeaveManager, request, RpcLimits.CommitTimeout, token),
            cancellation
        );
}
