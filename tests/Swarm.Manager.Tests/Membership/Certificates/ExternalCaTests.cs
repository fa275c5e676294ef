using System.Text.Json;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Security;
using Swarm.Security.Certificates;

namespace Swarm.Manager.Tests.Membership.Certificates;

/// <summary>Certificates signed by an external CA over HTTPS.</summary>
public sealed class ExternalCaTests : IDisposable
{
    private readonly CaFixture _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Request_is_forwarded_with_the_names_chosen_by_the_manager_and_authenticated_by_its_certificate()
    {
        await using var cfssl = await StartCfsslOfCurrentRootAsync();
        await ConfigureExternalCaAsync(cfssl);
        var node = await _cluster.JoinAsync("w1");
        var request = Assert.Single(cfssl.Requests);
        Assert.Equal(node.Identity.NodeId, request.GetProperty("subject").GetProperty("CN").GetString());
        Assert.Equal(NodeIdentity.WorkerUnit, request.GetProperty("subject").GetProperty("names")[0].GetProperty("OU").GetString());
        Assert.Equal(_cluster.Cluster.Id, request.GetProperty("subject").GetProperty("names")[0].GetProperty("O").GetString());
        Assert.Equal(
            [node.Identity.NodeId, NodeIdentity.WorkerUnit],
            request.GetProperty("hosts").EnumerateArray().Take(2).Select(host => host.GetString())
        );
        Assert.Contains(_cluster.Founder.Identity.NodeId, Assert.Single(cfssl.Callers), StringComparison.Ordinal);
        // The CA decides on the lifetime.
        Assert.InRange(node.Current.NotAfter - _cluster.Time.GetUtcNow(), TimeSpan.FromHours(1.9), TimeSpan.FromHours(2.1));
    }

    [Fact]
    public async Task Next_external_ca_is_tried_if_the_first_does_not_respond()
    {
        await using var cfssl = await StartCfsslOfCurrentRootAsync();
        await _cluster.UpdateAsync(spec =>
            spec with
            {
                ExternalCas = [new ExternalCa { Url = "https://127.0.0.1:1/sign" }, new ExternalCa { Url = cfssl.Url }],
            }
        );
        await _cluster.JoinAsync("w1");
        Assert.Single(cfssl.Requests);
    }

    [Fact]
    public async Task Rejection_is_reported_and_no_node_is_created()
    {
        await using var cfssl = await StartCfsslOfCurrentRootAsync();
        await ConfigureExternalCaAsync(cfssl);
        cfssl.Response = _ => """{"success":false,"result":null,"errors":[{"code":5200,"message":"policy violation"}]}""";
        var fault = await Assert.ThrowsAsync<RpcFault>(() => _cluster.JoinAsync("w1"));
        Assert.Equal(RpcStatus.Unavailable, fault.Status);
        Assert.Contains("policy violation", fault.Message, StringComparison.Ordinal);
        Assert.Single(_cluster.Store.View.Nodes);
    }

