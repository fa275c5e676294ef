using Swarm.Manager.Operations.Exec;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Images;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Images;

/// <summary>Finds images on the nodes of the cluster.</summary>
/// <param name="ownImage">Finds an image on this node, given its name.</param>
public sealed class ClusterImages(
    IObjectStore store,
    INodeWorkClient client,
    TimeProvider time,
    Func<string, FindImageResponse>? ownImage = null
) : IImageDirectory
{
    /// <summary>Time for the nodes to respond. Those that do not are skipped.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <inheritdoc/>
    public async Task<FindHoldersResponse> FindHoldersAsync(NodeIdentity caller, FindHoldersRequest request, CancellationToken cancellation)
    {
        // The name does not matter: a digest identifies the content.
        var found = await FindAsync(node => node.Id != caller.NodeId, "image@" + request.Digest, cancellation);
        var nodes = found.Select(one => one.Node).Concat(ManagersWith(request.Digest)).DistinctBy(node => node.Id);
        return new FindHoldersResponse
        {
            Holders = [.. nodes.Select(node => new ImageHolder { NodeId = node.Id, Address = TaskExecs.AddressOf(node) })],
        };
    }

    /// <inheritdoc/>
    public Task<FindImageResponse> FindTagAsync(NodeIdentity caller, FindImageRequest request, CancellationToken cancellation) =>
        FindOnOtherManagersAsync(request.Reference, caller.NodeId, cancellation);

    /// <summary>Returns the newest image that was built, loaded or tagged on any manager, or an empty response.</summary>
    internal Task<FindImageResponse> FindOnManagersAsync(string tag, CancellationToken cancellation) =>
        FindOnOtherManagersAsync(tag, nodeId: "", cancellation);

    /// <summary>Returns when an image with a digest was created, or the earliest time if no node has it.</summary>
    internal async Task<DateTimeOffset> CreationOfAsync(string image, CancellationToken cancellation) =>
        image.Contains('@', StringComparison.Ordinal)
            ? (await FindAsync(_ => true, image, cancellation)).Select(one => one.Image.Created).DefaultIfEmpty().Min()
            : default;

    /// <summary>Returns an empty response if no manager has the tag, except from a registry.</summary>
    private async Task<FindImageResponse> FindOnOtherManagersAsync(string tag, string nodeId, CancellationToken cancellation)
    {
        var others = await FindAsync(node => node.Role == NodeRole.Manager && node.Id != nodeId, tag, cancellation);
        return others.Select(one => one.Image).Where(one => !one.IsFromRegistry).MaxBy(one => (one.Created, one.Reference)) ?? new();
    }

    /// <summary>
    /// Returns all ready managers if the cluster's registry has the content, because each of them can provide it.
    /// </summary>
    private IEnumerable<Node> ManagersWith(string digest) =>
        store.View.RegistryBlobs.Find(digest) is null
            ? []
            : store.View.Nodes.Where(node => node.Role == NodeRole.Manager && node.Status.State == NodeState.Ready);

    /// <summary>
    /// Pins the image to a digest, so that all tasks run the same one. This applies to tags in the cluster's registry,
    /// and to images that were built, loaded or tagged on a manager, preferably this one. Other images are unchanged.
    /// Workers are not asked, because a compromised one could replace any image.
    /// </summary>
    /// <param name="nodeId">The id of this node.</param>
    /// <param name="before">The current spec of a service that is being updated.</param>
    public async Task<ServiceSpec> PinAsync(ServiceSpec spec, string nodeId, ServiceSpec? before, CancellationToken cancellation)
    {
        var image = spec.Task.Container.Image;
        if (image.Contains('@', StringComparison.Ordinal))
        {
            return before?.Task.Container.Image == image ? WithPlatformsOf(before, spec) : spec;
        }

        var isUnchanged = before?.Task.Container.Image == image && before.Task.ForceUpdate == spec.Task.ForceUpdate;
        if (isUnchanged)
        {
            return spec;
        }

        if (RegistryNames.Pin(store.View, image) is { } pinned)
        {
            return spec with { Task = spec.Task with { Container = spec.Task.Container with { Image = pinned } } };
        }

        var own = ownImage?.Invoke(image) ?? new();
        if (own is { Reference.Length: > 0, IsFromRegistry: false })
        {
            return WithImage(spec, own);
        }

        // A pulled image may have come from another manager, which may have built a newer one since.
        var other = await FindOnOtherManagersAsync(image, nodeId, cancellation);
        if (other.Reference.Length > 0 && other.Created >= own.Created)
        {
            return WithImage(spec, other);
        }

        // The manager with the tag may have been replaced or restored since. No other node could resolve that tag.
        if (own.Reference.Length == 0 && before is not null && IsKeptAs(image, before.Task.Container.Image))
        {
            var container = spec.Task.Container with { Image = before.Task.Container.Image };
            return WithPlatformsOf(before, spec with { Task = spec.Task with { Container = container } });
        }

        return spec;
    }

    /// <summary>Returns whether <see cref="PinAsync"/> would add a digest to the tag.</summary>
    public async Task<bool> PinsAsync(string tag, string nodeId, CancellationToken cancellation)
    {
        var spec = new ServiceSpec { Task = new TaskSpec { Container = new ContainerSpec { Image = tag } } };
        var pinned = await PinAsync(spec, nodeId, before: null, cancellation);
        return pinned.Task.Container.Image != tag;
    }

    /// <summary>
    /// Returns whether a name with a digest has this tag, and means an image that the managers store. Nodes can resolve a tag that names
    /// its registry.
    /// </summary>
    private bool IsKeptAs(string tag, string pinned) =>
        pinned.Split('@') is [var name, var digest]
        && !(name.Split('/') is [var host, _, ..] && host.AsSpan().ContainsAny('.', ':'))
        && (name == tag || name == $"{tag}:latest")
        && RegistryCatalog.FindManifest(store.View, OwnRepositories.Images, digest) is not null;

    private static ServiceSpec WithImage(ServiceSpec spec, FindImageResponse image) =>
        spec with
        {
            Task = spec.Task with
            {
                Container = spec.Task.Container with { Image = image.Reference },
                Placement = spec.Task.Placement with
                {
                    ImagePlatforms = [new Platform { Os = image.Os, Architecture = image.Architecture }],
                },
            },
        };

    /// <summary>Clients may repeat the image of a service without its platforms. That must not replace the tasks.</summary>
    private static ServiceSpec WithPlatformsOf(ServiceSpec before, ServiceSpec spec)
    {
        var (asked, known) = (spec.Task.Placement, before.Task.Placement);
        var placement = asked with
        {
            Platforms = asked.Platforms.IsEmpty ? known.Platforms : asked.Platforms,
            ImagePlatforms = known.ImagePlatforms,
        };
        return spec with { Task = spec.Task with { Placement = placement } };
    }

    /// <summary>Asks all ready nodes that match a condition. Returns those that have the image.</summary>
    private async Task<IReadOnlyList<(Node Node, FindImageResponse Image)>> FindAsync(
        Func<Node, bool> condition,
        string reference,
        CancellationToken cancellation
    )
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var request = new FindImageRequest { Reference = reference };
        var nodes = store.View.Nodes.Where(node => node.Status.State == NodeState.Ready && condition(node));
        var answers = await Task.WhenAll(nodes.Select(AskAsync));
        cancellation.ThrowIfCancellationRequested();
        return [.. answers.Where(one => one.Image.Reference.Length > 0)];

        async Task<(Node Node, FindImageResponse Image)> AskAsync(Node node)
        {
            try
            {
                return (node, await client.FindImageAsync(TaskExecs.AddressOf(node), node.Id, request, linked.Token));
            }
            catch (Exception e) when (e is RpcFault or OperationCanceledException)
            {
                // A node that does not respond provides no image either.
                return (node, new FindImageResponse());
            }
        }
    }
}
