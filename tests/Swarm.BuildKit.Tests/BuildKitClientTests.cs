using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Builder;
using Swarm.Builder.Tests;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Connections;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Services;
using Swarm.BuildKit.Sessions;
using Swarm.Images;

namespace Swarm.BuildKit.Tests;

/// <summary>What clients of several kinds and versions say in BuildKit's protocol.</summary>
public sealed class BuildKitClientTests
{
    /// <summary>dockerode's session has hardly any services, and its headers do not list them.</summary>
    [Fact]
    public async Task Session_survives_a_pause_and_needs_only_the_services_that_are_used()
    {
        using var folder = new TemporaryFolder();
        await using var client = await GrpcServer.StartAsync(
            routes => routes.MapGrpcService(Auth.BindService(new Logins())),
            NullLoggerFactory.Instance
        );
        var (daemonEnd, clientEnd) = await ConnectAsync(folder["socket"]);
        var serving = client.ServeAsync(clientEnd, CancellationToken.None);
        using (var channel = GrpcLink.Over(daemonEnd))
        {
            var session = new ClientSession(channel);
            await session.GreetAsync(CancellationToken.None);

            // Kestrel looks for idle connections once a second, by the real clock.
            await Assert.ThrowsAsync<TimeoutException>(() => serving.WaitAsync(TimeSpan.FromSeconds(3)));
            Assert.Null(await session.SecretAsync("token", CancellationToken.None));
            Assert.False(await session.HasAgentAsync("default", CancellationToken.None));
            var login = await session.RegistryAuthAsync("registry.example", CancellationToken.None);
            Assert.Contains("secret of registry.example", Encoding.UTF8.GetString(Convert.FromBase64String(login!)));
        }

        await daemonEnd.DisposeAsync();
        await serving;
    }

    [Fact]
    public async Task Output_of_clients_before_BuildKit_0_13_counts_if_there_is_no_other()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var images = fixture.Images.Images;
        var busybox = images.Find("busybox")!.Id;
        var outputs = new BuildOutputs(fixture.Builder(), images, new ClientSessions(TimeProvider.System));
        var request = new SolveRequest { ExporterDeprecated = "moby", ExporterAttrsDeprecated = { ["name"] = "old:1" } };
        var response = await outputs.WriteAsync(
            new BuildJob("a", TimeProvider.System),
            request,
            BuildOutcome.Of(busybox),
            CancellationToken.None
        );
        Assert.Equal("old:1", response.ExporterResponse["image.name"]);
        Assert.Equal(busybox, images.Find("old:1")?.Id);

        request.ExporterAttrsDeprecated["name"] = "old:2";
        request.Exporters.Add(new Exporter { Type = "moby", Attrs = { ["name"] = "new:1" } });
        await outputs.WriteAsync(new BuildJob("b", TimeProvider.System), request, BuildOutcome.Of(busybox), CancellationToken.None);
        Assert.Equal(busybox, images.Find("new:1")?.Id);
        Assert.Null(images.Find("old:2"));
    }

    /// <summary>Old clients, such as docker 20.10, would take an encoded value for a path.</summary>
    [Theory]
    [InlineData("src/*.go", "a,src/*.go", null)]
    [InlineData("b,ü", "a,b%2C%C3%BC", "1")]
    public void Paths_are_encoded_only_if_they_must_be(string path, string sent, string? isEncoded)
    {
        var headers = new Metadata();
        RepeatedHeader.TryAdd(headers, RepeatedHeader.Followed, ["a", path]);
        Assert.Equal((sent, isEncoded), (headers.GetValue("followpaths"), headers.GetValue("followpaths-encoded")));
    }

    /// <summary>A client cannot tell the size of a pipe in advance, so it sends the secret.</summary>
    [Fact]
    public async Task Secret_of_more_than_500_KiB_is_refused()
    {
        using var folder = new TemporaryFolder();
        await using var client = await GrpcServer.StartAsync(
            routes => routes.MapGrpcService(Secrets.BindService(new SecretsOfAnySize())),
            NullLoggerFactory.Instance
        );
        var (daemonEnd, clientEnd) = await ConnectAsync(folder["socket"]);
        var serving = client.ServeAsync(clientEnd, CancellationToken.None);
        using (var channel = GrpcLink.Over(daemonEnd))
        {
            var session = new ClientSession(channel);
            Assert.Equal(512_000, (await session.SecretAsync("512000", CancellationToken.None))?.Length);
            var error = await Assert.ThrowsAsync<EngineException>(() => session.SecretAsync("512001", CancellationToken.None));
            Assert.EndsWith("the maximum is 500KB", error.Message);
        }

        await daemonEnd.DisposeAsync();
        await serving;
    }

    [Fact]
    public async Task Check_refuses_a_large_remote_Dockerfile_by_the_size_of_its_file()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer().File("large", new byte[5 << 20]);
        var build = new DockerfileBuild(
            fixture.Builder(),
            fixture.Images.Images,
            new ClientSessions(TimeProvider.System),
            TimeProvider.System
        );
        var job = new BuildJob("a", TimeProvider.System);
        job.TryBegin(new SolveRequest());
        var options = new Dictionary<string, string> { ["requestid"] = "frontend.lint", ["context"] = server.Url("large") };

        var error = await Assert.ThrowsAsync<EngineException>(() => build.RunSubrequestAsync(job, options, CancellationToken.None));

        Assert.Equal("Dockerfile has 5242880 bytes; the limit is 4194304", error.Message);
    }

    /// <summary>Go's os.FileMode has these bits in other places than the kernel.</summary>
    [Theory]
    [InlineData(0b100_111_101_101, false, (1u << 23) | 0b111_101_101)]
    [InlineData(0b010_111_101_101, false, (1u << 22) | 0b111_101_101)]
    [InlineData(0b001_111_111_111, true, (1u << 31) | (1u << 20) | 0b111_111_111)]
    public void Exported_file_keeps_its_set_id_and_sticky_bits(int mode, bool isFolder, uint expected) =>
        Assert.Equal(
            expected,
            FolderSender.StatOf(new BuildFile("name", (UnixFileMode)mode, 0, DateTimeOffset.UnixEpoch, isFolder, null)).Mode
        );

    private static async Task<(Stream Daemon, Stream Client)> ConnectAsync(string path)
    {
        var address = new UnixDomainSocketEndPoint(path);
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(address);
        listener.Listen();
        var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await client.ConnectAsync(address);
        return (new NetworkStream(await listener.AcceptAsync(), ownsSocket: true), new NetworkStream(client, ownsSocket: true));
    }

    /// <summary>The id of a secret is its size.</summary>
    private sealed class SecretsOfAnySize : Secrets.SecretsBase
    {
        public override Task<GetSecretResponse> GetSecret(GetSecretRequest request, ServerCallContext context) =>
            Task.FromResult(
                new GetSecretResponse { Data = ByteString.CopyFrom(new byte[int.Parse(request.Id, CultureInfo.InvariantCulture)]) }
            );
    }

    private sealed class Logins : Auth.AuthBase
    {
        public override Task<CredentialsResponse> Credentials(CredentialsRequest request, ServerCallContext context) =>
            Task.FromResult(new CredentialsResponse { Username = "ann", Secret = $"secret of {request.Host}" });
    }
}
