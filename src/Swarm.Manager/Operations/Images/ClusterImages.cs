using Swarm.Manager.Control.Requests;
using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Exec;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Images;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Images;

/// <summary>Finds images on the nodes of the cluster, and adds digests to the tags of services.</summary>
/// <param name="recorder">Records the tags of this manager's own images.</param>
public sealed class ClusterImages(IObjectStore store, INodeWorkClient client, TimeProvider time, TagRecorder? recorder = null)
    : IImageDirectory
{
    /// <summary>How long a node's lookup waits for the leader.</summary>
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1);

    private readonly ImageSearch _search = recorder?.Search ?? new(store, client, time, nodeId: "", own: null);

    /// <summary>What the tags mean for one deployment, or <c>null</c> outside of one.</summary>
    private Dictionary<string, TagMeaning>? Resolved { get; init; }

    private bool IsRehearsal { get; init; }

    /// <summary>Whether a tag that this manager has yet to record stays unrecorded.</summary>
    private bool IsReadOnly { get; init; }

    /// <summary>Returns an instance that writes nothing to the store.</summary>
    public ClusterImages ForDryRun() => new(store, client, time, recorder) { IsReadOnly = true };

    /// <summary>Returns an instance for one request, which resolves each tag once and refuses a build that is gone.</summary>
    /// <param name="isRehearsal">Whether nothing is changed, and the stack's builds may be yet to come.</param>
    public ClusterImages ForDeployment(bool isRehearsal = false) =>
        new(store, client, time, recorder)
        {
            Resolved = [],
            IsRehearsal = isRehearsal,
            IsReadOnly = isRehearsal,
        };

    /// <inheritdoc/>
    public async Task<FindHoldersResponse> FindHoldersAsync(NodeIdentity caller, FindHoldersRequest request, CancellationToken cancellation)
    {
        // The name does not matter: a digest identifies the content.
        var found = await _search.AskAsync(node => node.Id != caller.NodeId, "image@" + request.Digest, cancellation);
        var nodes = found.Where(one => one.HasImage).Select(one => one.Node).Concat(ManagersWith(request.Digest));
        return new FindHoldersResponse
        {
            Holders =
            [
                .. nodes
                    .DistinctBy(node => node.Id)
                    .Select(node => new ImageHolder { NodeId = node.Id, Address = TaskExecs.AddressOf(node) }),
            ],
        };
    }

    /// <inheritdoc/>
    public async Task<FindImageResponse> FindTagAsync(NodeIdentity caller, FindImageRequest request, CancellationToken cancellation)
    {
        await TryCatchUpAsync(cancellation);
        var meaning = await new TagResolver(store, _search).ResolveAsync(request.Reference, cancellation);
        if (meaning is not { Obstacle: null, Platform: { } platform })
        {
            return new();
        }

        return new()
        {
            Reference = meaning.Image,

            // Nodes keep a copy that is newer than this time. A record's image replaces any copy, because a tag may go back.
            Created = meaning.Source == TagSource.Record ? DateTimeOffset.MaxValue : meaning.Created,
            Os = platform.Os,
            Architecture = platform.Architecture,
        };
    }

    /// <summary>
    /// Pins the image to a digest, so that all tasks run the same one. This applies to tags in the cluster's registry,
    /// and to images that were built, loaded or tagged on a manager. Other images are unchanged.
    /// </summary>
    /// <param name="before">The current spec of a service that is being updated.</param>
    /// <exception cref="ControlException">409: the image is unknown or out of reach, and another must not take its place.</exception>
    public async Task<(ServiceSpec Spec, string? Warning)> PinAsync(ServiceSpec spec, ServiceSpec? before, CancellationToken cancellation)
    {
        var (image, current) = (spec.Task.Container.Image, before?.Task.Container.Image ?? "");
        if (image.Contains('@', StringComparison.Ordinal))
        {
            return (before is not null && current == image ? WithPlatformsOf(before, spec) : await AdmitAsync(spec, cancellation), null);
        }

        if (current == image && before?.Task.ForceUpdate == spec.Task.ForceUpdate)
        {
            return (spec, null);
        }

        var meaning = await ResolveAsync(image, cancellation);

        // The manager with the tag may have been replaced or restored since. No other node could resolve that tag.
        if (!meaning.IsOfCluster && before is not null && IsKeptAs(image, current))
        {
            var kept = $"no manager has the tag {image}, so the service keeps its image. To change it, build it again or name a digest";
            return (WithPlatformsOf(before, WithImage(spec, current, platform: null)), kept);
        }

        var awaitsBuild = IsRehearsal && IsBuilt(spec);
        if (!awaitsBuild && await ObstacleAsync(meaning, current, cancellation) is { } obstacle)
        {
            throw new ControlException(409, obstacle);
        }

        return meaning.Image.Length == 0 ? (spec, null) : (WithImage(spec, meaning.Image, meaning.Platform), WarningOf(image, meaning));
    }

    /// <summary>Returns whether the cluster decides what the tag means, so that no outside registry may be asked.</summary>
    public async Task<bool> PinsAsync(string tag, CancellationToken cancellation) =>
        !tag.Contains('@', StringComparison.Ordinal) && (await ResolveAsync(tag, cancellation)).IsOfCluster;

    /// <summary>Returns the tag with the digest that it means, or empty.</summary>
    public async Task<string> ImageOfAsync(string tag, CancellationToken cancellation) => (await ResolveAsync(tag, cancellation)).Image;

    internal async Task<TagMeaning> ResolveAsync(string tag, CancellationToken cancellation)
    {
        var name = ImageTags.NameOf(tag);
        if (Resolved?.GetValueOrDefault(name) is { } known)
        {
            return known;
        }

        await store.ReadAsync(cancellation);
        var isUnrecorded = recorder?.Own.UnrecordedTags.ContainsKey(name) == true;
        if (isUnrecorded && !IsReadOnly && await recorder!.RecordAsync(cancellation) is { } unrecorded)
        {
            throw new ControlException(503, unrecorded);
        }

        var meaning = await new TagResolver(store, _search).ResolveAsync(tag, cancellation);
        var lacksRecord = isUnrecorded && IsReadOnly && meaning.Source != TagSource.Registry;
        if (lacksRecord && recorder!.Own.Find(name) is { Reference.Length: > 0, IsFromRegistry: false } own)
        {
            var platform = new Platform { Os = own.Os, Architecture = own.Architecture };
            meaning = new(TagSource.Record, $"{name}@{DataInventory.DigestOf(own.Reference)}", platform);
        }

        Resolved?.Add(name, meaning);
        return meaning;
    }

    /// <summary>Returns why a service must not change from its image to that of a tag, or <c>null</c>.</summary>
    internal async Task<string?> ObstacleAsync(TagMeaning meaning, string current, CancellationToken cancellation)
    {
        if (meaning.Image.Length > 0 && DataInventory.DigestOf(meaning.Image) == DataInventory.DigestOf(current))
        {
            return null;
        }

        var name = meaning.Image.Split('@')[0];
        var replacesSameTag = current.Split('@') is [var tag, _] && ImageTags.NameOf(tag) == name;
        if (meaning.SilentManager is { } silent && replacesSameTag)
        {
            var isNewer = meaning.Created >= await _search.CreationOfAsync(current, cancellation);
            return isNewer ? null : $"{silent} does not respond, and {name} of the others may be older than the one in use: build it again";
        }

        return meaning.Obstacle;
    }

    /// <summary>Returns whether an image that no record orders is older than one with a digest.</summary>
    internal async Task<bool> IsOlderAsync(TagMeaning meaning, string image, CancellationToken cancellation) =>
        meaning.Source == TagSource.Unrecorded
        && image.Contains('@', StringComparison.Ordinal)
        && meaning.Created < await _search.CreationOfAsync(image, cancellation);

    /// <summary>Brings the local view up to date. Nodes must get their images without a quorum too, so then it serves as it is.</summary>
    private async Task<bool> TryCatchUpAsync(CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(CatchUpTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            await store.ReadAsync(linked.Token);
            return true;
        }
        catch (Exception e) when (e is NoLeaderException || (e is OperationCanceledException && !cancellation.IsCancellationRequested))
        {
            return false;
        }
    }

    private static bool IsBuilt(ServiceSpec spec) => spec.Annotations.Labels.ContainsKey(ProjectLabels.Built);

    /// <summary>Gives a held image the platform that its tag would give it. A deployment's build must still exist.</summary>
    private async Task<ServiceSpec> AdmitAsync(ServiceSpec spec, CancellationToken cancellation)
    {
        var image = spec.Task.Container.Image;
        var hold = HoldRecords.Find(store.View, DataInventory.DigestOf(image));
        if (Resolved is not null && IsBuilt(spec))
        {
            if (hold is not null && !IsRehearsal)
            {
                await ImageHolds.TryRenewAsync(store, hold.Digest, hold.Platform, cancellation);
            }

            if (!await _search.IsAvailableAsync(image, cancellation))
            {
                throw new ControlException(409, $"no node that responds has {image}, which the stack has built: deploy with --build");
            }
        }

        return WithImage(spec, image, hold?.Platform);
    }

    private string? WarningOf(string tag, TagMeaning meaning)
    {
        if (meaning.SilentManager is { } silent)
        {
            return $"{silent} does not respond, and may have a newer image {tag}";
        }

        // Finding the image checks all its files, so the digest comes first.
        var mayBeOther = meaning.Source != TagSource.Registry && recorder?.Own.OwnDigestOf(tag) != DataInventory.DigestOf(meaning.Image);
        var isOtherHere = mayBeOther && recorder?.Own.Find(tag).Reference is [_, ..] here && here != meaning.Image;
        return isOtherHere
            ? $"{tag} means a later image, which another manager has. To go back to this one's, run `swarm tag {tag} {tag}` here"
            : null;
    }

    /// <summary>Returns all ready managers if the cluster's registry has the content, because each of them can provide it.</summary>
    private IEnumerable<Node> ManagersWith(string digest) =>
        store.View.RegistryBlobs.Find(digest) is null
            ? []
            : store.View.Nodes.Where(node => node.Role == NodeRole.Manager && node.Status.State == NodeState.Ready);

    /// <summary>
    /// Returns whether a name with a digest has this tag, and means an image that the managers store. Nodes can resolve a tag that names
    /// its registry.
    /// </summary>
    private bool IsKeptAs(string tag, string pinned) =>
        ImageTags.IsPinOf(tag, pinned)
        && !ImageTags.NamesRegistry(pinned)
        && RegistryCatalog.FindManifest(store.View, OwnRepositories.Images, DataInventory.DigestOf(pinned)) is not null;

    private static ServiceSpec WithImage(ServiceSpec spec, string image, Platform? platform) =>
        spec with
        {
            Task = spec.Task with
            {
                Container = spec.Task.Container with { Image = image },
                Placement = platform is null ? spec.Task.Placement : spec.Task.Placement with { ImagePlatforms = [platform] },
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
}
