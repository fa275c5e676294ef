using System.Numerics;
using MessagePack;

namespace Swarm.Model;

/// <summary>What has decided for a task's node. From <see cref="Health"/> on, it is the first part of the rank that differed.</summary>
public enum PlacementCriterion : byte
{
    /// <summary>The task was created for the node, as those of global services are.</summary>
    OwnNode = 0,

    /// <summary>The task's data is on the node.</summary>
    Data = 1,

    /// <summary>The slot had kept its room on the node.</summary>
    KeptPlace = 2,

    /// <summary>The slot's last task ran on the node, and may have left files there.</summary>
    PreviousNode = 3,

    /// <summary>No other node could take the task.</summary>
    OnlyNode = 4,

    /// <summary>The rival had a bad disk, or such tasks had failed there.</summary>
    Health = 5,

    /// <summary>The rival's branch of a placement preference had more replicas of the service.</summary>
    Branch = 6,

    /// <summary>The rival had more replicas of the service.</summary>
    Replicas = 7,

    /// <summary>The rival came later in the order that a chaos run had drawn.</summary>
    Seed = 8,

    /// <summary>The rival had more tenths of its CPUs or memory reserved.</summary>
    Load = 9,

    /// <summary>The rival had more tasks of all services.</summary>
    Tasks = 10,

    /// <summary>The rival was as good, and its id sorts later.</summary>
    Tie = 11,
}

/// <summary>Why nodes cannot take a task.</summary>
[Flags]
public enum NodeRefusals : ushort
{
    None = 0,
    Unavailable = 1,
    Resources = 2,
    Plugin = 4,
    Constraint = 8,
    Platform = 16,
    Data = 32,
    HostPort = 64,
    MaxReplicas = 128,
}

/// <summary>Why a task got its node and not its rival, which is the next best node. Each task stores it, so it has only numbers.</summary>
[MessagePackObject]
public sealed record PlacementReason : VersionedRecord
{
    [Key(0)]
    public PlacementCriterion Criterion { get; init; }

    /// <summary>The <see cref="ChecksumOf">checksum</see> of the rival's id, which would take 26 bytes itself.</summary>
    [Key(1)]
    public ushort Rival { get; init; }

    /// <summary>The value of the criterion for the task's node, before it got the task.</summary>
    [Key(2)]
    public int Value { get; init; }

    [Key(3)]
    public int RivalValue { get; init; }

    /// <summary>The position of the placement preference, for <see cref="PlacementCriterion.Branch"/>.</summary>
    [Key(4)]
    public int Preference { get; init; }

    /// <summary>What kept the task off the other nodes, for <see cref="PlacementCriterion.OnlyNode"/>.</summary>
    [Key(5)]
    public NodeRefusals Refusals { get; init; }

    public static ushort ChecksumOf(string nodeId)
    {
        var checksum = 0u;
        foreach (var character in nodeId)
        {
            checksum = BitOperations.Crc32C(checksum, character);
        }

        return (ushort)checksum;
    }
}
