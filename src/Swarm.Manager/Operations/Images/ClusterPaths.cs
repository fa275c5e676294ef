using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Images;

/// <summary>Asks the nodes which sources of mounts they have.</summary>
public sealed class ClusterPaths(IObjectStore store, INodeWorkClient client)
{
    public Task<Answer[]> AskAsync(
        string[] paths,
        string[] volumes,
        IEnumerable<(string Source, byte[]? Names)> contents,
        CancellationToken cancellation
    )
    {
        var request = new MountSourcesRequest
        {
            Paths = [.. paths],
            Volumes = [.. volumes],
            Contents = [.. contents.Select(content => new ContentRequest { Source = content.Source, Names = content.Names })],
        };
        return Task.WhenAll(store.View.Nodes.Select(async node => Answer.Of(node, await AskAsync(node, request, cancellation))));
    }

    /// <summary>Refuses a rollback whose files cannot return. Its tasks would be rejected for the same reason.</summary>
    /// <exception cref="ControlException">Tasks have written to another version of the files.</exception>
    public async Task CheckRollbackAsync(Service service, ServiceSpec target, CancellationToken cancellation)
    {
        var (map, task) = (new VolumeMap(store.View), VolumeMap.Prototype(service, 1));
        foreach (var mount in target.Task.Container.Mounts.Where(mount => mount.VolumeLabels.ContainsKey(ProjectLabels.Path)))
        {
            var version = VersionIn(target, mount);
            if (
                version is null
                || MountRecord.KindOf(target.Annotations.Labels, mount.Target) == SourceKind.Data
                || map.View.Nodes.Find(map.Find(task, mount.Source)?.NodeId ?? "") is not { } node
            )
            {
                continue;
            }

            var found = await AskAsync(node, new() { Contents = [new() { Source = mount.Source }] }, cancellation);
            if (found?.Contents is [{ IsWritten: true } content] && content.Version != version)
            {
                throw ControlException.FailedPrecondition(
                    $"the rollback cannot restore {mount.VolumeLabels[ProjectLabels.Path]}: {MountRecord.Conflict}"
                );
            }
        }

        static string? VersionIn(ServiceSpec spec, Mount mount) =>
            spec.Task.Container.Secrets.FirstOrDefault(secret => secret.TargetPath == mount.Target)?.Id;
    }

    /// <summary>Returns whether a node has files there, or <c>null</c> if it does not respond.</summary>
    public async Task<bool?> HasAsync(Node node, AwaitedData data, CancellationToken cancellation)
    {
        MountSourcesRequest request = data.IsPath ? new() { Paths = [data.Name] } : new() { Volumes = [data.Name] };
        return !(await AskAsync(node, request with { NeedsFiles = true }, cancellation))?.WithData.IsEmpty;
    }

    /// <summary>Returns whether some nodes respond, and none of those keeps its own data in a path or a volume.</summary>
    internal async Task<bool> HaveNoCopyAsync(IEnumerable<Node> nodes, string source, CancellationToken cancellation)
    {
        var request = new MountSourcesRequest { Classified = [source] };
        var answers = (await Task.WhenAll(nodes.Select(node => AskAsync(node, request, cancellation)))).OfType<MountSources>().ToList();
        return answers.Count > 0 && answers.TrueForAll(answer => answer.WithoutCopy.Contains(source));
    }

    private async Task<MountSources?> AskAsync(Node node, MountSourcesRequest request, CancellationToken cancellation)
    {
        if (node.Status.State != NodeState.Ready)
        {
            return null;
        }

        try
        {
            return await client.PathsAsync(TaskExecs.AddressOf(node), node.Id, request, cancellation);
        }
        catch (RpcFault)
        {
            return null;
        }
    }

    /// <inheritdoc cref="MountSources"/>
    public sealed record Answer(string Node, bool HasAnswered, string[] Existing, string[] WithData, string[] OfDocker, Content[] Contents)
    {
        internal static Answer Of(Node node, MountSources? response)
        {
            var (name, found) = (TerminalText.Printable(node.Description.Hostname), response ?? new());
            var contents = found.Contents.Select(one => new Content(
                one.Source,
                one.IsWritten,
                one.IsEmpty,
                one.Version,
                one.Mark,
                one.Extra
            ));
            return new(name, response is not null, [.. found.Existing], [.. found.WithData], [.. found.OfDocker], [.. contents]);
        }
    }

    /// <inheritdoc cref="SourceContent"/>
    public sealed record Content(string Source, bool IsWritten, bool IsEmpty, string Version, string? Mark, string? Extra);
}
