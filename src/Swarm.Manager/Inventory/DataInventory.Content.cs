using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Inventory;

/// <summary>The data that managers store: sent files, images and repositories.</summary>
internal sealed partial class DataInventory
{
    private const int ShortDigest = 12;

    /// <summary>What revisions need of each image, by its digest.</summary>
    internal ILookup<string, Need> ImageNeeds => field ??= NeedsOf(DataKind.Image).ToLookup(need => DigestOf(need.Source));

    /// <summary>The manifests that no outside registry has.</summary>
    internal IEnumerable<RegistryManifest> OwnManifests =>
        view.RegistryManifests.Where(manifest => !RegistryMirror.Contains(manifest.Repository));

    internal IEnumerable<string> ArchiveDigests =>
        view.Secrets.Select(secret => secret.Annotations.Labels.GetValueOrDefault(ProjectLabels.Blob)).OfType<string>();

    internal static string DigestOf(string image) => image[(image.IndexOf('@', StringComparison.Ordinal) + 1)..];

    internal static IEnumerable<string> DigestsOf(IEnumerable<RegistryManifest> manifests) =>
        manifests.SelectMany(manifest => manifest.References.Append(manifest.Digest)).Distinct();

    /// <summary>Returns the digests of the manifests that the registry must keep for revisions and tasks.</summary>
    internal HashSet<string> NeededManifests() =>
        [.. ImageNeeds.Select(needs => needs.Key), .. view.Tasks.Select(task => task.Spec.Container.Image).Distinct().Select(DigestOf)];

    /// <summary>
    /// Returns the images that every node keeps: those of tasks and of plain rollbacks. Earlier ones can be loaded again, unless they
    /// lack a digest.
    /// </summary>
    internal ImmutableArray<string> ImagesOfNodes() =>
        [
            .. view
                .Services.SelectMany(service => RunningSpecsOf(service).Append(service.Spec.Task).Append(service.PreviousSpec?.Task))
                .OfType<TaskSpec>()
                .Select(spec => spec.Container.Image)
                .Union(NeedsOf(DataKind.Image).Select(need => need.Source).Where(image => !image.Contains('@', StringComparison.Ordinal)))
                .Order(StringComparer.Ordinal),
        ];

    /// <summary>Returns the images of services that the managers do not store.</summary>
    internal IEnumerable<string> OutsideImages()
    {
        var stored = OwnManifests.Select(manifest => manifest.Digest).ToHashSet();
        var images = Services.Select(service => service.Spec.Task.Container.Image).Where(image => !stored.Contains(DigestOf(image)));
        return images.Select(image => image.Split('@')[0]).Distinct().Order(StringComparer.Ordinal);
    }

    internal IEnumerable<DataItem> Content() => [.. Files(), .. Images(), .. Repositories()];

    internal IEnumerable<DataItem> Stranded() =>
        Content()
            .Where(item => item.IsNeeded && !item.Parts.All(holders => holders.Any(id => view.Nodes.Find(id)?.Role == NodeRole.Manager)));

    /// <summary>A small archive is part of its secret, and so on every manager.</summary>
    internal IEnumerable<DataItem> Files()
    {
        var needs = NeedsOf(DataKind.Files).ToLookup(need => need.Source);
        ImmutableArray<string> managers = [.. view.Nodes.Where(node => node.Manager is not null).Select(node => node.Id)];
        return from secret in view.Secrets
            let labels = secret.Annotations.Labels
            where labels.ContainsKey(ProjectLabels.Path)
            let holders = labels.TryGetValue(ProjectLabels.Blob, out var digest) ? HoldersOf(digest) : managers
            select new DataItem(DataKind.Files, secret.Id, labels[ProjectLabels.Path], UsersOf(needs[secret.Id]), [holders])
            {
                BackedUpAt = BackupOf(secret),
            };
    }

    private IEnumerable<DataItem> Images() =>
        from manifest in view.RegistryManifests
        where manifest.Repository == OwnRepositories.Images
        from need in ImageNeeds[manifest.Digest].Take(1)
        let name = $"{need.Source.Split('@')[0]}@{string.Concat(manifest.Digest.Split(':')[^1].Take(ShortDigest))}"
        select ItemOf(DataKind.Image, manifest.Digest, name, [manifest]);

    private IEnumerable<DataItem> Repositories() =>
        from manifest in OwnManifests
        where !OwnRepositories.Contains(manifest.Repository)
        group manifest by manifest.Repository into repository
        select ItemOf(DataKind.Repository, repository.Key, repository.Key, [.. repository]);

    private DataItem ItemOf(DataKind kind, string id, string name, List<RegistryManifest> manifests) =>
        new(
            kind,
            id,
            name,
            UsersOf(manifests.SelectMany(manifest => ImageNeeds[manifest.Digest])),
            [.. DigestsOf(manifests).Select(HoldersOf)]
        )
        {
            BackedUpAt = manifests.Where(manifest => manifest.ArtifactType != RegistryManifest.BackupType).Max(BackupOf),
        };

    private ImmutableArray<string> HoldersOf(string digest) => view.RegistryBlobs.Find(digest)?.Holders ?? [];

    private DateTimeOffset? BackupOf(IStoreObject record) =>
        record.Meta.CreatedAt <= view.Cluster?.BackedUpAt ? view.Cluster.BackedUpAt : null;

    private IEnumerable<Need> NeedsOf(DataKind kind) => Services.SelectMany(ServiceNeeds.Of).Where(need => need.Kind == kind);

    private IEnumerable<TaskSpec?> RunningSpecsOf(Service service)
    {
        if (service is { UpdateStatus: null, PreviousSpec: null })
        {
            return [];
        }

        return view.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Running).Select(task => task.Spec);
    }
}
