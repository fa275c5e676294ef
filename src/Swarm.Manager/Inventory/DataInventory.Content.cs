using System.Collections.Immutable;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Inventory;

/// <summary>The data that managers store: sent files, images and repositories.</summary>
public sealed partial class DataInventory
{
    private const int ShortDigest = 12;

    /// <summary>Services by what their revisions need: the digests of images, and the ids of secrets.</summary>
    private static readonly TableIndex<Service> ByContent = new(service => ContentNeedsOf(service).Select(need => DigestOf(need.Source)));

    /// <summary>One name for each image that a revision needs.</summary>
    public IEnumerable<string> NeededImages =>
        from key in view.Services.In(ByContent).Keys.Union(StagedNeeds.Select(need => DigestOf(need.Source)))
        from need in NeedsOf(key).Take(1)
        where need.Kind == DataKind.Image
        select need.Source;

    /// <summary>The manifests that no outside registry has.</summary>
    public IEnumerable<RegistryManifest> OwnManifests =>
        view.RegistryManifests.Where(manifest => !RegistryMirror.Contains(manifest.Repository));

    public IEnumerable<string> ArchiveDigests =>
        view.Secrets.Select(secret => secret.Annotations.Labels.GetValueOrDefault(ProjectLabels.Blob)).OfType<string>();

    /// <summary>What the steps of deployments need that have not begun.</summary>
    private List<Need> StagedNeeds => field ??= [.. view.StagedServices().SelectMany(ContentNeedsOf)];

    public static string DigestOf(string image) => image[(image.IndexOf('@', StringComparison.Ordinal) + 1)..];

    public static IEnumerable<string> DigestsOf(IEnumerable<RegistryManifest> manifests) =>
        manifests.SelectMany(manifest => manifest.References.Append(manifest.Digest)).Distinct();

    /// <summary>Returns the digests of the manifests that the registry must keep for revisions, tasks and holds.</summary>
    internal HashSet<string> NeededManifests() =>
        [
            .. NeededImages.Select(DigestOf),
            .. view.Tasks.Select(task => task.Spec.Container.Image).Distinct().Select(DigestOf),
            .. HoldRecords.HeldDigests(view),
        ];

    /// <summary>Returns what revisions need of an image or a secret, given its digest or its id.</summary>
    internal IEnumerable<Need> NeedsOf(string key) =>
        view.Services.In(ByContent)[key].SelectMany(ContentNeedsOf).Concat(StagedNeeds).Where(need => DigestOf(need.Source) == key);

    internal ImmutableArray<string> ImagesOfNodes() =>
        [.. view.Services.SelectMany(ImagesOfNodes).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>
    /// Returns the images that every node keeps for a service: those of tasks and of plain rollbacks. Earlier ones can be loaded again,
    /// unless they lack a digest.
    /// </summary>
    internal IEnumerable<string> ImagesOfNodes(Service service)
    {
        var specs = RunningSpecsOf(service).Append(service.Spec.Task).Append(service.PreviousSpec?.Task).OfType<TaskSpec>();
        var earlier = ContentNeedsOf(service).Where(need => need.Kind == DataKind.Image).Select(need => need.Source);
        return specs.Select(spec => spec.Container.Image).Union(earlier.Where(image => !image.Contains('@', StringComparison.Ordinal)));
    }

    /// <summary>Returns the images of services that the managers do not store.</summary>
    public IEnumerable<string> OutsideImages()
    {
        var stored = OwnManifests.Select(manifest => manifest.Digest).ToHashSet();
        var images = Services.Select(service => service.Spec.Task.Container.Image).Where(image => !stored.Contains(DigestOf(image)));
        return images.Select(image => image.Split('@')[0]).Distinct().Order(StringComparer.Ordinal);
    }

    internal IEnumerable<DataItem> Content() => Content(_ => true);

    /// <param name="isWanted">Selects items by the holders of any of their parts, before their users are read.</param>
    internal IEnumerable<DataItem> Content(Func<ImmutableArray<string>, bool> isWanted) =>
        [.. Files(isWanted), .. Images(isWanted), .. Repositories(isWanted)];

    public IEnumerable<DataItem> Stranded() =>
        Content()
            .Where(item => item.IsNeeded && !item.Parts.All(holders => holders.Any(id => view.Nodes.Find(id)?.Role == NodeRole.Manager)));

    internal IEnumerable<DataItem> Files() => Files(_ => true);

    private static IEnumerable<Need> ContentNeedsOf(Service service) =>
        ServiceNeeds.Of(service).Where(need => !service.PendingDelete && need.Kind is DataKind.Image or DataKind.Files);

    /// <summary>A small archive is part of its secret, and so on every manager.</summary>
    private IEnumerable<DataItem> Files(Func<ImmutableArray<string>, bool> isWanted)
    {
        ImmutableArray<string> managers = [.. view.Nodes.Where(node => node.Manager is not null).Select(node => node.Id)];
        return from secret in view.Secrets
            let labels = secret.Annotations.Labels
            where labels.ContainsKey(ProjectLabels.Path)
            let holders = labels.TryGetValue(ProjectLabels.Blob, out var digest) ? HoldersOf(digest) : managers
            where isWanted(holders)
            select new DataItem(DataKind.Files, secret.Id, labels[ProjectLabels.Path], UsersOf(NeedsOf(secret.Id)), [holders])
            {
                BackedUpAt = BackupOf(secret),
            };
    }

    private IEnumerable<DataItem> Images(Func<ImmutableArray<string>, bool> isWanted) =>
        from manifest in view.RegistryManifests
        where manifest.Repository == OwnRepositories.Images && DigestsOf([manifest]).Select(HoldersOf).Any(isWanted)
        from need in NeedsOf(manifest.Digest).Take(1)
        let name = $"{need.Source.Split('@')[0]}@{string.Concat(manifest.Digest.Split(':')[^1].Take(ShortDigest))}"
        select ItemOf(DataKind.Image, manifest.Digest, name, [manifest]);

    private IEnumerable<DataItem> Repositories(Func<ImmutableArray<string>, bool> isWanted) =>
        from manifest in OwnManifests
        where !OwnRepositories.Contains(manifest.Repository)
        group manifest by manifest.Repository into repository
        where DigestsOf(repository).Select(HoldersOf).Any(isWanted)
        select ItemOf(DataKind.Repository, repository.Key, repository.Key, [.. repository]);

    private DataItem ItemOf(DataKind kind, string id, string name, List<RegistryManifest> manifests) =>
        new(
            kind,
            id,
            name,
            UsersOf(manifests.SelectMany(manifest => NeedsOf(manifest.Digest))),
            [.. DigestsOf(manifests).Select(HoldersOf)]
        )
        {
            BackedUpAt = manifests.Where(manifest => manifest.ArtifactType != RegistryManifest.BackupType).Max(BackupOf),
        };

    private ImmutableArray<string> HoldersOf(string digest) => view.RegistryBlobs.Find(digest)?.Holders ?? [];

    private DateTimeOffset? BackupOf(IStoreObject record) =>
        view.TimeOfDay(record.Meta.CreatedAt) <= view.Cluster?.BackedUpAt ? view.Cluster.BackedUpAt : null;

    private IEnumerable<TaskSpec?> RunningSpecsOf(Service service)
    {
        if (service is { UpdateStatus: null, PreviousSpec: null })
        {
            return [];
        }

        return view.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Running).Select(task => task.Spec);
    }
}
