using System.Collections.Frozen;
using System.Net.Security;
using System.Reflection;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Consensus;
using Swarm.Rpc.Hosting;
using Swarm.Rpc.Wire;
using Swarm.Security;
using Swarm.Security.Certificates;
using Swarm.Security.Tls;

namespace Swarm.Rpc.Tests;

/// <summary>
/// Access control for all RPC methods and all kinds of callers. Each method must have an entry in <see cref="Permitted"/>
/// that lists the permitted callers. All others are tried and must be rejected.
/// </summary>
public sealed class AuthorizationTests : IAsyncLifetime
{
    private const string Unauthenticated = "a machine without a certificate";
    private const string Worker = "a worker";
    private const string Manager = "a manager";
    private const string Demoted = "a manager that was demoted, with its old certificate";
    private const string RemovedWorker = "a worker that was removed";
    private const string RemovedManager = "a manager that was removed";
    private const string Expired = "a manager whose certificate has expired";
    private const string Foreign = "a manager of another root";
    private const string OtherCluster = "a manager of another cluster under the same root";
    private const string NotANode = "a certificate of the root without a role";

    private static readonly string[] AllCallers =
    [
        Unauthenticated,
        Worker,
        Manager,
        Demoted,
        RemovedWorker,
        RemovedManager,
        Expired,
        Foreign,
        OtherCluster,
        NotANode,
    ];
    private static readonly string[] Nodes = [Worker, Manager, Demoted];

    private static readonly FrozenDictionary<string, string[]> Permitted = new Dictionary<string, string[]>
    {
        ["/swarm.Dispatcher/Session"] = Nodes,
        ["/swarm.Dispatcher/Heartbeat"] = Nodes,
        ["/swarm.Dispatcher/UpdateTaskStatus"] = Nodes,
        ["/swarm.Dispatcher/AcknowledgeNetworks"] = Nodes,
        ["/swarm.Dispatcher/FindNetwork"] = Nodes,
        ["/swarm.Dispatcher/AttachNetwork"] = Nodes,
        ["/swarm.Dispatcher/DetachNetwork"] = Nodes,
        ["/swarm.NodeCa/GetRootCertificate"] = [Unauthenticated, Worker, Manager, Demoted, RemovedWorker, RemovedManager, Expired],
        ["/swarm.NodeCa/IssueCertificate"] = [Unauthenticated],
        ["/swarm.NodeCa/RenewCertificate"] = [.. Nodes, Expired],
        ["/swarm.Membership/JoinManager"] = [Manager],
        ["/swarm.Membership/LeaveManager"] = [Manager],
        ["/swarm.Membership/TransferLeadership"] = [Manager],
        ["/swarm.Membership/Meet"] = Nodes,
        ["/swarm.Membership/Inquire"] = [Manager, Demoted, RemovedManager, Expired],
        ["/swarm.Consensus/Call"] = [Manager],
        ["/swarm.Consensus/Link"] = [Manager],
        ["/swarm.NodeWork/Logs"] = [Manager],
        ["/swarm.NodeWork/Exec"] = [Manager],
        ["/swarm.NodeWork/Archive"] = [Manager],
        ["/swarm.NodeWork/Networks"] = [Manager],
        ["/swarm.NodeWork/Checkup"] = [Manager],
        ["/swarm.NodeWork/TryEncryption"] = [Manager],
        ["/swarm.NodeWork/Audit"] = [Manager],
        ["/swarm.NodeWork/FindImage"] = [Manager],
        ["/swarm.NodeWork/Paths"] = [Manager],
        ["/swarm.NodeWork/Prune"] = [Manager],
        ["/swarm.NodeWork/Load"] = [Manager],
        ["/swarm.NodeWork/Floating"] = [Manager],
        ["/swarm.Images/FindHolders"] = Nodes,
        ["/swarm.Images/FindTag"] = Nodes,
        ["/swarm.Inventory/CheckDeparture"] = Nodes,
        ["/swarm.Images/CallHook"] = Nodes,
        ["/swarm.Registry/StoreBlob"] = [Manager],
    }.ToFrozenDictionary(StringComparer.Ordinal);

    private readonly TestCluster _cluster = new();
    private readonly RootCertificate _stranger = RootCertificate.Create(TimeProvider.System);
    private readonly RecordingServices _services = new();
    private readonly HashSet<string> _removed = [];
    private readonly HashSet<string> _demoted = [];
    private string _address = "";

    public static TheoryData<string> Callers => [.. AllCallers];

    private static IEnumerable<IMethod> Methods =>
        typeof(RpcMethods)
            .GetFields(BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.Public)
            .Select(one => one.GetValue(null))
            .OfType<IMethod>();

