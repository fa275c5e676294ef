using Swarm.Rpc.Volumes;
using Swarm.Rpc.Wire;

namespace Swarm.Rpc.Clients;

/// <summary>Asks any manager which last copies this node has.</summary>
public sealed class DepartureClient(RpcChannels channels, PeerAddressBook managers, Random random, TimeProvider time)
{
    public Task<DepartureResponse> CheckAsync(CancellationToken cancellation) =>
        new ManagerCalls(managers, random, time).CallAsync(
            (address, token) =>
                channels.CallAsync(address, RpcMethods.CheckDeparture, new DepartureRequest(), RpcLimits.CallTimeout, token),
            cancellation
        );
}
