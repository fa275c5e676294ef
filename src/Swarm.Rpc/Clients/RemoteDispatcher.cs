using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Wire;

namespace Swarm.Rpc.Clients;

/// <summary>Calls the dispatcher of another node.</summary>
/// <param name="timeout">The time limit for the first message of a session.</param>
internal sealed class RemoteDispatcher(RpcChannels channels, string address, TimeSpan timeout) : IDispatcherClient
{
    public IAsyncEnumerable<SessionMessage> SessionAsync(SessionRequest request, CancellationToken cancellation) =>
        channels.StreamAsync(address, RpcMethods.Session, request, timeout, cancellation);

    public Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellation) =>
        channels.CallAsync(address, RpcMethods.Heartbeat, request, RpcLimits.CallTimeout, cancellation);

    public Task UpdateTaskStatusAsync(UpdateTaskStatusRequest request, CancellationToken cancellation) =>
        channels.CallAsync(address, RpcMethods.UpdateTaskStatus, request, RpcLimits.CommitTimeout, cancellation);

    public Task AcknowledgeNetworksAsync(AcknowledgeNetworksRequest request, CancellationToken cancellation) =>
        channels.CallAsync(address, RpcMethods.AcknowledgeNetworks, request, RpcLimits.CallTimeout, cancellation);
}
