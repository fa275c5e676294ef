using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Security.Keys;
using Swarm.Store;
using Swarm.Store.Consensus.Raft;

namespace Swarm.Manager.Control;

/// <summary>The secrets that an update of the cluster has to rotate.</summary>
public readonly record struct ClusterRotations(bool WorkerToken, bool ManagerToken, bool UnlockKey);

/// <summary>Implements user requests that change the cluster's own record.</summary>
/// <param name="newToken">Creates a join token for the digest (sha256:hex) of a root certificate.</param>
public sealed class ClusterControl(IObjectStore store, Func<string, string> newToken, RootRotationPolicy roots)
{
    private static readonly TimeSpan MinCertificateExpiry = TimeSpan.FromHours(1);

    /// <summary>
    /// With shorter periods, even the nodes of an idle cluster are down. Timers wait for several, and for 49 days at most.
    /// </summary>
    private static readonly TimeSpan MinHeartbeat = TimeSpan.FromMilliseconds(10),
        MaxHeartbeat = TimeSpan.FromDays(7);

    /// <param name="version">The cluster version on which the user based the request.</param>
    /// <exception cref="ControlException">The request was rejected.</exception>
    public async Task UpdateAsync(
        long version,
        ClusterSpec spec,
        ProvidedRoot provided,
        ClusterRotations rotations,
        CancellationToken cancellation
    )
    {
        Check(spec);
        await ChangeAsync(
            cluster =>
            {
                Check(spec, cluster.Spec);
                Commits.EnsureVersion(cluster.Meta.Version, version);
                return cluster with { Spec = spec };
            },
            provided,
            rotations,
            cancellation
        );
    }

    /// <summary>Changes the settings, whatever version the cluster has. Does nothing if they are as requested.</summary>
    public async Task AmendAsync(Func<Cluster, Cluster> change, ProvidedRoot provided, CancellationToken cancellation)
    {
        var current = ClusterOf(await store.ReadAsync(cancellation));
        if (provided != ProvidedRoot.None || !Codec.AreEqual(current, change(current)))
        {
            await ChangeAsync(change, provided, rotations: default, cancellation);
        }
    }

    private async Task ChangeAsync(
        Func<Cluster, Cluster> change,
        ProvidedRoot provided,
        ClusterRotations rotations,
        CancellationToken cancellation
    )
    {
        // Decide outside the commit, because this may call an external CA. The commit applies only to the root that
        // the decision is based on.
        var wanted = change(ClusterOf(await store.ReadAsync(cancellation)));
        var decided = await roots.DecideAsync(wanted.RootCa, wanted.Spec, provided, cancellation);
        await store.CommitAsync(
            view =>
            {
                var cluster = change(ClusterOf(view));
                if (cluster.RootCa != wanted.RootCa)
                {
                    Commits.EnsureVersion(cluster.Meta.Version, wanted.Meta.Version);
                }

                var updated = cluster with
                {
                    RootCa = decided with
                    {
                        WorkerJoinToken = rotations.WorkerToken ? newToken(decided.Digest) : decided.WorkerJoinToken,
                        ManagerJoinToken = rotations.ManagerToken ? newToken(decided.Digest) : decided.ManagerJoinToken,
                    },
                    Lock = cluster.Spec.AutoLockManagers ? LockOf(cluster, rotations) : null,
                };
                return (new StoreTransaction().Update(updated), updated);
            },
            nameTaken: null,
            cancellation
        );
    }

    /// <summary>Sets <see cref="Cluster.CleansUp"/>.</summary>
    public Task SetCleanupAsync(bool isOn, CancellationToken cancellation) =>
        store.CommitAsync(
            view => (new StoreTransaction().Update(ClusterOf(view) with { CleansUp = isOn }), true),
            nameTaken: null,
            cancellation
        );

    /// <summary>Sets <see cref="Cluster.Encryption"/>.</summary>
    public Task SetEncryptionAsync(EncryptionPolicy policy, CancellationToken cancellation) =>
        store.CommitAsync(
            view => (new StoreTransaction().Update(Encryption.Set(ClusterOf(view), policy, view)), true),
            nameTaken: null,
            cancellation
        );

    /// <summary>Returns the unlock key (SWMKEY-1-...), or an empty string if autolock is off.</summary>
    public async Task<string> UnlockKeyAsync(CancellationToken cancellation) =>
        ClusterOf(await store.ReadAsync(cancellation)).Lock?.Key ?? "";

    /// <exception cref="ControlException">The spec is invalid.</exception>
    public static void Check(ClusterSpec spec)
    {
        if (spec.Annotations.Name != "default")
        {
            throw new ControlException(400, "swarm spec must be named \"default\"");
        }

        if (spec.NodeCertExpiry < MinCertificateExpiry)
        {
            throw ControlException.Invalid("minimum certificate expiry time is: 1h0m0s");
        }

        if (spec.HeartbeatPeriod < TimeSpan.Zero)
        {
            throw ControlException.Invalid("heartbeat time period cannot be a negative duration");
        }
    }

    /// <param name="previous">
    /// The spec before the update. Unchanged values are accepted, because they may predate this check.
    /// </param>
    /// <exception cref="ControlException">
    /// With these ticks, followers would start elections before a heartbeat is due.
    /// </exception>
    public static void CheckTicks(ClusterSpec spec, ClusterSpec previous)
    {
        var isUnchanged = (spec.ElectionTick, spec.HeartbeatTick) == (previous.ElectionTick, previous.HeartbeatTick);
        if (!isUnchanged && !new RaftTicks(spec.ElectionTick, spec.HeartbeatTick).IsValid)
        {
            throw ControlException.Invalid(
                $"Raft.ElectionTick ({spec.ElectionTick}) must be greater than Raft.HeartbeatTick ({spec.HeartbeatTick})"
            );
        }
    }

    /// <summary>Also refuses values with which no cluster works.</summary>
    /// <inheritdoc cref="CheckTicks" path="/param"/>
    public static void Check(ClusterSpec spec, ClusterSpec previous)
    {
        Check(spec);
        CheckTicks(spec, previous);
        if (
            spec.HeartbeatPeriod != previous.HeartbeatPeriod
            && (spec.HeartbeatPeriod < MinHeartbeat || spec.HeartbeatPeriod > MaxHeartbeat)
        )
        {
            throw ControlException.Invalid(
                $"the heartbeat period must be between {MinHeartbeat.TotalMilliseconds}ms and {MaxHeartbeat.TotalHours}h"
            );
        }

        if (spec.ElectionTick != previous.ElectionTick && spec.ElectionTick > RaftTicks.Longest)
        {
            throw ControlException.Invalid($"Raft.ElectionTick ({spec.ElectionTick}) must be at most {RaftTicks.Longest}");
        }
    }

    private static ManagerLock LockOf(Cluster cluster, ClusterRotations rotations) =>
        cluster.Lock is null || rotations.UnlockKey ? new ManagerLock { Key = UnlockKey.Generate().Reveal() } : cluster.Lock;

    private static Cluster ClusterOf(StoreView view) =>
        view.Cluster ?? throw ControlException.NotFound("the swarm is still being initialized, try again");
}
