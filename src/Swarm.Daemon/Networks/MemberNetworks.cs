using System.Collections.Immutable;
using System.Net;
using Swarm.Agent;
using Swarm.Images;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Networks;

/// <summary>Attaches standalone containers to cluster networks by requests to the leader.</summary>
internal sealed class MemberNetworks(DispatcherClient managers, NodeAgent agent, TimeProvider time) : IClusterNetworks
{
    /// <summary>Time for this node to set up its part of the network.</summary>
    private static readonly TimeSpan SetupTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Time to report a released attachment. If it expires, the next session reports it.</summary>
    private static readonly TimeSpan DetachTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Time for the managers and this node to apply an attachment's new names.</summary>
    private static readonly TimeSpan RenameTimeout = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public async Task<Network?> FindAsync(string network, CancellationToken cancellation) =>
        (await CatchAsync(() => managers.FindNetworkAsync(new FindNetworkRequest { Network = network }, cancellation))).Network;

    /// <inheritdoc/>
    public async Task<AttachedNetwork?> AttachAsync(
        string containerId,
        string network,
        ImmutableArray<IPAddress> requested,
        ImmutableArray<string> names,
        Action<AttachedNetwork> assigned,
        CancellationToken cancellation
    )
    {
        if (await FindAsync(network, cancellation) is null)
        {
            return null;
        }

        var request = new AttachNetworkRequest
        {
            ContainerId = containerId,
            Network = network,
            Addresses = [.. requested.Select(address => address.ToString())],
            Names = names,
        };
        var attached = await CatchAsync(() => managers.AttachNetworkAsync(request, cancellation));
        using var deadline = new CancellationTokenSource(SetupTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        var setup = new AttachmentSetup(
            token => managers.AttachNetworkAsync(request, token),
            (current, token) =>
            {
                assigned(new AttachedNetwork(current.TaskId, current.Network, current.Attachment));
                return agent.WaitForNetworkAsync(current.Network.Id, current.TaskId, token);
            },
            time
        );
        try
        {
            attached = await CatchAsync(() => setup.WaitAsync(attached, linked.Token));
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested && !cancellation.IsCancellationRequested)
        {
            await DetachAsync(containerId, attached.Network.Id, cancellation);
            throw new EngineException(500, $"Could not attach to network {network}: timed out while setting up the network on this node");
        }
        catch (TaskRejectedException rejected)
        {
            await DetachAsync(containerId, attached.Network.Id, cancellation);
            throw new EngineException(500, $"Could not attach to network {network}: {rejected.Message}");
        }

        return new AttachedNetwork(attached.TaskId, attached.Network, attached.Attachment);
    }

    /// <inheritdoc/>
    public async Task DetachAsync(string containerId, string networkId, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(DetachTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        try
        {
            await managers.DetachNetworkAsync(new DetachNetworkRequest { ContainerId = containerId, NetworkId = networkId }, linked.Token);
        }
        catch (Exception failure)
            when (failure is RpcFault || (failure is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            // The next session reports it.
        }
    }

    /// <inheritdoc/>
    public async Task RenameAsync(ContainerAttachment attachment, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(RenameTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, deadline.Token);
        var request = new AttachNetworkRequest
        {
            ContainerId = attachment.ContainerId,
            Network = attachment.NetworkId,
            Names = attachment.Names,
            TaskId = attachment.TaskId,
        };
        try
        {
            await managers.AttachNetworkAsync(request, linked.Token);
            await agent.WaitForNetworkAsync(
                attachment.NetworkId,
                table => table.Endpoints.TryGetValue(attachment.TaskId, out var endpoint) && endpoint.Names.SequenceEqual(attachment.Names),
                linked.Token
            );
        }
        catch (Exception failure)
            when (failure is RpcFault or TaskRejectedException
                || (failure is OperationCanceledException && !cancellation.IsCancellationRequested)
            )
        {
            agent.RestartSession();
        }
    }

    /// <exception cref="EngineException">The call failed with an <see cref="RpcFault"/>.</exception>
    private static async Task<T> CatchAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (RpcFault fault)
        {
            throw new EngineException(
                fault.Status switch
                {
                    RpcStatus.FailedPrecondition => 403,
                    RpcStatus.InvalidArgument => 400,
                    RpcStatus.NotFound => 404,
                    _ => 503,
                },
                fault.Message,
                fault
            );
        }
    }
}
