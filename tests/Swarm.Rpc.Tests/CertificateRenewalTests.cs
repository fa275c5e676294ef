using System.Threading.Channels;
using CsCheck;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Swarm.Model;
using Swarm.Rpc.Certificates;
using Swarm.Security;
using Swarm.Security.Certificates;

namespace Swarm.Rpc.Tests;

public sealed class CertificateRenewalTests : IAsyncLifetime
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(10);
    private readonly TestCluster _cluster = new();
    private readonly FakeTimeProvider _time = new(TimeProvider.System.GetUtcNow());
    private readonly Channel<DateTimeOffset> _requests = Channel.CreateUnbounded<DateTimeOffset>();
    private readonly CancellationTokenSource _stop = new();
    private NodeCredentials _credentials = null!;
    private NodeRole _recordedRole = NodeRole.Worker;
    private RpcFault? _failure;
    private RootCertificate? _root;
    private TimeProvider? _issuerClock;
    private CertificateRenewal _renewal = null!;
    private Task _running = Task.CompletedTask;

    public ValueTask InitializeAsync()
    {
        _credentials = _cluster.Node("w1", NodeRole.Worker, _time, Lifetime);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running.IsCompleted ? Task.FromCanceled(_stop.Token) : _running);
        _stop.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public void Certificate_is_renewed_between_50_and_80_percent_of_its_lifetime() =>
        Gen.Double[0, 1]
            .Select(Gen.Int[1, 100_000])
            .Sample(
                (part, minutes) =>
                {
                    var issued = DateTimeOffset.UnixEpoch;
                    var life = TimeSpan.FromMinutes(minutes);
                    var due = CertificateRenewal.DueAt(issued - RootCertificate.Backdate, issued + life, issued, part);
                    Assert.InRange(due - issued, life * 0.5, life * 0.8);
                }
            );

    [Fact]
    public void Certificate_that_is_not_backdated_is_renewed_within_its_lifetime() =>
        Gen.Double[0, 1]
            .Select(Gen.Int[1, 100_000], Gen.Int[0, 100])
            .Sample(
                (part, minutes, age) =>
                {
                    var issued = DateTimeOffset.UnixEpoch;
                    var life = TimeSpan.FromMinutes(minutes);
                    var due = CertificateRenewal.DueAt(issued, issued + life, issued + (life * age / 100), part);
                    Assert.InRange(due, issued + (life * 0.49), issued + life);
                }
            );

    [Fact]
    public void Clock_behind_the_certificate_does_not_cause_an_early_renewal()
    {
        var issued = new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);
        var due = CertificateRenewal.DueAt(issued - RootCertificate.Backdate, issued.AddDays(90), DateTimeOffset.UnixEpoch, 0);
        Assert.InRange(due, issued.AddDays(44), issued.AddDays(45));
    }

    [Fact]
    public async Task Certificate_expired_by_the_nodes_clock_is_not_installed()
    {
        var first = _credentials.Current;
        _issuerClock = new FakeTimeProvider(_time.GetUtcNow() - (Lifetime * 2));
        Run();
        _renewal.RenewSoon();
        await _requests.Reader.ReadAsync(_cluster.Token);
        await AdvanceUntilRequestAsync(TimeSpan.FromMilliseconds(50));
        Assert.Same(first, _credentials.Current);
        _issuerClock = null;
        await WaitForReplacementAsync(first);
    }

    [Fact]
    public async Task Change_of_the_root_triggers_a_renewal_at_once()
    {
        var first = _credentials.Current;
        Run();
        _renewal.RequireRoot(_cluster.Root.Digest);
        using var next = RootCertificate.Create(_time);
        Assert.True(_credentials.TryTrust(_cluster.Root.Pem + next.Pem));
        _root = next;
        _renewal.RequireRoot(next.Digest);
        var requestedAt = await AdvanceSlowlyUntilRequestAsync(CertificateRenewal.RootChangeSpread);
        Assert.InRange(requestedAt - (first.NotBefore + RootCertificate.Backdate), TimeSpan.Zero, CertificateRenewal.RootChangeSpread * 3);
        await UntilAsync(() => _credentials.Current.Issuer?.Digest == next.Digest);
        Assert.True(_credentials.TryTrust(next.Pem));
    }

    [Fact]
    public async Task Current_root_triggers_no_renewal()
    {
        var first = _credentials.Current;
        Run();
        _renewal.RequireRoot(_cluster.Root.Digest);
        var requestedAt = await AdvanceUntilRequestAsync(TimeSpan.FromMinutes(10));
        Assert.True(requestedAt - first.NotBefore > Lifetime * 0.5);
    }

    [Fact]
    public async Task Key_to_be_replaced_is_renewed_at_once_even_if_the_first_attempt_fails()
    {
        var first = _credentials.Current;
        _failure = new RpcFault(RpcStatus.Unavailable, "no response");
        Run();
        _renewal.RenewSoon();
        await _requests.Reader.ReadAsync(_cluster.Token);
        _failure = null;
        await AdvanceUntilRequestAsync(TimeSpan.FromMilliseconds(50));
        await WaitForReplacementAsync(first);
    }

    [Fact]
    public async Task Certificate_is_renewed_before_80_percent_of_its_lifetime()
    {
        var first = _credentials.Current;
        Run();
        _time.Advance(Lifetime * 0.8);
        await _requests.Reader.ReadAsync(_cluster.Token);
        await WaitForReplacementAsync(first);
        Assert.True(_credentials.Current.NotAfter > first.NotAfter);
    }

    [Fact]
    public async Task Certificate_that_expires_because_the_clock_is_set_is_renewed_at_once()
    {
        var first = _credentials.Current;
        Run();
        _time.AdjustTime(first.NotAfter.AddDays(1)); // without the timers
        _renewal.CheckClock();
        await _requests.Reader.ReadAsync(_cluster.Token);
        await WaitForReplacementAsync(first);
    }

    [Fact]
    public async Task Change_of_role_triggers_a_renewal_at_once()
    {
        var first = _credentials.Current;
        Run();
        _recordedRole = NodeRole.Manager;
        _renewal.RequireRole(NodeRole.Manager);
        await _requests.Reader.ReadAsync(_cluster.Token);
        await WaitForReplacementAsync(first);
        Assert.Equal(NodeRole.Manager, _credentials.Identity.Role);
    }

    [Fact]
    public async Task Current_role_triggers_no_renewal()
    {
        var first = _credentials.Current;
        Run();
        _renewal.RequireRole(NodeRole.Worker);
        var requestedAt = await AdvanceUntilRequestAsync(TimeSpan.FromMinutes(10));
        Assert.True(requestedAt - first.NotBefore > Lifetime * 0.5);
    }

    [Fact]
    public async Task Renewal_is_repeated_until_the_manager_knows_the_new_role()
    {
        Run();
        _renewal.RequireRole(NodeRole.Manager);
        await _requests.Reader.ReadAsync(_cluster.Token);
        _recordedRole = NodeRole.Manager;
        await AdvanceUntilRequestAsync(TimeSpan.FromSeconds(1));
        await UntilAsync(() => _credentials.Identity.Role == NodeRole.Manager);
    }

    [Fact]
    public async Task Failed_renewal_is_retried()
    {
        var first = _credentials.Current;
        _failure = new RpcFault(RpcStatus.Unavailable, "no response");
        Run();
        await AdvanceUntilRequestAsync(TimeSpan.FromMinutes(10));
        await AdvanceUntilRequestAsync(TimeSpan.FromSeconds(1));
        Assert.Same(first, _credentials.Current);
        _failure = null;
        await AdvanceUntilRequestAsync(TimeSpan.FromSeconds(1));
        await WaitForReplacementAsync(first);
    }

    [Fact]
    public async Task Failing_renewal_is_a_condition_until_a_retry_succeeds()
    {
        var first = _credentials.Current;
        _failure = new RpcFault(RpcStatus.Unavailable, "no response");
        Run();
        _renewal.RenewSoon();
        await UntilAsync(() => !_renewal.Conditions.Current.IsEmpty);
        var condition = Assert.Single(_renewal.Conditions.Current);
        Assert.Equal(("node certificate", "failure"), (condition.Topic, condition.Level));
        Assert.EndsWith($"expires at {first.NotAfter.ToUniversalTime():u}: no response", condition.Message, StringComparison.Ordinal);

        _failure = null;
        await UntilAsync(() => _renewal.Conditions.Current.IsEmpty);
        Assert.NotSame(first, _credentials.Current);
    }

    private void Run(int seed = 1)
    {
        _renewal = new CertificateRenewal(
            _credentials,
            (request, _) =>
            {
                _requests.Writer.TryWrite(_time.GetUtcNow());
                if (_failure is { } failure)
                {
                    throw failure;
                }

                return Task.FromResult(
                    new IssuedCertificate
                    {
                        NodeId = "w1",
                        Role = _recordedRole,
                        Certificate = (_root ?? _cluster.Root).IssueNodeCertificate(
                            request.Request,
                            new NodeIdentity("w1", _recordedRole, "c1"),
                            Lifetime,
                            _issuerClock ?? _time
                        ),
                    }
                );
            },
            new Random(seed),
            _time,
            NullLogger<CertificateRenewal>.Instance
        );
        _running = _renewal.RunAsync(_stop.Token);
    }

    private async Task<DateTimeOffset> AdvanceUntilRequestAsync(TimeSpan step)
    {
        while (true)
        {
            if (_requests.Reader.TryRead(out var requestedAt))
            {
                return requestedAt;
            }

            _cluster.Token.ThrowIfCancellationRequested();
            _time.Advance(step);
            await Task.Yield();
        }
    }

    /// <summary>
    /// Advances the virtual time in steps that leave real time for the renewal, which runs on its own threads.
    /// </summary>
    private async Task<DateTimeOffset> AdvanceSlowlyUntilRequestAsync(TimeSpan step)
    {
        Task<bool>? request = null;
        do
        {
            _time.Advance(step);
            request ??= _requests.Reader.WaitToReadAsync(_cluster.Token).AsTask();
        } while (await Task.WhenAny(request, Task.Delay(TimeSpan.FromSeconds(3), _cluster.Token)) != request);
        await request;
        return await _requests.Reader.ReadAsync(_cluster.Token);
    }

    private Task WaitForReplacementAsync(NodeCertificate old) => UntilAsync(() => !ReferenceEquals(_credentials.Current, old));

    private async Task UntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            _cluster.Token.ThrowIfCancellationRequested();
            _time.Advance(TimeSpan.FromMilliseconds(1));
            await Task.Yield();
        }
    }
}
