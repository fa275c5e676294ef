using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Compose.Conversion;
using Swarm.Compose.Mounts;

namespace Swarm.Compose.Deployment;

/// <summary>Deletes a stack's named and anonymous volumes. Like Compose, it spares external ones and the project's paths.</summary>
internal sealed class StackVolumes(EngineClient client, string stack, IReadOnlyList<ServiceSpec> services, StackRecords records)
{
    /// <summary>Must come before the removal of the services, because only they say which anonymous volumes are theirs.</summary>
    /// <exception cref="ComposeException">The engine cannot say.</exception>
    internal static async Task<StackVolumes> FindAsync(EngineClient client, string stack, CancellationToken cancellation)
    {
        var services = await client.ServicesAsync(cancellation, StackDeployment.StackFilter(stack));
        if (await client.StackRecordsAsync(new(stack, []), cancellation) is not { Foreign: not null } records)
        {
            throw new ComposeException("this engine cannot remove the volumes of other nodes: upgrade it, or use `volume rm` on each node");
        }

        return new(client, stack, [.. services.Select(service => service.Spec!), .. records.Removed], records);
    }

    /// <summary>Returns whether the stack had any volumes.</summary>
    /// <exception cref="ComposeException">Some of the data has stayed.</exception>
    internal async Task<bool> RemoveAsync(Action<string> say, Action<string> warn, CancellationToken cancellation)
    {
        var (listed, silent) = await client.ClusterVolumesAsync(withSizes: false, cancellation);
        var mounts = services.SelectMany(spec => spec.Mounts()).Where(mount => IsOwn(mount.VolumeOptions?.Labels)).ToList();
        var paths = listed
            .Where(volume => IsOwn(volume.Labels))
            .Select(volume => (Name: volume.Name, Path: PathOf(volume.Labels)))
            .Concat(
                mounts
                    .Where(mount => listed.Any(volume => volume.Name == mount.Source))
                    .Select(mount => (Name: mount.Source!, Path: PathOf(mount.VolumeOptions!.Labels)))
            )
            .Concat(
                records
                    .Anonymous.Where(anonymous => listed.Any(volume => volume.Name == anonymous.Name))
                    .Select(volume => (volume.Name, Path: default(string)))
            )
            .GroupBy(volume => volume.Name, (name, same) => (Name: name, Path: same.Max(volume => volume.Path)))
            .OrderBy(volume => volume.Name, StringComparer.Ordinal)
            .ToList();
        List<string> problems = [];
        foreach (var (name, path) in paths)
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
            from data in records.Data.IntersectBy(
                mounts.Where(mount => PathOf(mount.VolumeOptions!.Labels) is null).Select(mount => mount.Source),
                data => data.Source
            )
            from node in data.Nodes.Where(node => silent.Any(sentence => sentence.StartsWith($"node {node} ", StringComparison.Ordinal)))
            select $"volume {data.Source} stays on node {node}, which does not answer: repeat the command when it is back";
        StackPlan.Refuse([.. problems, .. unlisted]);
        silent.ToList().ForEach(warn);
        return paths.Count > 0;
    }

    private static string? PathOf<T>(IReadOnlyDictionary<string, T>? labels) =>
        labels is null ? null : labels.GetValueOrDefault(Model.ProjectLabels.Path) as string;

    private bool IsOwn<T>(IReadOnlyDictionary<string, T>? labels) =>
        labels is not null && labels.GetValueOrDefault(StackLabels.Namespace) as string == stack;

    private async Task<string?> TryRemoveAsync(string name, Action<string> say, CancellationToken cancellation)
    {
        try
        {
            say($"Removing volume {name}");
            await client.RemoveClusterVolumeAsync(name, new QueryString().Add("all", true), cancellation);
            return null;
        }
        catch (EngineClientException e)
        {
            return e.Message;
        }
    }
}
