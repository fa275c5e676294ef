using System.Net.Sockets;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Rpc.Certificates;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Dispatch;
using Swarm.Rpc.Wire;
using Swarm.Security;
using Swarm.Security.Certificates;
using Swarm.Security.Tokens;

namespace Swarm.Rpc.Tests;

public sealed class JoinClientTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private string _token = "";

    public ValueTask InitializeAsync()
    {
        _token = JoinToken.Generate(_cluster.Root.Digest).Reveal();
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Machine_with_a_token_becomes_a_node()
    {
        var address = await ServeAsync(_cluster.Root.Pem);
        var folder = _cluster.Folder("joining");
        var joined = await JoinAsync([address], _token, folder);
        Assert.Equal(new NodeIdentity("n9", NodeRole.Worker, "c1"), joined.Credentials.Identity);
        Assert.Equal("10.0.0.1:2377", Assert.Single(joined.Managers).Address);
        Assert.Equal("n9", NodeCredentials.Load(folder)!.Identity.NodeId);
    }

    [Fact]
    public async Task Next_manager_is_tried_if_one_is_dead()
    {
        var address = await ServeAsync(_cluster.Root.Pem);
        var joined = await JoinAsync(["127.0.0.1:1", address], _token, _cluster.Folder("joining"));
        Assert.Equal("n9", joined.Credentials.Identity.NodeId);
    }

    [Fact]
    public async Task Root_that_does_not_match_the_token_is_rejected_before_the_secret_is_sent()
    {
        using var impostor = RootCertificate.Create(TimeProvider.System);
        var services = Services(impostor.Pem);
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), services.Offered);
        var fault = await Assert.ThrowsAsync<RpcFault>(() => JoinAsync([address], _token, _cluster.Folder("joining")));
        Assert.Equal("remote CA does not match fingerprint. Expected: " + _cluster.Root.Digest["sha256:".Length..], fault.Message);
        Assert.Equal(["GetRootCertificate"], services.Calls.Select(call => call.Method));
    }

    [Fact]
    public async Task Manager_that_presents_the_right_root_without_a_certificate_from_it_never_receives_the_secret()
    {
        await using var other = new TestCluster();
        var services = Services(_cluster.Root.Pem);
        var address = await other.ServeAsync(other.Node("m1", NodeRole.Manager), services.Offered);
        var fault = await Assert.ThrowsAsync<RpcFault>(() => JoinAsync([address], _token, _cluster.Folder("joining")));
        Assert.Equal(RpcStatus.Unavailable, fault.Status);
        Assert.Equal(["GetRootCertificate"], services.Calls.Select(call => call.Method));
    }

    [Fact]
    public async Task Manager_without_a_leader_is_tried_again()
    {
        var asked = 0;
        var services = Services(_cluster.Root.Pem);
        var issue = services.Issue;
        var electing = new RecordingServices
        {
            RootPem = _cluster.Root.Pem,
            Issue = request => ++asked < JoinClient.MaxRounds ? throw new RpcFault(RpcStatus.Unavailable, "no leader") : issue(request),
        };
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), electing.Offered);
        Assert.Equal("n9", (await JoinAsync([address], _token, _cluster.Folder("joining"))).Credentials.Identity.NodeId);
    }

    [Fact]
    public async Task Invalid_token_fails_with_Dockers_text()
    {
        var fault = await Assert.ThrowsAsync<RpcFault>(() => JoinAsync(["127.0.0.1:1"], "SWMTKN-nonsense", _cluster.Folder("joining")));
        Assert.Equal("invalid join token", fault.Message);
    }

    [Fact]
    public async Task Without_a_response_the_error_says_what_to_check()
    {
        var fault = await Assert.ThrowsAsync<RpcFault>(() => JoinAsync(["127.0.0.1:1"], _token, _cluster.Folder("joining")));
        Assert.Equal(RpcStatus.Unavailable, fault.Status);
        Assert.Contains(
            "could not reach a manager of the swarm (127.0.0.1:1 did not respond: Connection refused",
            fault.Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Address_whose_name_is_unknown_is_reported_as_such()
    {
        var unresolved = new HttpRequestException("m1:2377", new SocketException((int)SocketError.TryAgain));
        var fault = FaultTrailers.ToFault(new RpcException(new Status(StatusCode.Unavailable, "", unresolved)), "m1:2377");
        Assert.Equal("m1:2377 did not respond: the name cannot be resolved", fault.Message);
    }

    [Fact]
    public async Task Root_that_is_no_certificate_matches_no_token()
    {
        var address = await ServeAsync("<html>");
        var fault = await Assert.ThrowsAsync<RpcFault>(() => JoinAsync([address], _token, _cluster.Folder("joining")));
        Assert.StartsWith("remote CA does not match fingerprint", fault.Message);
    }

    [Fact]
    public async Task Certificate_that_has_expired_by_this_clock_is_not_stored()
    {
        var late = new FakeTimeProvider(DateTimeOffset.UtcNow.AddMinutes(-30));
        var services = new RecordingServices
        {
            RootPem = _cluster.Root.Pem,
            Issue = request =>
                new() { Certificate = _cluster.Issue(request.Request, "n9", NodeRole.Worker, late, TimeSpan.FromMinutes(1)) },
        };
        var address = await _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), services.Offered);

        var fault = await Assert.ThrowsAsync<RpcFault>(() => JoinAsync([address], _token, _cluster.Folder("joining")));
        Assert.Contains("returned an unusable certificate", fault.Message);
        Assert.Null(NodeCredentials.Load(_cluster.Folder("joining")));
    }

    private Task<JoinedNode> JoinAsync(string[] remotes, string token, NodeDirectory folder) =>
        new JoinClient(TimeProvider.System).JoinAsync(remotes, token, NodeAvailability.Active, folder, _cluster.Token);

    private RecordingServices Services(string root) =>
        new()
        {
            RootPem = root,
            Issue = request => new IssuedCertificate
            {
                NodeId = "n9",
                Certificate = _cluster.Issue(request.Request, "n9", NodeRole.Worker),
                Managers = [new ManagerAddress { NodeId = "m1", Address = "10.0.0.1:2377" }],
            },
        };

    private Task<string> ServeAsync(string root) => _cluster.ServeAsync(_cluster.Node("m1", NodeRole.Manager), Services(root).Offered);
}
