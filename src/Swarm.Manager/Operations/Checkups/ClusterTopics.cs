using System.Collections.Frozen;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Alerts;
using Swarm.Model;

namespace Swarm.Manager.Operations.Checkups;

/// <summary>The topics that the leader reports among its own conditions, although they are about the cluster as a whole.</summary>
public static class ClusterTopics
{
    internal const string Addresses = "addresses",
        Overlap = "overlap",
        Mtu = "mtu",
        Role = "role",
        SiteCertificate = "site certificate";

    private static readonly FrozenSet<string> All =
    [
        Addresses,
        Overlap,
        Mtu,
        Role,
        SiteCertificate,
        AccessConditions.Topic,
        BackupAge.Topic,
        CertificateExpiry.Topic,
        ClusterFailures.ReceiverTopic,
        DataConditions.Topic,
        DataRisks.Topic,
        EncryptionTrials.Topic,
        FloatingStatus.Topic,
        KeptTasks.Topic,
        LaggingManagers.Topic,
        LostWrites.Topic,
        VolumeConditions.Topic,
        WaitingMembers.Topic,
    ];

    public static bool Cover(Condition condition) => All.Contains(condition.Topic);
}
