using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>The response to GET /swarm/stacks/NAME/deployments.</summary>
/// <param name="IsRecording">Always true, for clients of 1.4, which otherwise record no deployment. It is deleted in 1.6.</param>
/// <param name="Deployments">Oldest first.</param>
public sealed record DeploymentHistory(bool IsRecording, DeploymentInfo[] Deployments)
{
    /// <summary>Whether the manager reads the fields that requests have gained in 1.5. Clients stop asking in 1.6.</summary>
    public bool ReadsAllFields { get; init; }
}

/// <summary>The body of POST /swarm/stacks/NAME/deployments.</summary>
/// <param name="Removed">The ids of the services to remove.</param>
/// <param name="InTheWay">Those of them that must go before others can begin.</param>
public sealed record DeployRequest(DeployedService[]? Services, string[]? Removed, string[]? InTheWay, string? Message, bool StopJobs)
{
    /// <summary>Without them, the managers neither create nor retire a version of a secret or config.</summary>
    public DeployedFiles? Files { get; init; }

    /// <summary>Whether the managers undo this deployment if it fails.</summary>
    public bool RollbackOnFailure { get; init; }

    /// <summary>Whether it may bring back an image that was rolled back.</summary>
    public bool AllowRejected { get; init; }
}

/// <summary>The secrets and configs of a deployment.</summary>
/// <param name="Prune">Whether the stack's other secrets and configs go when nothing needs them.</param>
public sealed record DeployedFiles(FileVersion[]? Secrets, FileVersion[]? Configs, bool Prune);

/// <summary>A secret or config, with either an id or content.</summary>
/// <param name="Reference">The name by which the specs of the request refer to it.</param>
/// <param name="ID">That of an existing version. If it is gone, the status is 410.</param>
/// <param name="Content">It has the name of the first version. The manager finds or creates the version with this data.</param>
public sealed record FileVersion(string? Reference, string? ID, SecretSpec? Content);

/// <summary>The version that a deployment uses for a <see cref="FileVersion"/>.</summary>
/// <param name="Kind">"secret" or "config".</param>
public sealed record ChosenVersion(string Kind, string Reference, string ID, string Name);

/// <param name="RegistryAuth">An X-Registry-Auth value for the nodes that pull its image.</param>
public sealed record DeployedService(ServiceSpec? Spec, string? RegistryAuth);

/// <summary>The body of POST /swarm/stacks/NAME/rollback.</summary>
/// <param name="To">The deployment whose result returns, or <c>null</c> to undo the last one.</param>
public sealed record StackRollbackRequest(int? To, bool DryRun, string? Message, bool StopJobs)
{
    /// <summary>The newest deployment to undo. The rollback is refused if another has come since.</summary>
    public int? Number { get; init; }
}

/// <param name="Deployment">Is <c>null</c> if nothing changes. That of a dry run is not recorded, and has no number.</param>
public sealed record DeployResponse(DeploymentInfo? Deployment, string[] Warnings)
{
    public ChosenVersion[]? Versions { get; init; }
}

/// <param name="ID">Differs from that of an earlier stack's deployment with the same number.</param>
/// <param name="Kind">"release", "automatic" or "rollback".</param>
/// <param name="Outcome">"running", "completed", "failed" or "superseded".</param>
/// <param name="Cause">Why it has not completed, or will not.</param>
public sealed record DeploymentInfo(
    string ID,
    int Number,
    string Kind,
    string Author,
    string Message,
    DateTime CreatedAt,
    DateTime? EndedAt,
    string Outcome,
    string Cause,
    int[] Undoes,
    bool IsUndone,
    StepInfo[] Services
)
{
    public const string Running = "running",
        Completed = "completed",
        Superseded = "superseded",
        Rollback = "rollback";

    /// <summary>Whether it has failed or was superseded. A failed one is still running while it winds down.</summary>
    [JsonIgnore]
    public bool CannotComplete => Cause.Length > 0;

    /// <summary>The number of the rollback that has taken over in order to undo it.</summary>
    public int? RolledBackBy { get; init; }

    /// <summary>The outcome as the history shows it.</summary>
    public string Verdict => IsUndone ? $"{Outcome}, undone" : Outcome;

    /// <summary>The message, or else what a rollback has undone.</summary>
    public string Note => Message.Length == 0 && Kind == Rollback ? $"rollback of {string.Join(", ", Undoes)}" : Message;

    /// <summary>Names the services that it was to change, without the prefix of their stack.</summary>
    public string ChangesIn(string stack) =>
        string.Join(
            ", ",
            Services
                .Where(step => step.IsChanged)
                .Select(step => step.Name.StartsWith(stack + "_", StringComparison.Ordinal) ? step.Name[(stack.Length + 1)..] : step.Name)
        );
}

/// <summary>What a deployment does to one service.</summary>
/// <param name="State">One of the constants, or another word for people, such as "ran".</param>
/// <param name="From">The revision before, or 0 for a new service.</param>
/// <param name="To">The revision after, or 0 if it has not begun.</param>
/// <param name="Image">The one that the deployment leaves the service with.</param>
/// <param name="NewImage">The one that it was to get.</param>
/// <param name="IsBuilt">Whether the stack has built <paramref name="NewImage"/>.</param>
/// <param name="Text">What it waits for, or why it has failed.</param>
public sealed record StepInfo(
    string Name,
    string ID,
    string State,
    bool IsChanged,
    bool IsJob,
    int From,
    int To,
    string Image,
    string NewImage,
    bool IsBuilt,
    string Text
)
{
    public const string Unchanged = "unchanged",
        Waiting = "waiting",
        Running = "running",
        Holding = "awaits promotion",
        RollingBack = "rolling back",
        Updated = "updated",
        Failed = "failed",
        RolledBack = "rolled back",
        Superseded = "superseded",
        NotBegun = "not begun";

    private const int ShortDigest = 12;

    /// <summary>The names of what a rollback would change. Only a dry run has them.</summary>
    public string[]? Changes { get; init; }

    /// <summary>Whether <see cref="Text"/> names something that it waits for. A manager of 1.4 leaves that out.</summary>
    public bool? IsBlocked { get; init; }

    /// <summary>The same for any manager. It is deleted in 1.6.</summary>
    [JsonIgnore]
    public bool Waits => IsBlocked ?? (State == Waiting && Text.Length > 0);

    public string ShortImage => Shorten(Image);

    public static string Shorten(string image) =>
        image.Split('@') is [var name, var digest] ? $"{name}@{string.Concat(digest.Split(':')[^1].Take(ShortDigest))}" : image;
}

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DeploymentHistory))]
[JsonSerializable(typeof(DeployRequest))]
[JsonSerializable(typeof(StackRollbackRequest))]
[JsonSerializable(typeof(DeployResponse))]
[JsonSerializable(typeof(string[]))]
public sealed partial class DeploymentJson : JsonSerializerContext;
