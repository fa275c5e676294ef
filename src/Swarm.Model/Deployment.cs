using MessagePack;

namespace Swarm.Model;

/// <summary>One release of a stack, which the leader carries out (docs/decisions/0104-deployments.md).</summary>
[MessagePackObject]
public sealed record Deployment : VersionedRecord, IStoreObject
{
    /// <summary>Follows from the stack and the number, so that two requests cannot take one number.</summary>
    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public string Stack { get; init; } = "";

    /// <summary>Starts at 1, also after the stack was removed.</summary>
    [Key(3)]
    public int Number { get; init; }

    /// <summary>Tells it from the deployment with the same number in an earlier stack of that name.</summary>
    [Key(4)]
    public string Key { get; init; } = "";

    [Key(5)]
    public DeploymentKind Kind { get; init; }

    /// <inheritdoc cref="Revision.Author"/>
    [Key(6)]
    public string Author { get; init; } = "";

    [Key(7)]
    public string Message { get; init; } = "";

    /// <summary>Whether the stack had no services, so that a failure stops nothing.</summary>
    [Key(8)]
    public bool IsFirst { get; init; }

    /// <summary>One for each service of the stack's files, and for each that is removed.</summary>
    [IgnoreMember]
    public ImmutableArray<DeploymentStep> Steps { get; init; } = [];

    /// <summary>How <see cref="Steps"/> is stored unless <see cref="IsLarge"/>.</summary>
    [Key(9)]
    public ImmutableArray<DeploymentStep> PlainSteps
    {
        get => IsLarge ? [] : Steps;
        init => Steps = value.IsDefaultOrEmpty ? Steps : value;
    }

    /// <summary>The numbers of the deployments that a rollback undoes.</summary>
    [Key(10)]
    public ImmutableArray<int> Undoes { get; init; } = [];

    [Key(11)]
    public DeploymentOutcome Outcome { get; init; }

    /// <summary>Why it has not completed. It quotes nothing that a task has printed, because alerts send it.</summary>
    [Key(12)]
    public string Cause { get; init; } = "";

    /// <summary>From then on it begins no step. It still runs until those that it has begun have ended.</summary>
    [Key(13)]
    public DateTimeOffset? FailedAt { get; init; }

    [Key(14)]
    public DateTimeOffset? EndedAt { get; init; }

    /// <summary>Whether it has failed, and a later command has found the stack as its files describe it.</summary>
    [Key(15)]
    public bool IsAnswered { get; init; }

    /// <summary>The number of the deployment that was still running when this one began, or 0.</summary>
    [Key(16)]
    public int Supersedes { get; init; }

    /// <summary>Whether the leader undoes it if it fails.</summary>
    [Key(17)]
    public bool RollsBackOnFailure { get; init; }

    /// <summary>Whether its steps fit into an entry of the log only when they are compressed.</summary>
    [Key(18)]
    public bool IsLarge { get; init; }

    /// <summary>How <see cref="Steps"/> is stored if <see cref="IsLarge"/>.</summary>
    [Key(19)]
    public byte[] CompressedSteps
    {
        get => IsLarge ? StepCompression.Compress(Steps) : [];
        init => Steps = value is [_, ..] ? StepCompression.Expand(value) : Steps;
    }

    [IgnoreMember]
    public string? UniqueName => null;

    [IgnoreMember]
    public TableKind Table => TableKind.Deployment;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };

    public static string IdOf(string stack, int number) => $"{stack}#{number}";
}

public enum DeploymentKind : byte
{
    Release = 0,

    /// <summary>The automatic update of a service that waits for a job.</summary>
    Automatic = 1,
    Rollback = 2,
}

public enum DeploymentOutcome : byte
{
    Running = 0,
    Completed = 1,
    Failed = 2,
    Superseded = 3,
}

/// <summary>What a deployment does to one service.</summary>
[MessagePackObject]
public sealed record DeploymentStep : VersionedRecord
{
    [Key(0)]
    public string Name { get; init; } = "";

    /// <summary>Empty until a new service is created.</summary>
    [Key(1)]
    public string ServiceId { get; init; } = "";

    [Key(2)]
    public StepAction Action { get; init; }

    [Key(3)]
    public StepState State { get; init; }

    /// <summary>Whether the service is a job without a schedule, which the step therefore runs.</summary>
    [Key(4)]
    public bool IsJob { get; init; }

    /// <summary>The revision to which a rollback returns, or 0 for a new service.</summary>
    [Key(5)]
    public int From { get; init; }

    /// <summary>The revision that the step gives the service. Only a rollback knows it before the step has begun.</summary>
    [Key(6)]
    public int To { get; init; }

    [Key(7)]
    public string FromImage { get; init; } = "";

    [Key(8)]
    public string ToImage { get; init; } = "";

    /// <summary>Whether the stack has built <see cref="ToImage"/>.</summary>
    [Key(9)]
    public bool IsBuilt { get; init; }

    /// <summary>The spec that the service gets when the step begins. It is <c>null</c> from then on.</summary>
    [Key(10)]
    public ServiceSpec? Staged { get; init; }

    /// <summary>The spec that it replaces, without the task's template. Both are <c>null</c> if no setting changes.</summary>
    [Key(11)]
    public ServiceSpec? SettingsBefore { get; init; }

    [Key(12)]
    public ServiceSpec? SettingsAfter { get; init; }

    /// <summary>What it waits for, or why it has failed.</summary>
    [Key(13)]
    public string Text { get; init; } = "";

    /// <summary>The task whose failure has ended a job.</summary>
    [Key(14)]
    public string FailedTaskId { get; init; } = "";

    /// <summary>Whether the service has received the staged spec.</summary>
    [Key(15)]
    public bool HasBegun { get; init; }

    /// <summary>Whether it waits for something that <see cref="Text"/> names. Otherwise a waiting step begins in the next round.</summary>
    [Key(16)]
    public bool IsBlocked { get; init; }

    /// <summary>Whether its service, or one that it waited for in vain, was already down. Its failure then undoes no other step.</summary>
    [Key(17)]
    public bool IsExcused { get; init; }

    /// <summary>Whether its service was stopped or taken back only because of another step.</summary>
    [Key(18)]
    public bool HasFollowed { get; init; }

    [IgnoreMember]
    public bool IsRemoval => Action is StepAction.Remove or StepAction.MakeWay;

    [IgnoreMember]
    public bool IsChange => Action == StepAction.Apply || IsRemoval;

    /// <summary>Whether it has failed by itself, and not because of another step.</summary>
    [IgnoreMember]
    public bool IsCulprit => State is StepState.Failed or StepState.RolledBack && !HasFollowed;
}

public enum StepAction : byte
{
    None = 0,

    /// <summary>The service has its spec already, but has yet to show that it works.</summary>
    Watch = 1,

    /// <summary>The service is created or updated. A job also runs, except in a rollback.</summary>
    Apply = 2,

    /// <summary>The service is removed when all others have begun.</summary>
    Remove = 3,

    /// <summary>The service is removed as soon as a step is due that takes over its ports, its site or its data.</summary>
    MakeWay = 4,
}

public enum StepState : byte
{
    Waiting = 0,
    Running = 1,

    /// <summary>Its canaries wait for a user.</summary>
    Holding = 2,
    RollingBack = 3,
    Done = 4,
    Failed = 5,
    RolledBack = 6,

    /// <summary>Another command has removed the service, or has given it another release.</summary>
    Superseded = 7,
}
