using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Security.Tls;

namespace Swarm.Security.Tests;

public sealed class PeerTlsTests : IDisposable
{
    private readonly TestFolder _disk = new();
    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));
    private readonly RootCertificate _root;
    private readonly RootCertificate _foreignRoot;

    public PeerTlsTests()
    {
        _root = RootCertificate.Create(_time);
        _foreignRoot = RootCertificate.Create(_time);
    }

    public void Dispose()
    {
        _disk.Dispose();
        _root.Dispose();
        _foreignRoot.Dispose();
    }

    [Fact]
    public async Task Nodes_of_the_same_cluster_authenticate_each_other()
    {
        var (manager, worker) = (Node("m", NodeRole.Manager), Node("w", NodeRole.Worker));
        var seen = await HandshakeAsync(PeerTls.Server(manager, _time), AnyManager(worker, _time));
        Assert.Equal(worker.Identity, seen);
    }

    [Fact]
    public async Task A_joining_machine_can_connect_without_a_certificate() =>
        Assert.Null(await HandshakeAsync(PeerTls.Server(Node("m", NodeRole.Manager), _time), PeerTls.Joining(_root, _time)));

    [Fact]
    public Task A_client_certified_by_another_root_fails_the_handshake() =>
        AssertRejectedAsync(
            PeerTls.Server(Node("m", NodeRole.Manager), _time),
            AnyManager(Node("w", NodeRole.Worker, _foreignRoot), _time)
        );

    [Fact]
    public Task A_manager_certified_by_another_root_is_not_trusted() =>
        AssertRejectedAsync(
            PeerTls.Server(Node("m", NodeRole.Manager, _foreignRoot), _time),
            AnyManager(Node("w", NodeRole.Worker), _time)
        );

    [Fact]
    public Task A_client_of_another_cluster_fails_the_handshake() =>
        AssertRejectedAsync(
            PeerTls.Server(Node("m", NodeRole.Manager), _time),
            AnyManager(Node("m2", NodeRole.Manager, cluster: "c2"), _time)
        );

    [Fact]
    public Task A_worker_cannot_impersonate_a_manager() =>
        AssertRejectedAsync(PeerTls.Server(Node("w1", NodeRole.Worker), _time), AnyManager(Node("w2", NodeRole.Worker), _time));

    [Fact]
    public Task A_worker_cannot_impersonate_a_manager_to_a_joining_machine() =>
        AssertRejectedAsync(PeerTls.Server(Node("w1", NodeRole.Worker), _time), PeerTls.Joining(_root, _time));

    [Fact]
    public async Task A_client_with_an_expired_certificate_passes_the_handshake_and_a_server_does_not()
    {
        var (old, current) = (Node("w", NodeRole.Manager), Node("m", NodeRole.Manager, lifetime: TimeSpan.FromDays(2)));
        _time.Advance(TimeSpan.FromHours(25));
        Assert.Equal("w", (await HandshakeAsync(PeerTls.Server(current, _time), AnyManager(old, _time)))!.NodeId);
        await AssertRejectedAsync(PeerTls.Server(old, _time), AnyManager(current, _time));
    }

    /// <summary>Connections reuse their TLS options while the peers renew their certificates.</summary>
    [Fact]
    public async Task Certificates_are_validated_at_the_time_of_the_handshake()
    {
        var (worker, manager) = (
            Node("w", NodeRole.Worker, lifetime: TimeSpan.FromDays(90)),
            Node("m", NodeRole.Manager, lifetime: TimeSpan.FromDays(90))
        );
        var (clientOptions, serverOptions) = (AnyManager(worker, _time), PeerTls.Server(manager, _time));
        _time.Advance(TimeSpan.FromDays(50));
        Assert.Equal("w", (await HandshakeAsync(PeerTls.Server(Node("m", NodeRole.Manager), _time), clientOptions))!.NodeId);
        Assert.Equal("w", (await HandshakeAsync(serverOptions, AnyManager(Node("w", NodeRole.Worker), _time)))!.NodeId);
        _time.Advance(TimeSpan.FromDays(50));
        await AssertRejectedAsync(serverOptions, AnyManager(Node("w", NodeRole.Worker), _time));
    }

    [Fact]
    public async Task A_node_whose_clock_starts_in_1970_can_connect_to_managers_and_vice_versa()
    {
        var booting = new FakeTimeProvider(DateTimeOffset.UnixEpoch);
        var (manager, worker) = (Node("m", NodeRole.Manager), Node("w", NodeRole.Worker));
        Assert.Equal("w", (await HandshakeAsync(PeerTls.Server(manager, _time), AnyManager(worker, booting)))!.NodeId);
        Assert.Equal("m", (await HandshakeAsync(PeerTls.Server(worker, booting), PeerTls.ClientOf("w", manager, _time)))!.NodeId);
    }

    [Fact]
    public async Task A_node_whose_clock_is_ahead_reports_it_and_recovers_once_the_clock_is_correct()
    {
        var ahead = new FakeTimeProvider(_time.GetUtcNow().AddYears(1));
        var (manager, client) = (Node("m", NodeRole.Manager), AnyManager(Node("w", NodeRole.Worker), ahead));
        var refusal = await Assert.ThrowsAnyAsync<AuthenticationException>(() => HandshakeAsync(PeerTls.Server(manager, _time), client));
        Assert.Equal(
            "certificate of node m expired at 2030-01-02 00:00:00Z (current time on this node: 2031-01-01 00:00:00Z)",
            refusal.GetBaseException().Message
        );
        ahead.AdjustTime(_time.GetUtcNow());
        Assert.Equal("w", (await HandshakeAsync(PeerTls.Server(manager, _time), client))!.NodeId);
    }

    /// <summary>
    /// Each case names the root that issued a node's certificate and the roots that the node trusts. Certificates of
    /// the new root include an intermediate certificate signed by the old one.
    /// </summary>
    [Theory]
    [InlineData("new", "both", "old", "old", true)] // offline since before the rotation
    [InlineData("new", "new", "new", "old", true)]
    [InlineData("new", "new", "new", "both", true)]
    [InlineData("new", "both", "old", "both", true)]
    [InlineData("old", "old", "new", "both", true)]
    [InlineData("new", "new", "old", "both", false)] // the rotation is complete
    [InlineData("old", "both", "new", "new", false)]
    public async Task Nodes_authenticate_each_other_during_a_root_rotation(
        string serverOf,
        string serverTrusts,
        string clientOf,
        string clientTrusts,
        bool accepted
    )
    {
        using var next = RootCertificate.Create(_time);
        var (server, client) = (Rotating(serverOf, serverTrusts, "m"), Rotating(clientOf, clientTrusts, "w"));
        var handshake = HandshakeAsync(PeerTls.Server(server, _time), AnyManager(client, _time));
        if (accepted)
        {
            Assert.Equal(client.Identity, await handshake);
        }
        else
        {
            await Assert.ThrowsAnyAsync<AuthenticationException>(() => handshake);
        }

        NodeCertificate Rotating(string issuer, string trusts, string id)
        {
            using var key = new NodeKey();
            var identity = new NodeIdentity(id, id == "m" ? NodeRole.Manager : NodeRole.Worker, "c1");
            var pem = (issuer == "new" ? next : _root).IssueNodeCertificate(key.CreateRequest(), identity, TimeSpan.FromDays(1), _time);
            var chain = issuer == "new" ? pem + _root.CrossSign(next, _time) : pem;
            var roots = trusts switch
            {
                "new" => next.Pem,
                "old" => _root.Pem,
                _ => _root.Pem + next.Pem,
            };
            return NodeCredentials
                .Install(new NodeDirectory(Path.Combine(_disk.Path, Guid.NewGuid().ToString("n"))), key, chain, roots)
                .Current;
        }
    }

    [Theory]
    [InlineData(SslProtocols.Tls12, true)]
    [InlineData(SslProtocols.Tls13, true)]
