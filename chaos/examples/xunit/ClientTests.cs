using System.Net;
using System.Runtime.Versioning;
using System.Text;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Lab;
using Xunit;

// A lab that starts would disturb the measurements of a chaos run.
[assembly: CollectionBehavior(DisableTestParallelization = true)]

/// <summary>Swarm.Lab starts a cluster of one node, and Swarm.Client runs a service on it.</summary>
[SupportedOSPlatform("linux")]
public sealed class ClientTests : IAsyncLifetime
{
    private const string Name = "client-tests";

    private readonly LabHost _host = LabHost.Default(TimeProvider.System);

    public Task InitializeAsync()
    {
        var binary = Environment.GetEnvironmentVariable("SWARM_BINARY") ?? "/usr/local/bin/swarm";
        var options = new LabOptions
        {
            Name = Name,
            Binary = binary,
            Offline = true,
            Managers = 1,
            Workers = 0,
        };
        return Lab.UpAsync(_host, options, Console.WriteLine, CancellationToken.None);
    }

    public Task DisposeAsync() => Lab.DownAsync(_host, Name, CancellationToken.None);

    [Fact]
    public async Task Service_runs_and_its_log_can_be_followed()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var cancellation = limit.Token;
        using var client = new EngineClient(EngineEndpoint.Resolve(_host.Paths(Name, "m1").DockerHost));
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
