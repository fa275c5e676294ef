using System.Net;
using System.Runtime.Versioning;
using System.Text;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Lab;
using Xunit;

// A lab that starts would disturb the measurements of a chaos run.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]

/// <summary>Swarm.Lab starts a cluster of one node, and Swarm.Client runs a service on it.</summary>
[SupportedOSPlatform("linux")]
public sealed class ClientTests(TemporaryLabFixture lab) : IClassFixture<TemporaryLabFixture>
{
    [Fact]
    public async Task Service_runs_and_its_log_can_be_followed()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var cancellation = limit.Token;
        var client = lab.Client;
        var spec = new ServiceSpec
        {
            Name = "greeter",
            TaskTemplate = new()
            {
                ContainerSpec = new() { Image = "busybox", Command = ["sh", "-c", "echo hello; sleep 1000"] },
            },
        };
        await client.CreateServiceAsync(spec, cancellation);

        var log = client.LogsAsync(LogSource.Service, "greeter", follow: true, timestamps: false, tail: null, cancellation);
        Assert.Equal("hello\n", Encoding.UTF8.GetString((await log.FirstAsync(cancellation)).Payload.Span));

        var refusal = await Assert.ThrowsAsync<EngineClientException>(() => client.CreateServiceAsync(spec, cancellation));
        Assert.Equal(HttpStatusCode.Conflict, refusal.Status);
    }
}
