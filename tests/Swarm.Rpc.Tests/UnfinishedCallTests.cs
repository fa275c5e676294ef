using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Consensus;
using Swarm.Rpc.Hosting;
using Swarm.Rpc.Wire;
using Swarm.Security.Tls;
using Marshallers = Swarm.Rpc.Wire.Marshallers;

namespace Swarm.Rpc.Tests;

/// <summary>Calls with a truncated message, and one whose server stops.</summary>
public sealed class UnfinishedCallTests : IAsyncDisposable
{
    /// <summary>In MessagePack, this begins an array of three.</summary>
    private static readonly OpaqueBytes Truncated = new(new byte[] { 0x93 });

    private readonly TestCluster _cluster = new();

    [Fact]
    public async Task Truncated_request_is_refused_before_its_handler()
    {
        var services = new RecordingServices();
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), services.Offered);
        var raw = new RpcMethod<OpaqueBytes, OpaqueBytes>(
            MethodType.Unary,
            "swarm.Dispatcher",
            "Heartbeat",
            Marshallers.Opaque,
            Marshallers.Opaque
        );

        var fault = await Assert.ThrowsAsync<RpcFault>(() => CallAsync(address, raw));
        Assert.Contains("not a valid HeartbeatRequest", fault.Message);
        Assert.Empty(services.Calls);
    }

    [Fact]
    public async Task Truncated_frame_ends_its_link_with_the_reason()
    {
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), new RecordingServices().Offered);
        var tls = PeerTls.Client(_cluster.Node("m2", NodeRole.Manager).Current, TimeProvider.System, isRemoved: _ => false);
        using var channel = new PeerChannel(address, tls, TimeProvider.System, RpcLimits.CallTimeout, RpcLimits.MaxCallSize).Channel;
        using var link = channel.CreateCallInvoker().AsyncDuplexStreamingCall(RpcMethods.ConsensusLink, null, new(HeadersFor(address)));
        Assert.True(await link.ResponseStream.MoveNext(_cluster.Token));
        await link.RequestStream.WriteAsync(Truncated);

        var failure = await Assert.ThrowsAsync<RpcException>(() => link.ResponseStream.MoveNext(_cluster.Token));
        Assert.Contains("truncated message", failure.Status.Detail);
    }

    [Fact]
    public async Task Truncated_frame_from_the_server_ends_its_link_with_the_reason()
    {
        var own = PeerTls.Server(_cluster.Node("m1", NodeRole.Manager).Current, TimeProvider.System);
        var handshake = new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(own) };
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(handshake)));
        await using var server = builder.Build();
        var ended = new TaskCompletionSource<RpcFault>(TaskCreationOptions.RunContinuationsAsynchronously);
        server.Run(async context =>
        {
            // gRPC puts a flag and the length before each message. An empty one accepts the link.
            context.Response.ContentType = "application/grpc";
            await context.Response.BodyWriter.WriteAsync((byte[])[0, 0, 0, 0, 0, 0, 0, 0, 0, 1, .. Truncated.Bytes.Span]);
            await ended.Task.WaitAsync(_cluster.Token);
        });
        await server.StartAsync();
        var address = new Uri(server.Urls.Single()).Authority;
        var tls = PeerTls.Client(_cluster.Node("m2", NodeRole.Manager).Current, TimeProvider.System, isRemoved: _ => false);
        var channel = new PeerChannel(address, tls, TimeProvider.System, RpcLimits.CallTimeout, RpcLimits.MaxCallSize);

        var link = await PeerLink.OpenAsync(channel, new("m1", address, new PeerSelf("h:1", 0)), ended.SetResult, TimeProvider.System);

        Assert.Contains("truncated message", (await ended.Task.WaitAsync(_cluster.Token)).Message);
        Assert.False(link.IsOpen);
    }

    [Fact]
    public async Task Call_to_a_server_that_stops_may_be_tried_elsewhere()
    {
        var handling = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var services = new RpcServices
        {
            Consensus = async (_, request, cancellation) =>
            {
                handling.SetResult();
                await Task.Delay(Timeout.Infinite, cancellation);
                return request;
            },
        };
        var server = await _cluster.StartAsync(_cluster.Node("m1", NodeRole.Manager), services);
        var call = CallAsync(TestCluster.AddressOf(server), RpcMethods.Consensus);
        await handling.Task.WaitAsync(_cluster.Token);
        await server.DisposeAsync();

        Assert.Equal(RpcStatus.Unavailable, (await Assert.ThrowsAsync<RpcFault>(() => call)).Status);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private static Metadata HeadersFor(string address) => PeerCalls.Headers(new LinkKey("m1", address, new PeerSelf("h:1", 0)));

    private Task<OpaqueBytes> CallAsync(string address, RpcMethod<OpaqueBytes, OpaqueBytes> method) =>
        _cluster
            .Channels(_cluster.Node("m2", NodeRole.Manager))
            .CallAsync(address, method, Truncated, TimeSpan.FromMinutes(1), _cluster.Token, HeadersFor(address));
}
