using System.Runtime.CompilerServices;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Security;

namespace Swarm.Simulation.World;

/// <summary>
/// A node's connection to the managers. It has latency, and can be cut (calls fail) or stalled (calls hang).
/// </summary>
public sealed class Link(SimulatedCluster world, string nodeId) : IDispatcherClient
{
    private CancellationTokenSource _cut = new();
    private TaskCompletionSource? _stalled;

    public bool IsCut { get; private set; }

    public bool IsStalled => _stalled is not null;

    public TimeSpan HealthySince { get; private set; }

    /// <summary>How long after its return the node sends heartbeats, but no reports on its tasks, as a busy machine does.</summary>
    public TimeSpan ReportLag { get; set; }

    public bool AnnouncesShutdown { get; set; }

    /// <summary>How long the machine is paused between the leader's next response to a heartbeat and reading it.</summary>
    public TimeSpan NextResponseLag { get; set; }

    public void Cut()
    {
        IsCut = true;
        _cut.Cancel();
    }

    public void Stall() => _stalled ??= new TaskCompletionSource();

    public void Heal()
    {
        if (IsCut)
        {
            _cut = new CancellationTokenSource();
        }

        IsCut = false;
        HealthySince = world.Time.Elapsed;

        // Waiters resume synchronously and must see that the link is no longer stalled.
        (var stalled, _stalled) = (_stalled, null);
        stalled?.TrySetResult();
    }

    public void Touch() => HealthySince = world.Time.Elapsed;

    public async IAsyncEnumerable<SessionMessage> SessionAsync(
        SessionRequest request,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        await PassAsync(cancellation);
        using var call = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _cut.Token);
        var messages = world.LeadingDispatcher.SessionAsync(Identity(), request with { IsShuttingDown = AnnouncesShutdown }, call.Token);
        await foreach (var message in messages)
        {
            await PassAsync(call.Token);
            world.Checks.OnSessionMessage(nodeId, message);
            yield return message;
        }
    }

    public async Task<HeartbeatResponse> HeartbeatAsync(HeartbeatRequest request, CancellationToken cancellation)
    {
        await PassAsync(cancellation);
        var response = await world.LeadingDispatcher.HeartbeatAsync(Identity(), request, cancellation);
        if (NextResponseLag is { Ticks: > 0 } lag)
        {
            NextResponseLag = TimeSpan.Zero;
            Stall();
            await Task.Delay(lag, world.Time, CancellationToken.None);
        }

        return response;
    }

    public async Task UpdateTaskStatusAsync(UpdateTaskStatusRequest request, CancellationToken cancellation)
    {
        if (HealthySince + ReportLag - world.Time.Elapsed is { Ticks: > 0 } lag)
        {
            await Task.Delay(lag, world.Time, cancellation);
        }

        await PassAsync(cancellation);
        await world.LeadingDispatcher.UpdateTaskStatusAsync(Identity(), request, cancellation);

        // The reply may be lost after the statuses were written.
        await PassAsync(cancellation);
    }

    public async Task AcknowledgeNetworksAsync(AcknowledgeNetworksRequest request, CancellationToken cancellation)
    {
        await PassAsync(cancellation);
        await world.LeadingDispatcher.AcknowledgeNetworksAsync(Identity(), request, cancellation);
    }

    private NodeIdentity Identity() => new(nodeId, NodeRole.Worker, "cluster");

    private async Task PassAsync(CancellationToken cancellation)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(world.Random.Next(1, 4)), world.Time, cancellation);
        while (_stalled is { } stalled)
        {
            await stalled.Task.WaitAsync(cancellation);
        }

        if (IsCut)
        {
            throw new RpcFault(RpcStatus.Unavailable, "no route to the managers");
        }
    }
}
