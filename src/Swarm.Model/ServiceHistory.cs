using MessagePack;

namespace Swarm.Model;

/// <summary>The revisions of a service. Each release and each restart makes one, and a rollback returns to one.</summary>
[MessagePackObject]
public sealed record ServiceHistory : VersionedRecord
{
    /// <summary>Ordered by number.</summary>
    [Key(0)]
    public ImmutableArray<Revision> Revisions { get; init; } = [];

    /// <summary>The revision of <see cref="Service.Spec"/>, or 0 if only older managers have written the service.</summary>
    [Key(1)]
    public int Current { get; init; }

    /// <summary>The revision of <see cref="Service.PreviousSpec"/>, or 0 if there is none.</summary>
    [Key(2)]
    public int Previous { get; init; }

    /// <summary>Equals <see cref="Service.SpecVersion"/>, unless an older manager has changed the spec since.</summary>
    [Key(3)]
    public long SpecVersion { get; init; }

    /// <summary>
    /// The version that the service had before the orchestrator first recorded something about its spec, or 0. Clients cannot expect these
    /// writes, so their requests may still be based on it.
    /// </summary>
    [Key(4)]
    public long BaseVersion { get; init; }

    /// <summary>Whether the current revision has proved itself.</summary>
    [IgnoreMember]
    public bool IsStable => StateOf(Current) == RevisionState.Stable;

    public Revision? Find(int number) => Revisions.FirstOrDefault(revision => revision.Number == number);

    public RevisionState? StateOf(int number) => Find(number)?.State;

    public ServiceHistory With(Revision changed) =>
        this with
        {
            Revisions = [.. Revisions.Prepend(changed).DistinctBy(revision => revision.Number).OrderBy(revision => revision.Number)],
        };
}

[MessagePackObject]
public sealed record Revision : VersionedRecord
{
    /// <summary>Starts at 1.</summary>
    [Key(0)]
    public int Number { get; init; }

    [Key(1)]
    public RevisionState State { get; init; } = RevisionState.OnTrial;

    [Key(2)]
    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>The caller as the audit trail names it, or a feature of the cluster. Empty if it is unknown.</summary>
    [Key(3), Shared]
    public string Author { get; init; } = "";

    /// <summary>The names of the settings that differ from the spec that it replaced, separated by spaces.</summary>
    [Key(4), Shared]
    public string Changes { get; init; } = "";

    /// <summary>
    /// Its last <see cref="ServiceSpec"/>, or empty if that was too large to keep. It is rarely read, and much smaller as bytes.
    /// </summary>
    [Key(5)]
    public byte[] Spec { get; init; } = [];

    /// <summary>Whether it is stable, and short tasks have run to completion in all slots. The next revision may then do so too.</summary>
    [Key(6)]
    public bool Exits { get; init; }

    /// <summary>Whether a rollback has left its release. The cluster never returns to it by its own choice.</summary>
    [Key(7)]
    public bool IsRejected { get; init; }

    /// <summary>Whether <see cref="Spec"/> has received the later changes of settings. Older managers did not carry them there.</summary>
    [Key(8)]
    public bool FollowsSettings { get; init; }

    /// <summary>Set if it only restarts the tasks of another revision, which is the way back until this one is stable.</summary>
    [Key(9)]
    public RestartOrigin? Restarted { get; init; }

    /// <summary>Set while <see cref="Spec"/> is no site, if it has been one.</summary>
    [Key(10)]
    public FormerSite? FormerSite { get; init; }
}

/// <summary>How the proxy reached the tasks of a revision.</summary>
[MessagePackObject]
public sealed record FormerSite : VersionedRecord
{
    /// <summary>Those labels of a site that belong to its release, such as the port.</summary>
    [Key(0)]
    public ImmutableSortedDictionary<string, string> Labels { get; init; } =
        ImmutableSortedDictionary<string, string>.Empty.WithComparers(StringComparer.Ordinal);
}

[MessagePackObject]
public sealed record RestartOrigin : VersionedRecord
{
    [Key(0)]
    public int Revision { get; init; }

    /// <summary>The <see cref="TaskSpec.ForceUpdate"/> of that revision.</summary>
    [Key(1)]
    public ulong ForceUpdate { get; init; }
}

/// <summary>Ordered from worst to best.</summary>
public enum RevisionState : byte
{
    Failed = 0,
    OnTrial = 1,
    Stable = 2,
}
