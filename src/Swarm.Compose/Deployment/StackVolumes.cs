using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Mounts;

namespace Swarm.Compose.Deployment;

/// <summary>Deletes a stack's named and anonymous volumes. Like Compose, it spares external ones and the project's paths.</summary>
public sealed class StackVolumes(EngineClient client, string stack, IReadOnlyList<ServiceSpec> services, StackRecords records)
{
    /// <summary>The labels of the stack's mounts by their sources. Those of the deployed services come first.</summary>
    private readonly ILookup<string?, IReadOnlyDictionary<string, string?>> _mounts = services
        .SelectMany(spec => spec.Mounts())
        .ToLookup(mount => mount.Source, mount => mount.VolumeOptions?.Labels ?? new Dictionary<string, string?>());

    /// <summary>Must come before the removal of the services, whose mounts say which volumes are external.</summary>
    /// <exception cref="ComposeException">The engine cannot say.</exception>
    public static async Task<StackVolumes> FindAsync(EngineClient client, string stack, CancellationToken cancellation)
    {
        var services = await client.ServicesAsync(cancellation, StackDeployment.StackFilter(stack));
        if (await client.StackRecordsAsync(new(stack, []), cancellation) is not { } records)
        {
            throw new ComposeException("this engine cannot remove the volumes of other nodes: use `volume rm` on each node");
        }

        return new(client, stack, [.. services.Select(service => service.Spec!), .. records.Removed], records);
    }

    /// <summary>Returns whether the stack had any volumes.</summary>
    /// <exception cref="ComposeException">Some of the data has stayed.</exception>
    public async Task<bool> RemoveAsync(Action<string> say, Action<string> warn, CancellationToken cancellation)
    {
        var (listed, silent) = await client.ClusterVolumesAsync(withSizes: false, cancellation);
        var found = listed.GroupBy(volume => volume.Name).Where(IsOwn).OrderBy(copies => copies.Key, StringComparer.Ordinal).ToList();
        List<string> problems = [];
        foreach (var (name, path) in found.Select(copies => (copies.Key, PathOf(copies))))
        {
            if (path is not null)
            {
                say($"Keeping volume {name}, which stands for {Model.TerminalText.Printable(path)}: `swarm volume rm {name}` deletes it");
            }
            else if (await TryRemoveAsync(name, say, cancellation) is { } problem)
            {
                problems.Add(problem);
            }
        }

        // Replicas have a volume on each of their nodes, which only its node lists.
        var unlisted =
            from data in records.Data
            where _mounts[data.Source].Any(labels => IsOwn(labels) && !labels.ContainsKey(Model.ProjectLabels.Path))
            from node in data.Nodes.Where(node => silent.Any(sentence => sentence.StartsWith($"node {node} ", StringComparison.Ordinal)))
            select $"volume {data.Source} stays on node {node}, which does not answer: repeat the command when it is back";
        StackPlan.Refuse([.. problems, .. unlisted]);
        silent.ToList().ForEach(warn);
        return found.Count > 0;
    }

    private bool IsOwn(IReadOnlyDictionary<string, string?> labels) => labels.GetValueOrDefault(StackLabels.Namespace) == stack;

    /// <summary>The newest mount decides, because a volume keeps its labels when it is declared as external.</summary>
    private bool IsOwn(IGrouping<string, ClusterVolume> copies)
    {
        if (_mounts[copies.Key].FirstOrDefault() is { } labels)
        {
            return IsOwn(labels);
        }

        return records.Kept!.Contains(copies.Key) || copies.Any(copy => copy.Labels?.GetValueOrDefault(StackLabels.Namespace) == stack);
    }

    private string? PathOf(IGrouping<string, ClusterVolume> copies) =>
        _mounts[copies.Key].Max(labels => labels.GetValueOrDefault(Model.ProjectLabels.Path))
        ?? copies.Max(copy => copy.Labels?.GetValueOrDefault(Model.ProjectLabels.Path));

    private async Task<string?> TryRemoveAsync(string name, Action<string> say, CancellationToken cancellation)
    {
        try
        {
            say($"Removing volume {name}");
            var result = await client.RemoveClusterVolumeAsync(name, new QueryString().Add("all", true), cancellation);
            return result is { IsLeftToNode: true } ? $"volume {name} stays, because this node is no longer a manager" : null;
        }
        catch (EngineClientException e)
        {
            return e.Message;
        }
    }
}
