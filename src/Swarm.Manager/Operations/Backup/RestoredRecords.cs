using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Features.Dependencies;
using Swarm.Manager.History;
using Swarm.Manager.Migrations;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Security.Keys;

namespace Swarm.Manager.Operations.Backup;

/// <summary>
/// Adapts the records of a backup to another cluster. Records are taken whole, so that new fields need no code here. Only
/// what belongs to the old machines, their keys or their log is replaced.
/// </summary>
internal static class RestoredRecords
{
    internal static Cluster Settings(Cluster saved, Cluster present) =>
        saved with
        {
            Id = present.Id,
            Meta = present.Meta,
            RootCa = present.RootCa,
            Lock = present.Lock,
            Ui = present.Ui,
            Registry = WithNewKey(saved.Registry),

            // A restore for practice must not take the addresses of the original cluster.
            Proxy = (saved.Proxy ?? present.Proxy) is null
                ? null
                : (saved.Proxy ?? new()) with
                {
                    FloatingAddresses = present.Proxy?.FloatingAddresses ?? [],
                },
            RemovedNodes = present.RemovedNodes,
            Recoveries = present.Recoveries,
            Survivors = present.Survivors,
            RecoveredState = present.RecoveredState,
            BackedUpAt = present.BackedUpAt,
            CompleteBackupAt = present.CompleteBackupAt,
            NodeDataBackups = present.NodeDataBackups,
            OmittedReceivers = [],
            DataPathPort = present.DataPathPort,
            Encryption = present.Encryption,
            EncryptsAll = present.EncryptsAll,
            NetworksCreated = present.NetworksCreated + 1,
            Spec = saved.Spec with
            {
                AutoLockManagers = present.Spec.AutoLockManagers,
                ForceRotate = present.Spec.ForceRotate,
                ExternalCas = present.Spec.ExternalCas,
            },
        };

    /// <summary>The key is replaced and not left out, because earlier versions would restore an empty one and sign with it.</summary>
    internal static ClusterRegistry? WithNewKey(ClusterRegistry? registry) =>
        registry is null ? null : registry with { TokenKey = SigningKey.New() };

    /// <summary>The keys of an encrypted network protect the traffic of the original cluster.</summary>
    internal static Network WithNewKeys(Network network, DateTimeOffset now) =>
        network.Keys is null ? network : network with { Keys = KeyRotation.First(now) };

    /// <summary>The present cluster decides whether a network without the option is encrypted.</summary>
    internal static Network Network(Network saved, Store.StoreView present) =>
        saved with
        {
            Keys = KeyRotation.IsEncrypted(saved, present.Cluster) ? KeyRotation.First(present.Now) : null,
        };

    /// <summary>Versions are positions in the old log. Published ports stay, and the allocator assigns new addresses.</summary>
    internal static Service Service(Service saved, DateTimeOffset now)
    {
        saved = OlderServices.Adopted(saved);
        var restored = saved with
        {
            SpecVersion = 0,
            Admitted = DependencyGate.AdmittedInBackup(saved),
            RepeatedAt = 0,
            History = saved.History with { SpecVersion = 0, BaseVersion = 0 },
            Update = null,
            UpdateStatus = null,
            Endpoint = saved.Endpoint with { VirtualIps = [] },
            Job = saved.Job is { } job ? job with { IsHeld = true } : null,
            Cron = saved.Cron is { } cron ? cron with { Schedule = "", Runs = [.. cron.Runs.Select(Ended)] } : null,
        };
        return ImageHistory.Current(saved) is null && !CanaryLabel.Limits(saved)
            ? restored
            : RollingUpdate.Start(restored, new() { From = WayBack.RevisionOf(saved) }, now);
    }

    /// <summary>The data is missing until a node shows it, or an operator restores it.</summary>
    internal static ServiceVolume Volume(ServiceVolume saved, Cluster present) =>
        new()
        {
            Id = saved.Id,
            Name = saved.Name,
            Users = saved.Users,
            Anonymous = saved.Anonymous,
            Size = saved.Size,
            Backup = saved.Backup,
            Data = saved.Identity is { } data ? data with { NodeId = "" } : null,
            Doubt = VolumeDoubt.Missing,
            Recoveries = present.Recoveries,
        };

    /// <summary>The version matches no spec, because the task may be older than the service's.</summary>
    internal static SwarmTask Completion(SwarmTask saved) => saved with { SpecVersion = -1, Networks = [] };

    /// <summary>Returns whether the ingress network of a new cluster can stand for that of the backup.</summary>
    internal static bool IsSameIngress(Network saved, Network present) =>
        Codec.AreEqual(saved with { Id = present.Id, Meta = present.Meta, LastAllocated = present.LastAllocated }, present);

    private static CronRun Ended(CronRun run) =>
        run.State is CronRunState.Running or CronRunState.Queued
            ? run with
            {
                State = CronRunState.Failed,
                Message = "had not ended when the backup was made",
            }
            : run;
}
