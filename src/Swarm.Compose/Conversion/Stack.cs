using System.Collections.Immutable;
using Swarm.Api.Wire;

namespace Swarm.Compose.Conversion;

/// <summary>A compose project as the objects that are created in the cluster.</summary>
/// <param name="Warnings">Warnings for the user.</param>
public sealed record Stack(
    string Name,
    IReadOnlyList<StackService> Services,
    IReadOnlyList<StackNetwork> Networks,
    IReadOnlyList<StackFile> Secrets,
    IReadOnlyList<StackFile> Configs,
    IReadOnlyList<string> Warnings
)
{
    /// <summary>The images to build first. Empty unless <see cref="StackConversion.ConvertWithBuilds"/> made the stack.</summary>
    public IReadOnlyList<StackBuild> Builds { get; init; } = [];

    /// <summary>The project's directory, or <c>null</c> if the rules of docker's stacks apply.</summary>
    internal string? Folder { get; init; }

    /// <summary>Finds where the service with a key needs variables that are not set.</summary>
    internal Func<string, IEnumerable<UnsetUse>> UnsetOf { get; init; } = _ => [];
}

/// <summary>A call of `swarm build`.</summary>
/// <param name="Arguments">The options except the tag, and the context.</param>
/// <param name="Variables">Environment variables with the values of arguments and secrets.</param>
/// <param name="Input">The standard input: a Dockerfile, or nothing.</param>
public sealed record StackBuild(string Image, IReadOnlyList<string> Arguments, IReadOnlyDictionary<string, string> Variables, string Input)
{
    /// <inheritdoc cref="ComposeProject.SecretFiles"/>
    public IReadOnlyDictionary<string, byte[]> SecretFiles { get; init; } = new Dictionary<string, byte[]>();
}

/// <param name="Spec">References to secrets and configs contain the keys of <see cref="StackFile"/> as names, and no ids yet.</param>
public sealed record StackService(string Key, ServiceSpec Spec)
{
    public string Name => Spec.Name!;

    /// <summary>Whether the service is a job only because others wait for its end.</summary>
    internal bool IsImpliedJob { get; init; }

    /// <summary>Whether it has a `build` that is not among the stack's builds.</summary>
    public bool CanBeBuilt { get; init; }

    /// <summary>Its file, line and path, for messages.</summary>
    internal string? Place { get; init; }

    public IReadOnlyList<StackMount> Mounts { get; init; } = [];

    /// <summary>Whether its deploy section says where or how often it runs, or is empty.</summary>
    internal bool IsForCluster { get; init; }

    /// <summary>The labels in which the deployment records its decisions. They are no reason to run a job again.</summary>
    internal ImmutableDictionary<string, string?> Records { get; init; } = [];

    /// <summary>Adds the records to a spec, and the constraint to the node that they name.</summary>
    internal ServiceSpec WithRecords(ServiceSpec spec)
    {
        var task = spec.TaskTemplate!;
        if (Records.GetValueOrDefault(Model.ProjectLabels.Node) is { } node)
        {
            var placement = task.Placement ?? new Placement();
            task = task with { Placement = placement with { Constraints = [.. placement.Constraints ?? [], $"node.hostname=={node}"] } };
        }

        return Records.IsEmpty
            ? spec
            : spec with
            {
                TaskTemplate = task,
                Labels = Records.UnionBy(spec.Labels!, label => label.Key).ToDictionary(),
            };
    }
}

/// <summary>What only the compose file knows of a mount.</summary>
public sealed record StackMount(string Target, bool IsRelative, Model.SourceKind? Declared, string Place);

/// <param name="Request">The network to create, or <c>null</c> for an external network.</param>
public sealed record StackNetwork(string Key, string Name, NetworkCreateRequest? Request)
{
    /// <summary>Whether the file says `internal: true`. Like the next two, this is also known for an external network.</summary>
    public bool IsInternal { get; init; }

    public bool IsEncrypted { get; init; }

    /// <summary>Whether the file spells out `attachable: false`.</summary>
    internal bool IsClosed { get; init; }
}

/// <summary>A secret or a config.</summary>
/// <param name="Name">The name of the first version.</param>
/// <param name="Content">The content, or <c>null</c> if it is external.</param>
public sealed record StackFile(string Key, string Name, byte[]? Content, IReadOnlyDictionary<string, string?> Labels, Driver? Templating)
{
    /// <summary>Omits the content.</summary>
    public override string ToString() => $"StackFile {{ {Name} }}";
}