    [Theory]
    [InlineData("another node")]
    [InlineData("a higher role")]
    [InlineData("another key")]
    [InlineData("another root")]
    public async Task Certificate_that_does_not_match_the_request_is_discarded(string wrong)
    {
        await using var cfssl = await StartCfsslOfCurrentRootAsync();
        await ConfigureExternalCaAsync(cfssl);
        using var stranger = RootCertificate.Create(TimeProvider.System);
        cfssl.Response = request =>
        {
            using var key = new NodeKey();
            var identity = new NodeIdentity(
                wrong == "another node" ? "other" : RootCertificate.NodeIdOf(request),
                wrong == "a higher role" ? NodeRole.Manager : NodeRole.Worker,
                _cluster.Cluster.Id
            );
            var root = wrong == "another root" ? stranger : cfssl.Root;
            var certificate = root.IssueNodeCertificate(
                wrong == "another key" ? key.CreateRequest() : request,
                identity,
                TimeSpan.FromDays(1),
                TimeProvider.System
            );
            return JsonSerializer.Serialize(new { success = true, result = new { certificate } });
        };
        var fault = await Assert.ThrowsAsync<RpcFault>(() => _cluster.JoinAsync("w1"));
        Assert.Contains("does not match the node, its key or the cluster's root CA", fault.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_request_is_sent_to_a_ca_with_an_untrusted_https_certificate()
    {
        using var stranger = RootCertificate.Create(TimeProvider.System);
        await using var cfssl = await FakeCfssl.StartAsync(stranger);
        await ConfigureExternalCaAsync(cfssl);
        await Assert.ThrowsAsync<RpcFault>(() => _cluster.JoinAsync("w1"));
        Assert.Empty(cfssl.Requests);
    }

    [Fact]
    public async Task Cluster_rotates_to_a_root_without_a_known_key_and_then_to_its_own()
    {
        using var outside = RootCertificate.Create(TimeProvider.System);
        await using var cfssl = await FakeCfssl.StartAsync(outside);
        var external = new ExternalCa { Url = cfssl.Url, Certificate = outside.Pem };
        await _cluster.UpdateAsync(spec => spec with { ForceRotate = 1, ExternalCas = [external] }, new ProvidedRoot(outside.Pem, ""));
        Assert.Equal((outside.Digest, ""), (_cluster.Cluster.RootCa.Rotation!.Digest, _cluster.Cluster.RootCa.Rotation.Key));
        var node = await _cluster.JoinAsync("w1");
        Assert.Equal(outside.Digest, node.Current.Issuer!.Digest);
        await CompleteRotationAsync(node);
        Assert.Equal((outside.Digest, ""), (_cluster.Cluster.RootCa.Digest, _cluster.Cluster.RootCa.Key));

        // Without the external CA, no certificates could be issued any more.
        var refused = await Assert.ThrowsAsync<ControlException>(() => _cluster.UpdateAsync(spec => spec with { ExternalCas = [] }));
        Assert.Contains("corresponding to the current CA certificate", refused.Message, StringComparison.Ordinal);

        cfssl.Response = _ => """{"success":true,"result":{"certificate":"pending"}}""";
        Assert.Contains(cfssl.Url, (await Assert.ThrowsAsync<ControlException>(_cluster.ForceRotateAsync)).Message);
        Assert.Null(_cluster.Cluster.RootCa.Rotation);

        cfssl.Response = null;
        await _cluster.ForceRotateAsync();
        Assert.Equal("CA", cfssl.Requests.Last().GetProperty("profile").GetString());
        await _cluster.RenewAsync(node);
        Assert.Equal(_cluster.Cluster.RootCa.Rotation!.Digest, node.Current.Issuer!.Digest);
        await CompleteRotationAsync(node);
        Assert.NotEmpty(_cluster.Cluster.RootCa.Key);
    }

    [Theory]
    [InlineData("http://localhost/sign")]
    [InlineData("localhost")]
    public async Task Only_https_urls_are_accepted(string url)
    {
        var refused = await Assert.ThrowsAsync<ControlException>(() =>
            _cluster.UpdateAsync(spec => spec with { ExternalCas = [new ExternalCa { Url = url }] })
        );
        Assert.Equal(400, refused.Status);
        Assert.Contains("only https URLs", refused.Message, StringComparison.Ordinal);
        Assert.Empty(_cluster.Cluster.Spec.ExternalCas);
    }

    [Fact]
    public async Task Damaged_request_for_a_renewal_is_refused()
    {
        var fault = await Assert.ThrowsAsync<RpcFault>(() =>
            _cluster.Ca.RenewCertificateAsync(_cluster.Founder.Identity, mustBeDown: false, new() { Request = "junk" }, default)
        );
        Assert.Equal(RpcStatus.InvalidArgument, fault.Status);
    }

    private async Task<FakeCfssl> StartCfsslOfCurrentRootAsync() =>
        await FakeCfssl.StartAsync(RootCertificate.Parse(_cluster.Cluster.RootCa.Certificate, _cluster.Cluster.RootCa.Key));

    private Task ConfigureExternalCaAsync(FakeCfssl cfssl) =>
        _cluster.UpdateAsync(spec => spec with { ExternalCas = [new ExternalCa { Url = cfssl.Url }] });

    private async Task CompleteRotationAsync(NodeCredentials node)
    {
        foreach (var one in new[] { _cluster.Founder, node })
        {
            await _cluster.RenewAsync(one);
            await _cluster.ReportAsync(one);
        }

        using var leading = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var loop = new RootRotationLoop(
            _cluster.Store,
            TimeProvider.System,
            Microsoft.Extensions.Logging.Abstractions.NullLogger<RootRotationLoop>.Instance
        ).RunAsync(leading.Token);
        using var watch = _cluster.Store.Watch();
        for (var view = watch.Start; view.Cluster!.RootCa.Rotation is not null; view = (await watch.NextAsync(leading.Token)).View) { }

        await leading.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
    }
}
