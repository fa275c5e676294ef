using Grpc.Core;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Consensus;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Links;
using Swarm.Rpc.Membership;
using Swarm.Rpc.Wire;
using Swarm.Security;

namespace Swarm.Rpc.Hosting;

/// <summary>Binds each RPC method to its access policy and its implementation.</summary>
internal sealed partial class RpcCalls(
    CallGate gate,
    Func<RpcServices> services,
    string nodeId,
    RpcServerOptions options,
    JoinAudit joins,
    ILogger<LinkServer> logger,
    CancellationToken stopping
)
{
    private readonly ServerServiceDefinition.Builder _methods = ServerServiceDefinition.CreateBuilder();

    internal ServerServiceDefinition Bind()
    {
        Streaming(RpcMethods.Session, CallPolicy.Node, (caller, request, cancellation) =>
            Available(services().Dispatcher).SessionAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.Heartbeat, CallPolicy.Node, (caller, request, _, cancellation) =>
            Available(services().Dispatcher).HeartbeatAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.UpdateTaskStatus, CallPolicy.Node, async (caller, request, _, cancellation) =>
        {
            await Available(services().Dispatcher).UpdateTaskStatusAsync(caller, request, cancellation);
            return new UpdateTaskStatusResponse();
        });
        Unary(RpcMethods.AcknowledgeNetworks, CallPolicy.Node, async (caller, request, _, cancellation) =>
        {
            await Available(services().Dispatcher).AcknowledgeNetworksAsync(caller, request, cancellation);
            return new AcknowledgeNetworksResponse();
        });
        Unary(RpcMethods.FindNetwork, CallPolicy.Node, (caller, request, _, cancellation) =>
            Available(services().Dispatcher).FindNetworkAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.AttachNetwork, CallPolicy.Node, (caller, request, _, cancellation) =>
            Available(services().Dispatcher).AttachNetworkAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.DetachNetwork, CallPolicy.Node, async (caller, request, _, cancellation) =>
        {
            await Available(services().Dispatcher).DetachNetworkAsync(caller, request, cancellation);
            return new DetachNetworkResponse();
        });
        Unary(RpcMethods.GetRootCertificate, CallPolicy.Anyone, (_, _, _, cancellation) =>
            Available(services().NodeCa).GetRootCertificateAsync(cancellation)
        );
        Unary(RpcMethods.IssueCertificate, CallPolicy.Joining, (_, request, context, cancellation) =>
            joins.RecordAsync(Caller.Of(context).Address, () => Available(services().NodeCa).IssueCertificateAsync(request, cancellation))
        );
        Unary(RpcMethods.RenewCertificate, CallPolicy.Renewing, (caller, request, context, cancellation) =>
            Available(services().NodeCa).RenewCertificateAsync(caller, gate.HasExpired(Caller.Of(context)), request, cancellation)
        );
        Unary(RpcMethods.JoinManager, CallPolicy.Manager, (caller, request, context, cancellation) =>
        {
            var address = PeerAddress.Resolve(request.Address, Caller.Of(context).Address);
            var completed = request with { Address = address, IssuedAt = Caller.Of(context).StoreIndex };
            return Available(services().Membership).JoinManagerAsync(caller, completed, cancellation);
        });
        Unary(RpcMethods.LeaveManager, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Membership).LeaveManagerAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.TransferLeadership, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Membership).TransferLeadershipAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.Meet, CallPolicy.Node, Meet);
        Unary(RpcMethods.Inquire, CallPolicy.Anyone, InquireAsync);
        Streaming(RpcMethods.TaskLogs, CallPolicy.Manager, (caller, request, cancellation) =>
            Available(services().Work).LogsAsync(caller, request, cancellation)
        );
        Duplex(RpcMethods.Exec, CallPolicy.Manager, (caller, input, cancellation) =>
            Available(services().Work).ExecAsync(caller, input, cancellation)
        );
        Duplex(RpcMethods.Archive, CallPolicy.Manager, (caller, input, cancellation) =>
            Available(services().Work).ArchiveAsync(caller, input, cancellation)
        );
        Streaming(RpcMethods.Networks, CallPolicy.Manager, (caller, request, cancellation) =>
            Available(services().Work).NetworksAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.Checkup, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Work).CheckupAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.TryEncryption, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Work).TryEncryptionAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.Audit, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Work).AuditAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.FindImage, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Work).FindImageAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.Paths, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Work).PathsAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.PruneNode, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Work).PruneAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.NodeLoad, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Work).LoadAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.Floating, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().Work).FloatingAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.FindImageHolders, CallPolicy.Node, (caller, request, _, cancellation) =>
            Available(services().ImageDirectory).FindHoldersAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.FindImageTag, CallPolicy.Node, (caller, request, _, cancellation) =>
            Available(services().ImageDirectory).FindTagAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.CheckDeparture, CallPolicy.Node, (caller, _, _, cancellation) =>
            Available(services().CheckDeparture)(caller.NodeId, cancellation)
        );
        Unary(RpcMethods.CallUpdateHook, CallPolicy.Node, (_, request, _, cancellation) =>
            Available(services().UpdateHooks).CallHookAsync(request, cancellation)
        );
        Unary(RpcMethods.StoreBlob, CallPolicy.Manager, (caller, request, _, cancellation) =>
            Available(services().RegistryStorage).StoreBlobAsync(caller, request, cancellation)
        );
        Unary(RpcMethods.Consensus, CallPolicy.Manager, ConsensusAsync);
        _methods.AddMethod(RpcMethods.ConsensusLink, LinkAsync);
        BindVolumes();
        return _methods.Build();
    }

    private async Task<OpaqueBytes> ConsensusAsync(
        NodeIdentity caller,
        OpaqueBytes request,
        ServerCallContext context,
        CancellationToken cancellation
    ) => new(await ConsensusFor(caller, context)(caller.NodeId, request.Bytes, cancellation));

    private async Task LinkAsync(
        IAsyncStreamReader<OpaqueBytes> requests,
        IServerStreamWriter<OpaqueBytes> answers,
        ServerCallContext context
    )
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        try
        {
            await new LinkServer(requests, answers, linked, logger).RunAsync(() =>
            {
                var caller = gate.Authorize(Caller.Of(context), CallPolicy.Manager, RpcMethods.ConsensusLink.FullName);
                var handler = ConsensusFor(caller, context);
                return (request, cancellation) => handler(caller.NodeId, request, cancellation);
            });
        }
        catch (RpcFault fault)
        {
            throw FaultTrailers.ToException(fault);
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw FaultTrailers.ToException(Interrupted());
        }
    }

    /// <summary>Returns the handler for consensus messages of this caller, if it may send any.</summary>
    private PeerCallHandler ConsensusFor(NodeIdentity caller, ServerCallContext context)
    {
        // Addresses can be reassigned. A response in place of another member would count as that member's vote or
        // acknowledgement.
        if (context.RequestHeaders.GetValue(PeerCalls.RecipientHeader) is { } recipient && recipient != nodeId)
        {
            throw new RpcFault(RpcStatus.Unavailable, $"this is node {nodeId}, not manager {recipient}");
        }

        if (PeerCalls.Recoveries(context.RequestHeaders) is { } recoveries && options.IsOutdated(caller.NodeId, recoveries))
        {
            throw new RpcFault(RpcStatus.Outdated, $"the swarm was recovered without manager {caller.NodeId}, which is now a worker");
        }

        var handler = Available(services().Consensus);
        ReportPeer(caller, context.RequestHeaders.GetValue(PeerCalls.AddressHeader), context);
        return handler;
    }

    private Task<MeetResponse> Meet(NodeIdentity caller, MeetRequest request, ServerCallContext context, CancellationToken cancellation)
    {
        if (caller.Role == NodeRole.Manager)
        {
            ReportPeer(caller, request.Address, context);
        }

        return Task.FromResult(
            new MeetResponse
            {
                NodeId = nodeId,
                Managers = [.. options.Peers().Select(peer => new ManagerAddress { NodeId = peer.Key, Address = peer.Value })],
            }
        );
    }

    private async Task<InquiryResponse> InquireAsync(
        NodeIdentity caller,
        InquiryRequest request,
        ServerCallContext context,
        CancellationToken cancellation
    )
    {
        if (caller.Role != NodeRole.Manager)
        {
            throw new RpcFault(RpcStatus.PermissionDenied, $"{RpcMethods.Inquire.FullName}: the certificate of a manager is required");
        }

        var isRemoved = !gate.IsMember(Caller.Of(context));
        var own = await Available(options.Describe)(isRemoved ? new InquiryRequest() : request, cancellation);
        return isRemoved ? own with { Log = null, IsCallerRemoved = true } : own;
    }

    private void ReportPeer(NodeIdentity caller, string? address, ServerCallContext context)
    {
        if (address is { Length: > 0 and <= PeerAddress.MaxLength })
        {
            options.PeerSeen(caller.NodeId, PeerAddress.Resolve(address, Caller.Of(context).Address));
        }
    }

    private void Unary<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method,
        CallPolicy policy,
        Func<NodeIdentity, TRequest, ServerCallContext, CancellationToken, Task<TResponse>> answer
    )
        where TRequest : class
        where TResponse : class => _methods.AddMethod(method.Untyped, async Task<object> (object request, ServerCallContext context) =>
        {
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
            try
            {
                return await answer(gate.Authorize(Caller.Of(context), policy, method.FullName), (TRequest)request, context, linked.Token);
            }
            catch (RpcFault fault)
            {
                throw FaultTrailers.ToException(fault);
            }
            catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
            {
                throw FaultTrailers.ToException(Interrupted());
            }
        });

    private void Streaming<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method,
        CallPolicy policy,
        Func<NodeIdentity, TRequest, CancellationToken, IAsyncEnumerable<TResponse>> answer
    )
        where TRequest : class
        where TResponse : class =>
        _methods.AddMethod(method.Untyped, (object request, IServerStreamWriter<object> writer, ServerCallContext context) =>
            SendAsync(method, policy, writer, context, (caller, cancellation) => answer(caller, (TRequest)request, cancellation))
        );

    private void Duplex<TRequest, TResponse>(
        RpcMethod<TRequest, TResponse> method,
        CallPolicy policy,
        Func<NodeIdentity, IAsyncEnumerable<TRequest>, CancellationToken, IAsyncEnumerable<TResponse>> answer
    )
        where TRequest : class
        where TResponse : class =>
        _methods.AddMethod(
            method.Untyped,
            (IAsyncStreamReader<object> reader, IServerStreamWriter<object> writer, ServerCallContext context) =>
                SendAsync(method, policy, writer, context, (caller, cancellation) =>
                    answer(caller, reader.ReadAllAsync(CancellationToken.None).Cast<TRequest>(), cancellation)
                )
        );

    private async Task SendAsync(
        IMethod method,
        CallPolicy policy,
        IServerStreamWriter<object> writer,
        ServerCallContext context,
        Func<NodeIdentity, CancellationToken, IAsyncEnumerable<object>> answer
    )
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        try
        {
            var messages = answer(gate.Authorize(Caller.Of(context), policy, method.FullName), linked.Token);
            await foreach (var message in messages.WithCancellation(linked.Token))
            {
                await writer.WriteAsync(message, linked.Token);
            }
        }
        catch (RpcFault fault)
        {
            throw FaultTrailers.ToException(fault);
        }
        catch (OperationCanceledException) when (!context.CancellationToken.IsCancellationRequested)
        {
            throw FaultTrailers.ToException(Interrupted());
        }
    }

    /// <summary>The end of the daemon, of its leadership or of the caller's session cancels a call.</summary>
    private RpcFault Interrupted() =>
        new(RpcStatus.Unavailable, stopping.IsCancellationRequested ? "this node is stopping" : "the call was interrupted, try again");

    private static T Available<T>(T? service)
        where T : class => service ?? throw RpcFault.NoManager();
}
