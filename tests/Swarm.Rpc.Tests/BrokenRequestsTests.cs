using System.IO.Pipelines;
using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Swarm.Rpc.Hosting;

namespace Swarm.Rpc.Tests;

public sealed class BrokenRequestsTests
{
    [Fact]
    public async Task Reset_between_a_read_and_its_release_counts_as_a_cancellation()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.Protocols = HttpProtocols.Http2));
        await using var server = builder.Build();
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var caller = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
        var (received, ended) = (new TaskCompletionSource<PipeReader>(), new TaskCompletionSource());
        server.Run(context =>
        {
            received.SetResult(context.Request.BodyReader);
            return ended.Task;
        });
        await server.StartAsync();
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            DefaultRequestVersion = HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        var call = client.PostAsync(server.Urls.Single(), new ByteArrayContent([1]), caller.Token);
        var body = await received.Task.WaitAsync(caller.Token);
        var reader = new BrokenRequests(body);
        var read = await reader.ReadAsync(caller.Token);

        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        while (Record.Exception(body.CancelPendingRead) is not IOException)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), deadline.Token);
        }

        var failure = Record.Exception(() => reader.AdvanceTo(read.Buffer.End));
        ended.SetResult();
        Assert.Equal(StatusCode.Cancelled, Assert.IsType<RpcException>(failure).StatusCode);
    }
}