#pragma warning disable SYSLIB0039 // The test checks that old protocols are rejected.
    [InlineData(SslProtocols.Tls11, false)]
    [InlineData(SslProtocols.Tls, false)]
#pragma warning restore SYSLIB0039
    public async Task Only_TLS_1_2_and_later_are_supported(SslProtocols protocol, bool supported)
    {
        var (server, client) = (PeerTls.Server(Node("m", NodeRole.Manager), _time), AnyManager(Node("w", NodeRole.Worker), _time));
        // This machine's OpenSSL may reject older protocols by itself, so check the requested protocols as well.
        Assert.Equal(supported, server.EnabledSslProtocols.HasFlag(protocol));
        Assert.Equal(supported, client.EnabledSslProtocols.HasFlag(protocol));
        Assert.Equal(supported, PeerTls.Joining(_root, _time).EnabledSslProtocols.HasFlag(protocol));
        client.EnabledSslProtocols = protocol;
        var handshake = HandshakeAsync(server, client);
        if (supported)
        {
            await handshake;
        }
        else
        {
            await Assert.ThrowsAnyAsync<Exception>(() => handshake);
        }
    }

    private static SslClientAuthenticationOptions AnyManager(NodeCertificate own, TimeProvider time) =>
        PeerTls.Client(own, time, isRemoved: _ => false);

    private NodeCertificate Node(string id, NodeRole role, RootCertificate? root = null, string cluster = "c1", TimeSpan? lifetime = null)
    {
        root ??= _root;
        using var key = new NodeKey();
        var pem = root.IssueNodeCertificate(
            key.CreateRequest(),
            new NodeIdentity(id, role, cluster),
            lifetime ?? TimeSpan.FromDays(1),
            _time
        );
        return NodeCredentials
            .Install(new NodeDirectory(Path.Combine(_disk.Path, Guid.NewGuid().ToString("n"))), key, pem, root.Pem)
            .Current;
    }

    private static Task AssertRejectedAsync(SslServerAuthenticationOptions server, SslClientAuthenticationOptions client) =>
        Assert.ThrowsAnyAsync<AuthenticationException>(() => HandshakeAsync(server, client));

    /// <summary>Returns the client's identity as seen by the server, or <c>null</c> if it has no certificate.</summary>
    private static async Task<NodeIdentity?> HandshakeAsync(SslServerAuthenticationOptions server, SslClientAuthenticationOptions client)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var calling = new TcpClient();
        var connected = calling.ConnectAsync((IPEndPoint)listener.LocalEndpoint, deadline.Token);
        using var accepted = await listener.AcceptTcpClientAsync(deadline.Token);
        await connected;
        await using var serverStream = new SslStream(accepted.GetStream());
        await using var clientStream = new SslStream(calling.GetStream());
        client.TargetHost = "10.0.0.1";
        var serving = serverStream.AuthenticateAsServerAsync(server, deadline.Token);
        await clientStream.AuthenticateAsClientAsync(client, deadline.Token);
        await serving;
        return
            serverStream.RemoteCertificate is System.Security.Cryptography.X509Certificates.X509Certificate2 peer
            && NodeIdentity.TryRead(peer, out var identity)
            ? identity
            : null;
    }
}