    public async ValueTask InitializeAsync()
    {
        _services.Messages.Writer.Complete();
        _address = await _cluster.ServeAsync(
            _cluster.Node("m1", NodeRole.Manager),
            _services.Offered,
            new RpcServerOptions
            {
                Standing = StandingOf,
                Describe = (_, _) =>
                {
                    _services.Calls.Enqueue(("Inquire", ""));
                    return Task.FromResult(new Membership.InquiryResponse());
                },
                Peers = () =>
                {
                    _services.Calls.Enqueue(("Meet", ""));
                    return new Dictionary<string, string>();
                },
            }
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _stranger.Dispose();
    }

    [Fact]
    public void Every_method_has_an_access_rule() =>
        Assert.Equal(Permitted.Keys.Order(), Methods.Select(method => method.FullName).Order());

    [Theory]
    [MemberData(nameof(Callers))]
    public async Task Each_caller_can_access_exactly_the_permitted_methods(string kind)
    {
        var tls = TlsOf(kind);
        var channel = new PeerChannel(_address, tls, TimeProvider.System, RpcLimits.ConnectTimeout, RpcLimits.MaxCallSize);
        foreach (var method in Methods)
        {
            _services.Calls.Clear();
            var fault = await InvokeAsync(method, channel);
            if (Permitted[method.FullName].Contains(kind))
            {
                Assert.True(fault is null, $"{kind} may call {method.FullName}, but: {fault?.Message}");
                // The handler receives the identity from the certificate, whatever the request contains.
                var (_, caller) = Assert.Single(_services.Calls);
                Assert.Contains(caller, new[] { "", IdOf(kind) });
            }
            else
            {
                Assert.True(fault is not null, $"{kind} may not call {method.FullName}, but did");
                Assert.Empty(_services.Calls);
                Assert.True(
                    fault.Status is RpcStatus.Unauthenticated or RpcStatus.PermissionDenied
                        || (IsRejectedByTls(kind) && fault.Status == RpcStatus.Unavailable),
                    $"{kind}, {method.FullName}: {fault.Status} {fault.Message}"
                );
            }
        }

        channel.Release();
    }

    [Fact]
    public async Task Removed_or_demoted_node_loses_access_on_an_open_connection()
    {
        var channels = _cluster.Channels(_cluster.Node("m2", NodeRole.Manager));
        await channels.CallAsync(_address, RpcMethods.LeaveManager, new(), RpcLimits.CallTimeout, _cluster.Token);
        _demoted.Add("m2");
        var fault = await Assert.ThrowsAsync<RpcFault>(() =>
            channels.CallAsync(_address, RpcMethods.LeaveManager, new(), RpcLimits.CallTimeout, _cluster.Token)
        );
        Assert.Equal((RpcStatus.PermissionDenied, false), (fault.Status, fault.IsCallerRemoved));
        await channels.CallAsync(_address, RpcMethods.Heartbeat, new(), RpcLimits.CallTimeout, _cluster.Token);
        _removed.Add("m2");
        fault = await Assert.ThrowsAsync<RpcFault>(() =>
            channels.CallAsync(_address, RpcMethods.Heartbeat, new(), RpcLimits.CallTimeout, _cluster.Token)
        );
        Assert.Equal((RpcStatus.PermissionDenied, true), (fault.Status, fault.IsCallerRemoved));
        Assert.Contains("m2 was removed", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Machine_without_a_certificate_cannot_send_a_large_request()
    {
        var channel = new PeerChannel(
            _address,
            TlsOf(Unauthenticated),
            TimeProvider.System,
            RpcLimits.ConnectTimeout,
            RpcLimits.MaxCallSize
        );
        var request = new Certificates.IssueCertificateRequest { JoinToken = new string('x', RpcLimits.MaxStrangerCallSize) };
        await Assert.ThrowsAsync<RpcException>(async () =>
            await channel.Channel.CreateCallInvoker().AsyncUnaryCall(RpcMethods.IssueCertificate, null, default, request)
        );
        Assert.Empty(_services.Calls);
        channel.Release();
    }

    [Fact]
    public void Open_connection_does_not_outlive_its_certificate()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch);
        var gate = new CallGate(time, (_, _) => NodeStanding.Good);
        var caller = new Caller(new NodeIdentity("w", NodeRole.Worker, "c"), DateTimeOffset.UnixEpoch.AddHours(1), 0, null);
        gate.Authorize(caller, CallPolicy.Node, "x");
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(RpcStatus.Unauthenticated, Assert.Throws<RpcFault>(() => gate.Authorize(caller, CallPolicy.Node, "x")).Status);
    }

    private static string IdOf(string kind) => "node-" + Array.IndexOf(AllCallers, kind);

    private static bool IsRejectedByTls(string kind) => kind is Foreign or OtherCluster or NotANode;

    private NodeStanding StandingOf(NodeIdentity identity, long issuedAt) =>
        _removed.Contains(identity.NodeId) || identity.NodeId == IdOf(RemovedWorker) || identity.NodeId == IdOf(RemovedManager)
            ? NodeStanding.Removed
        : _demoted.Contains(identity.NodeId) || identity.NodeId == IdOf(Demoted) ? NodeStanding.Demoted
        : NodeStanding.Good;

    private SslClientAuthenticationOptions TlsOf(string kind) =>
        kind == Unauthenticated
            ? PeerTls.Joining(_cluster.Root, TimeProvider.System)
            : new()
            {
                ClientCertificateContext = kind == NotANode ? NonNodeCertificate() : CertificateOf(kind).Context,
                ApplicationProtocols = [SslApplicationProtocol.Http2],
                // This client accepts any server, so only the server can reject the connection.
                RemoteCertificateValidationCallback = (_, _, _, _) => true,
            };

    private NodeCertificate CertificateOf(string kind)
    {
        var time = kind == Expired ? new FakeTimeProvider(TimeProvider.System.GetUtcNow().AddMinutes(-30)) : TimeProvider.System;
        var identity = new NodeIdentity(
            IdOf(kind),
            kind is Worker or RemovedWorker ? NodeRole.Worker : NodeRole.Manager,
            kind == OtherCluster ? "c2" : "c1"
        );
        var root = kind == Foreign ? _stranger : _cluster.Root;
        using var key = new NodeKey();
        return NodeCredentials
            .Install(
                _cluster.Folder(IdOf(kind)),
                key,
                root.IssueNodeCertificate(key.CreateRequest(), identity, TimeSpan.FromMinutes(20), time),
                root.Pem
            )
            .Current;
    }

    /// <summary>A certificate signed by the root for something other than a node.</summary>
    private SslStreamCertificateContext NonNodeCertificate()
    {
        using var key = ECDsa.Create();
        var now = TimeProvider.System.GetUtcNow();
        using var issued = new CertificateRequest("CN=x", key, HashAlgorithmName.SHA256).Create(
            _cluster.Root.Certificate,
            now,
            now.AddDays(1),
            [1, 2, 3]
        );
        return SslStreamCertificateContext.Create(
            X509Certificate2.CreateFromPem(issued.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()),
            null,
            offline: true
        );
    }

    /// <summary>Returns the reason for the rejection, or <c>null</c> if the call was accepted.</summary>
    private async Task<RpcFault?> InvokeAsync(IMethod method, PeerChannel channel)
    {
        var types = method.GetType().GetGenericArguments();
        var invoke = typeof(AuthorizationTests)
            .GetMethod(nameof(CallAsync), BindingFlags.Instance | BindingFlags.NonPublic)!
            .MakeGenericMethod(types);
        try
        {
            await (Task)invoke.Invoke(this, [method, channel])!;
            return null;
        }
        catch (RpcFault fault)
        {
            return fault;
        }
    }

    private async Task CallAsync<TRequest, TResponse>(RpcMethod<TRequest, TResponse> method, PeerChannel channel)
        where TRequest : class
        where TResponse : class
    {
        // For a link, this is its first call, with an empty body.
        var request =
            typeof(TRequest) == typeof(OpaqueBytes)
                ? (TRequest)(object)new OpaqueBytes(new byte[] { 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0 })
                : Activator.CreateInstance<TRequest>();
        if (method.Type == MethodType.Unary)
        {
            await UnaryCall.InvokeAsync(
                channel.Channel,
                _address,
                method,
                request,
                RpcLimits.CallTimeout,
                TimeProvider.System,
                _cluster.Token
            );
            return;
        }

        var options = new CallOptions(cancellationToken: _cluster.Token);
        var calls = channel.Channel.CreateCallInvoker();
        using var duplex = method.Type == MethodType.DuplexStreaming ? calls.AsyncDuplexStreamingCall(method, null, options) : null;
        using var streaming = duplex is null ? calls.AsyncServerStreamingCall(method, null, options, request) : null;
        try
        {
            if (duplex is not null && method == (object)RpcMethods.ConsensusLink)
            {
                await duplex.ResponseStream.MoveNext(_cluster.Token);
                await duplex.RequestStream.WriteAsync(request, _cluster.Token);
            }

            await (duplex?.ResponseStream ?? streaming!.ResponseStream).MoveNext(_cluster.Token);
        }
        catch (RpcException failure)
        {
            throw FaultTrailers.ToFault(failure, _address);
        }
    }
}
