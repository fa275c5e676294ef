using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging.Abstractions;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Security.Certificates;
using Swarm.Security.Keys;
using Swarm.Store;

namespace Swarm.Manager.Tests.Membership.Certificates;

/// <summary>Rotation of the cluster's root CA.</summary>
public sealed class RootRotationTests : IDisposable
{
    private readonly CaFixture _cluster = new();
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromSeconds(60));

    public void Dispose()
    {
        _deadline.Dispose();
        _cluster.Dispose();
    }

    [Fact]
    public async Task Forced_rotation_creates_a_root_that_is_cross_signed_by_the_old_one()
    {
        var before = _cluster.Cluster.RootCa;
        await _cluster.ForceRotateAsync();
        var now = _cluster.Cluster.RootCa;
        Assert.Equal(
            (before.Digest, before.Key, before.WorkerJoinToken, before.ManagerJoinToken),
            (now.Digest, now.Key, now.WorkerJoinToken, now.ManagerJoinToken)
        );
        using var root = RootCertificate.Parse(now.Rotation!.Certificate, now.Rotation.Key);
        using var crossSigned = X509Certificate2.CreateFromPem(now.Rotation.CrossSigned);
        Assert.Equal(now.Rotation.Digest, root.Digest);
        Assert.Equal(root.PublicKey, crossSigned.PublicKey.ExportSubjectPublicKeyInfo());
        Assert.True(RootCertificate.Parse(before.Certificate).HasSigned(crossSigned));
    }

    [Fact]
    public async Task Update_without_a_forced_rotation_keeps_the_root()
    {
        await _cluster.ForceRotateAsync();
        var during = _cluster.Cluster.RootCa;
        await _cluster.UpdateAsync(spec => spec with { TaskHistoryRetentionLimit = 3 });
        Assert.Equal(during.Rotation, _cluster.Cluster.RootCa.Rotation);
    }

    [Fact]
    public async Task Node_that_joins_during_a_rotation_gets_a_certificate_of_the_new_root_and_trusts_both()
    {
        await _cluster.ForceRotateAsync();
        var node = await _cluster.JoinAsync("w");
        Assert.Equal(_cluster.Cluster.RootCa.Rotation!.Digest, node.Current.Issuer!.Digest);
        Assert.Equal(2, node.Current.Trust.Roots.Length);
    }

    [Fact]
    public async Task Old_root_is_dropped_only_after_every_node_has_renewed()
    {
        var (first, second) = (await _cluster.JoinAsync("w1"), await _cluster.JoinAsync("w2"));
        var before = _cluster.Cluster.RootCa;
        await _cluster.ForceRotateAsync();
        var target = _cluster.Cluster.RootCa.Rotation!;
        using var leading = StartLoop(out var loop);
        foreach (var node in new[] { _cluster.Founder, first })
        {
            await _cluster.RenewAsync(node);
            await _cluster.ReportAsync(node);
        }

        // The remaining node reports its old certificate, which does not complete the rotation.
        await _cluster.ReportAsync(second);
        await AssertStillRotatingAsync(target);
        await _cluster.RenewAsync(second);
        await _cluster.ReportAsync(second);
        await WaitUntilAsync(view => view.Cluster!.RootCa.Rotation is null);

        var after = _cluster.Cluster.RootCa;
        Assert.Equal((target.Certificate, target.Key, target.Digest), (after.Certificate, after.Key, after.Digest));
        Assert.NotEqual(before.WorkerJoinToken, after.WorkerJoinToken);
        foreach (var node in new[] { _cluster.Founder, first, second })
        {
            Assert.True(node.TryTrust(after.Certificate));
            Assert.Equal(after.Digest, Assert.Single(node.Current.Trust.Roots).Digest);
        }

        // Old tokens contain the digest of the old root and are therefore void.
        using var key = new NodeKey();
        await Assert.ThrowsAsync<RpcFault>(() =>
            _cluster.Ca.IssueCertificateAsync(new() { Request = key.CreateRequest(), JoinToken = before.WorkerJoinToken }, default)
        );
        await _cluster.JoinAsync("w3");
        await leading.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
    }

    [Fact]
    public async Task Next_leader_completes_the_rotation()
    {
        var node = await _cluster.JoinAsync("w1");
        await _cluster.ForceRotateAsync();
        using (var leading = StartLoop(out var loop))
        {
            await _cluster.RenewAsync(node);
            await _cluster.ReportAsync(node);
            await leading.CancelAsync();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
        }

        // The last node renews while there is no leader.
        await _cluster.RenewAsync(_cluster.Founder);
        await _cluster.ReportAsync(_cluster.Founder);
        Assert.NotNull(_cluster.Cluster.RootCa.Rotation);
        using var next = StartLoop(out var other);
        await WaitUntilAsync(view => view.Cluster!.RootCa.Rotation is null);
        await next.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => other);
    }

    [Fact]
    public async Task Rotation_waits_for_an_offline_node_until_it_returns_or_is_removed()
    {
        var offline = await _cluster.JoinAsync("w1");
        await _cluster.ForceRotateAsync();
        using var leading = StartLoop(out var loop);
        await _cluster.RenewAsync(_cluster.Founder);
        await _cluster.ReportAsync(_cluster.Founder);
        await AssertStillRotatingAsync(_cluster.Cluster.RootCa.Rotation!);

        // The node knows only the old root, from which the manager's certificate must be verifiable.
        Assert.True(Trusts(offline, _cluster.Founder));
        var record = _cluster.Store.View.Nodes.Find(offline.Identity.NodeId)!;
        Assert.True((await _cluster.Store.CommitAsync(new StoreTransaction().Delete(record), default)).IsCommitted);
        await WaitUntilAsync(view => view.Cluster!.RootCa.Rotation is null);
        await leading.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loop);
    }

    [Fact]
    public async Task Second_rotation_replaces_the_first_and_all_nodes_renew_again()
    {
        var node = await _cluster.JoinAsync("w1");
        await _cluster.ForceRotateAsync();
        await _cluster.RenewAsync(node);
        var first = _cluster.Cluster.RootCa.Rotation!;
        await _cluster.ForceRotateAsync();
        var second = _cluster.Cluster.RootCa.Rotation!;
        Assert.NotEqual(first.Digest, second.Digest);

        // The node's certificate was issued by an abandoned root, which is cross-signed by the old one.
        Assert.True(node.TryTrust(_cluster.Cluster.RootCa.Certificate + second.Certificate));
        Assert.Null(node.Current.Issuer);
        await _cluster.RenewAsync(node);
        Assert.Equal(second.Digest, node.Current.Issuer!.Digest);
    }

    [Fact]
    public async Task Provided_root_becomes_the_target_and_providing_the_current_one_cancels_the_rotation()
    {
        using var provided = RootCertificate.Create(_cluster.Time);
        await _cluster.UpdateAsync(spec => spec with { ForceRotate = 1 }, new ProvidedRoot(provided.Pem, provided.ExportKeyPem()));
        Assert.Equal(provided.Digest, _cluster.Cluster.RootCa.Rotation!.Digest);
        var current = _cluster.Cluster.RootCa;
        await _cluster.UpdateAsync(spec => spec with { ForceRotate = 2 }, new ProvidedRoot(current.Certificate, current.Key));
        Assert.Null(_cluster.Cluster.RootCa.Rotation);
        Assert.Equal((current.Digest, current.WorkerJoinToken), (_cluster.Cluster.RootCa.Digest, _cluster.Cluster.RootCa.WorkerJoinToken));
    }

    [Fact]
    public async Task Invalid_root_is_rejected_without_changes()
    {
        using var good = RootCertificate.Create(_cluster.Time);
        using var other = RootCertificate.Create(_cluster.Time);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=soon", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var soon = request.CreateSelfSigned(_cluster.Time.GetUtcNow(), _cluster.Time.GetUtcNow().AddDays(300));
        var before = _cluster.Cluster;
        foreach (
            var (root, message) in new[]
            {
                (new ProvidedRoot("", good.ExportKeyPem()), "if a signing CA key is provided, the signing CA cert must also be provided"),
                (new ProvidedRoot(good.Pem, other.ExportKeyPem()), "could not use the desired CA certificate"),
                (new ProvidedRoot("nonsense", ""), "could not use the desired CA certificate"),
                (
                    new ProvidedRoot(good.Pem + other.Pem, good.ExportKeyPem()),
                    "the desired CA certificate cannot contain multiple certificates"
                ),
                (new ProvidedRoot(soon.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()), "CA certificate expires too soon"),
                (
                    new ProvidedRoot(good.Pem, ""),
                    "there must be at least one valid, reachable external CA corresponding to the desired CA certificate"
                ),
            }
        )
        {
            var refused = await Assert.ThrowsAsync<ControlException>(() =>
                _cluster.UpdateAsync(spec => spec with { ForceRotate = 1 }, root)
            );
            Assert.Equal(400, refused.Status);
            Assert.Contains(message, refused.Message, StringComparison.Ordinal);
            Assert.DoesNotContain("PRIVATE KEY", refused.ToString(), StringComparison.Ordinal);
        }

        Assert.Same(before, _cluster.Cluster);
    }

    [Fact]
    public async Task Certificate_lifetime_applies_from_the_next_renewal_and_is_at_least_an_hour()
    {
        await _cluster.UpdateAsync(spec => spec with { NodeCertExpiry = TimeSpan.FromHours(3) });
        await _cluster.RenewAsync(_cluster.Founder);
        Assert.InRange(_cluster.Founder.Current.NotAfter - _cluster.Time.GetUtcNow(), TimeSpan.FromHours(2.9), TimeSpan.FromHours(3));
        var refused = await Assert.ThrowsAsync<ControlException>(() =>
            _cluster.UpdateAsync(spec => spec with { NodeCertExpiry = TimeSpan.FromMinutes(59) })
        );
        Assert.Equal(
            (400, "rpc error: code = InvalidArgument desc = minimum certificate expiry time is: 1h0m0s"),
            (refused.Status, refused.Message)
        );
    }

    [Fact]
    public async Task Unlock_key_is_created_kept_rotated_and_removed_according_to_the_spec()
    {
        Assert.Equal("", await _cluster.Control.UnlockKeyAsync(default));
        await _cluster.UpdateAsync(spec => spec with { AutoLockManagers = true });
        var first = await _cluster.Control.UnlockKeyAsync(default);
        Assert.True(UnlockKey.TryParse(first, out _));
        await _cluster.UpdateAsync(spec => spec with { TaskHistoryRetentionLimit = 3 });
        Assert.Equal(first, await _cluster.Control.UnlockKeyAsync(default));
        await _cluster.UpdateAsync(spec => spec, rotations: new ClusterRotations(false, false, UnlockKey: true));
        Assert.NotEqual(first, await _cluster.Control.UnlockKeyAsync(default));
        await _cluster.UpdateAsync(
            spec => spec with { AutoLockManagers = false },
            rotations: new ClusterRotations(false, false, UnlockKey: true)
        );
        Assert.Equal("", await _cluster.Control.UnlockKeyAsync(default));
    }

    [Fact]
    public async Task Printed_records_contain_no_keys()
    {
        await _cluster.UpdateAsync(spec => spec with { AutoLockManagers = true, ForceRotate = 1 });
        var text = _cluster.Cluster.ToString();
        Assert.DoesNotContain("PRIVATE", text, StringComparison.Ordinal);
        Assert.DoesNotContain("SWMKEY", text, StringComparison.Ordinal);
        Assert.DoesNotContain("SWMTKN", text, StringComparison.Ordinal);
    }

    private CancellationTokenSource StartLoop(out Task loop)
    {
        var leading = CancellationTokenSource.CreateLinkedTokenSource(_deadline.Token);
        loop = new RootRotationLoop(_cluster.Store, TimeProvider.System, NullLogger<RootRotationLoop>.Instance).RunAsync(leading.Token);
        return leading;
    }

    /// <summary>Waits until the loop has processed a commit that completes nothing.</summary>
    private async Task AssertStillRotatingAsync(RootRotation target)
    {
        Assert.NotNull(RootRotationLoop.FindUnrotatedNode(_cluster.Store.View, target));
        for (var i = 0; i < 10; i++)
        {
            var node = _cluster.Store.View.Nodes.Find(_cluster.Founder.Identity.NodeId)!;
            await _cluster.Store.CommitAsync(
                new StoreTransaction().Update(node with { Status = node.Status with { Message = $"{i}" } }),
                _deadline.Token
            );
            await Task.Yield();
        }

        Assert.Equal(target, _cluster.Cluster.RootCa.Rotation);
    }

    private async Task WaitUntilAsync(Func<StoreView, bool> condition)
    {
        using var watch = _cluster.Store.Watch();
        for (var view = watch.Start; !condition(view); view = (await watch.NextAsync(_deadline.Token)).View) { }
    }

    private static bool Trusts(NodeCredentials node, NodeCredentials peer)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        foreach (var root in node.Current.Trust.Roots)
        {
            chain.ChainPolicy.CustomTrustStore.Add(root.Certificate);
        }

        foreach (var intermediate in peer.Current.Context.IntermediateCertificates)
        {
            chain.ChainPolicy.ExtraStore.Add(intermediate);
        }

        return chain.Build(peer.Current.Certificate);
    }
}
