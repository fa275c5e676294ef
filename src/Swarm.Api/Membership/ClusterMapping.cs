using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Swarm.Images;
using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Store;
using static Swarm.Api.Wire.WireValues;

namespace Swarm.Api.Membership;

/// <summary>Converts the cluster from the model to Docker's JSON.</summary>
internal static class ClusterMapping
{
    internal static Wire.ClusterInspect Inspect(StoreView view, Cluster cluster) =>
        new()
        {
            ID = cluster.Id,
            Version = Version(cluster.Meta.Version),
            CreatedAt = view.TimeOfDay(cluster.Meta.CreatedAt).UtcDateTime,
            UpdatedAt = view.TimeOfDay(cluster.Meta.UpdatedAt).UtcDateTime,
            Spec = Write(cluster.Spec),
            TLSInfo = Tls(cluster.RootCa),
            RootRotationInProgress = cluster.RootCa.Rotation is not null,
            DefaultAddrPool = cluster.DefaultAddressPool,
            SubnetSize = (uint)cluster.SubnetSize,
            DataPathPort = (uint)cluster.DataPathPort,
            JoinTokens = new Wire.JoinTokens { Worker = cluster.RootCa.WorkerJoinToken, Manager = cluster.RootCa.ManagerJoinToken },
        };

    /// <summary>Returns the cluster for <c>docker info</c>, without join tokens.</summary>
    internal static Wire.ClusterInfo Info(StoreView view, Cluster cluster)
    {
        var inspect = Inspect(view, cluster);
        return new Wire.ClusterInfo
        {
            ID = inspect.ID,
            Version = inspect.Version,
            CreatedAt = inspect.CreatedAt,
            UpdatedAt = inspect.UpdatedAt,
            Spec = inspect.Spec,
            TLSInfo = inspect.TLSInfo,
            RootRotationInProgress = inspect.RootRotationInProgress,
            DefaultAddrPool = inspect.DefaultAddrPool,
            SubnetSize = inspect.SubnetSize,
            DataPathPort = inspect.DataPathPort,
        };
    }

    internal static NodeAvailability Availability(string? text) =>
        text?.ToLowerInvariant() switch
        {
            null or "" or "active" => NodeAvailability.Active,
            "pause" => NodeAvailability.Pause,
            "drain" => NodeAvailability.Drain,
            _ => throw EngineException.BadRequest($"invalid Availability: \"{text}\""),
        };

    private static Wire.Spec Write(ClusterSpec spec) =>
        new()
        {
            Name = spec.Annotations.Name,
            Labels = Nullable(spec.Annotations.Labels),
            Orchestration = new Wire.OrchestrationConfig { TaskHistoryRetentionLimit = spec.TaskHistoryRetentionLimit },
            Raft = new Wire.RaftConfig
            {
                SnapshotInterval = spec.SnapshotInterval,
                KeepOldSnapshots = spec.KeepOldSnapshots,
                LogEntriesForSlowFollowers =
                    spec.LogEntriesForSlowFollowers == 0 ? ClusterSpec.DefaultEntriesForSlowFollowers : spec.LogEntriesForSlowFollowers,
                ElectionTick = (int)spec.ElectionTick,
                HeartbeatTick = (int)spec.HeartbeatTick,
            },
            Dispatcher = new Wire.DispatcherConfig { HeartbeatPeriod = Nanoseconds(spec.HeartbeatPeriod) + spec.HeartbeatRemainder },
            CAConfig = new Wire.CAConfig
            {
                NodeCertExpiry = Nanoseconds(spec.NodeCertExpiry) + spec.NodeCertExpiryRemainder,
                ExternalCAs = NullIfEmpty(spec.ExternalCas, one => new Wire.ExternalCA
                {
                    Protocol = ClusterSpecReader.Cfssl,
                    URL = one.Url,
                    Options = NullIfEmpty(one.Options),
                    CACert = NullIfEmpty(one.Certificate),
                }),
                ForceRotate = spec.ForceRotate == 0 ? null : spec.ForceRotate,
            },
            TaskDefaults = new Wire.TaskDefaults
            {
                LogDriver = spec.LogDriver is { } driver
                    ? new Wire.Driver { Name = driver.Name, Options = NullIfEmpty(driver.Options) }
                    : null,
            },
            EncryptionConfig = new Wire.EncryptionConfig { AutoLockManagers = spec.AutoLockManagers },
        };

    /// <summary>
    /// Returns the trusted root and the issuer of new certificates. During a root rotation, the issuer is already the new root.
    /// </summary>
    private static Wire.TLSInfo Tls(RootCa root)
    {
        if (root.Certificate.Length == 0)
        {
            return new Wire.TLSInfo();
        }

        using var certificate = X509Certificate2.CreateFromPem(ClusterRoots.Issuing(root));
        return new Wire.TLSInfo
        {
            TrustRoot = root.Certificate,
            CertIssuerSubject = certificate.SubjectName.RawData,
            CertIssuerPublicKey = certificate.PublicKey.ExportSubjectPublicKeyInfo(),
        };
    }
}
