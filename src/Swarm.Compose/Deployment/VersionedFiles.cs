using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>A secret or config that exists in the cluster.</summary>
internal sealed record DeployedFile(string Id, string Name, IReadOnlyDictionary<string, string?> Labels, byte[]? Content)
{
    /// <summary>Is known only for secrets.</summary>
    internal DateTime CreatedAt { get; init; }

    internal static DeployedFile Of(SecretInspect secret) =>
        new(secret.ID, secret.Spec?.Name ?? "", secret.Spec?.Labels ?? new Dictionary<string, string?>(), null)
        {
            CreatedAt = secret.CreatedAt,
        };

    internal static DeployedFile Of(ConfigInspect config) =>
        new(config.ID, config.Spec?.Name ?? "", config.Spec?.Labels ?? new Dictionary<string, string?>(), config.Spec?.Data ?? []);
}

/// <summary>
/// The versions of a stack's secrets or configs. Their content is immutable in a cluster, so changed content becomes a new
/// object, named NAME.2, NAME.3 and so on, and the services are updated to use it.
/// </summary>
internal sealed class VersionedFiles(string stack, IReadOnlyList<DeployedFile> deployed)
{
    /// <summary>Maximum length of a name in a cluster.</summary>
    private const int MaxNameLength = 64;

    /// <summary>Returns the version with the same content, or <c>null</c> if there is none.</summary>
    internal DeployedFile? FindSame(StackFile file)
    {
        var mark = new ContentMark(file.Content!);
        return VersionsOf(file).Where(BelongsToStack).OrderByDescending(one => NumberOf(file, one)).FirstOrDefault(IsSame);

        bool IsSame(DeployedFile one) =>
            one.Content?.AsSpan().SequenceEqual(file.Content) ?? mark.Matches(one.Labels.GetValueOrDefault(StackLabels.Mark));
    }

    /// <summary>Returns the name for new content.</summary>
    /// <exception cref="ComposeException">The name is too long, or used by an object outside the stack.</exception>
    internal string NextName(StackFile file)
    {
        var known = VersionsOf(file).ToList();
        if (known.Find(one => !BelongsToStack(one)) is { } foreign)
        {
            throw new ComposeException(
                $"{foreign.Name} already exists and does not belong to stack {stack}: declare it as external, or use another name"
            );
        }

        var name = new Model.VersionNames(file.Name, file.Key).After(known.Select(one => NumberOf(file, one)));
        return name.Length <= MaxNameLength
            ? name
            : throw new ComposeException($"name {name} exceeds {MaxNameLength} characters: use a shorter one");
    }

    private IEnumerable<DeployedFile> VersionsOf(StackFile file) => deployed.Where(one => NumberOf(file, one) > 0);

    private bool BelongsToStack(DeployedFile file) => file.Labels.GetValueOrDefault(StackLabels.Namespace) == stack;

    /// <summary>Returns the version number, or 0 if the object is not a version of this file.</summary>
    private static int NumberOf(StackFile file, DeployedFile deployed) =>
        new Model.VersionNames(file.Name, file.Key).NumberOf(deployed.Name, deployed.Labels.GetValueOrDefault(StackLabels.Key));
}
