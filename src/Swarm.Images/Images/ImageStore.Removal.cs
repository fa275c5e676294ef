using Swarm.Images.Layers;
using Swarm.Linux;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Removal and pruning of images.</summary>
public sealed partial class ImageStore
{
    /// <summary>How long after a restart unreferenced blobs are kept, so that an interrupted pull can be resumed.</summary>
    private static readonly TimeSpan UnreferencedGrace = TimeSpan.FromHours(24);

    private readonly ContentLeases _pins = new();

    /// <summary>Removes a name, or an image with all its names: `docker rmi`.</summary>
    /// <exception cref="EngineException">404: the image does not exist. 409: it is in use.</exception>
    /// <param name="prune">Also deletes unnamed parent images.</param>
    public IReadOnlyList<ImageDeletion> Remove(string idOrReference, bool force, bool prune, IImageUse use)
    {
        lock (_gate)
        {
            var image = Required(idOrReference);
            var requested = Digest.TryParse(idOrReference, out _) ? image.Id.ToString() : idOrReference;
            var removal = new ImageRemoval(_state, image, requested, force, prune, new UsersAndPins(this, use));
            return Apply(removal.Plan(), image.Id.ToString());
        }
    }

    /// <summary>Deletes unused images: untagged ones, or all. In the latter case, images in use keep only their last tag.</summary>
    public (IReadOnlyList<ImageDeletion> Deleted, long Bytes) Prune(bool all, Func<Image, bool> matches, IImageUse use)
    {
        var inUse = new UsersAndPins(this, use) { ReservedIds = [.. use.Reserved()] };
        lock (_gate)
        {
            var before = Size();
            var deleted = DeleteAll(PlanPrune(all, matches, inUse));
            if (all)
            {
                deleted.AddRange(TrimTags(matches, inUse));
            }

            return (deleted, before - Size());
        }

        long Size() =>
            Layers.All.Values.Sum(layer => layer.Size)
            + _state.Images.Values.SelectMany(Space.PartsOf).Where(part => part.IsBlob).Distinct().Sum(part => part.Size);
    }

    /// <summary>Leaves each image its last tag. That frees nothing, so a disk that is too full for it does not fail the prune.</summary>
    private List<ImageDeletion> TrimTags(Func<Image, bool> matches, UsersAndPins inUse)
    {
        List<ImageDeletion> untagged = [];
        try
        {
            foreach (var image in List().Where(IsTrimmed))
            {
                var stored = _state.Images[Digest.Parse(image.Id)];
                foreach (var tag in image.RepoTags.Order(StringComparer.Ordinal).SkipLast(1))
                {
                    untagged.AddRange(Apply(new ImageRemoval(_state, stored, tag, force: false, prune: false, inUse).Plan(), image.Id));
                }
            }
        }
        catch (IOException e) when (LinuxError.IsNoSpace(e))
        {
            TagsKept();
        }

        return untagged;

        bool IsTrimmed(Image image) =>
            image.RepoTags.Length > 1 && !image.HasChildren && matches(image) && !inUse.ReservedIds.Contains(image.Id);
    }

    /// <summary>Returns the images to prune, children before parents, including unnamed parents.</summary>
    private RemovalPlan PlanPrune(bool all, Func<Image, bool> matches, UsersAndPins inUse)
    {
        var (state, deleted, parents) = (_state, new List<StoredImage>(), new HashSet<Digest>());

        // An index without a tag is dangling, also if its primary image has a tag from another build.
        state = state with
        {
            IndexNames = state.IndexNames.RemoveRange(
                state
                    .NamedIndexes.Select(index => state.Images[index.Primary].ToImage(state, Layers))
                    .Where(image => matches(image) && inUse.IsFree(image.Id))
                    .Select(image => image.Id)
            ),
        };
        while (true)
        {
            // Delete all images without children in one round, to avoid quadratic runtime.
            var round = state
                .Images.Values.Where(image =>
                    !state.HasChildren(image.Id) && IsWanted(image.ToImage(state, Layers)) && inUse.IsFree(image.Id.ToString())
                )
                .ToList();
            if (round.Count == 0)
            {
                return new RemovalPlan(state, [], deleted);
            }

            deleted.AddRange(round);
            parents.UnionWith(round.Select(image => image.Parent).OfType<Digest>());
            state = state with
            {
                Images = state.Images.RemoveRange(round.Select(image => image.Id)),
                References = state.References.RemoveRange(
                    round.SelectMany(image => state.NamesOf(image.Id)).Select(name => name.Canonical)
                ),
            };
        }

        bool IsWanted(Image image) =>
            ((all || image.RepoTags.IsEmpty) && matches(image))
            || (image.RepoTags.IsEmpty && image.RepoDigests.IsEmpty && parents.Contains(Digest.Parse(image.Id)));
    }

    private List<ImageDeletion> DeleteAll(RemovalPlan plan)
    {
        if (plan.Deleted.Count == 0 && plan.After.IndexNames.Count == _state.IndexNames.Count)
        {
            return [];
        }

        var (before, deletions) = (_state, new List<ImageDeletion>());
        CommitRemoval(plan);
        var needed = plan.After.Images.Values.SelectMany(other => other.Chain).ToHashSet();
        foreach (var image in plan.Deleted)
        {
            foreach (var name in before.NamesOf(image.Id))
            {
                deletions.Add(new ImageDeletion(Untagged: name.Familiar));
                Publish("untag", image.Id.ToString(), name.Familiar);
            }

            Delete(image, needed, deletions);
        }

        DeleteBlobs(plan.Deleted.SelectMany(image => image.Blobs), plan.After);
        return deletions;
    }

    /// <summary>Deletes leftovers of interrupted pulls and loads. Content of running ones is leased and therefore kept.</summary>
    /// <param name="before">Keeps newer files.</param>
    /// <returns>The number of bytes freed.</returns>
    public long PruneLeftovers(DateTimeOffset before)
    {
        lock (_gate)
        {
            return Leftovers(_state, before).Sum(Blobs.Delete);
        }
    }

    private IEnumerable<BlobFile> Leftovers(ImageState state, DateTimeOffset before)
    {
        var needed = state.NeededBlobs();
        return Blobs.Unleased().Where(file => (file.IsPartial || !needed.Contains(file.Digest)) && file.Written < before);
    }

    /// <summary>Protects an image from pruning until the result is disposed, while a build uses it.</summary>
    public IDisposable Pin(string id)
    {
        var digest = Digest.Parse(id);
        lock (_gate)
        {
            _pins.Add([digest]);
        }

        return new Pinned(this, digest);
    }

    private List<ImageDeletion> Apply(RemovalPlan plan, string imageId)
    {
        var deletions = plan.Untagged.Select(name => new ImageDeletion(Untagged: name)).ToList();
        CommitRemoval(plan);
        foreach (var name in plan.Untagged)
        {
            Publish("untag", imageId, name);
        }

        var needed = plan.Deleted.Count == 0 ? [] : plan.After.Images.Values.SelectMany(other => other.Chain).ToHashSet();
        foreach (var image in plan.Deleted)
        {
            Delete(image, needed, deletions);
        }

        DeleteBlobs(plan.Deleted.SelectMany(image => image.Blobs), plan.After);
        return deletions;
    }

    /// <summary>Deletes the layers of an image that has been removed from the index.</summary>
    /// <param name="needed">Layers that other images need.</param>
    private void Delete(StoredImage image, HashSet<Digest> needed, List<ImageDeletion> deletions)
    {
        deletions.Add(new ImageDeletion(Deleted: image.Id.ToString()));
        Publish("delete", image.Id.ToString(), image.Id.ToString());
        deletions.AddRange(
            image
                .Chain.Reverse()
                .Where(layer => !needed.Contains(layer) && Layers.TryDelete(layer))
                .Select(layer => new ImageDeletion(Deleted: layer.ToString()))
        );
    }

    /// <summary>
    /// Updates the index before deleting content. If the disk is too full for that, deletes the blobs first, because a
    /// removal must be able to free space. The next start then drops images without a manifest from the index.
    /// </summary>
    private void CommitRemoval(RemovalPlan plan)
    {
        try
        {
            Commit(plan.After);
        }
        catch (IOException e) when (LinuxError.IsNoSpace(e) && plan.Deleted.Count > 0)
        {
            foreach (var image in plan.Deleted)
            {
                DeleteBlobs(image.Blobs, plan.After);
            }

            Commit(plan.After);
        }
    }

    /// <summary>Deletes those of <paramref name="blobs"/> that are neither referenced by an image nor leased.</summary>
    internal void DeleteUnneeded(IEnumerable<Digest> blobs)
    {
        lock (_gate)
        {
            DeleteBlobs(blobs, _state);
        }
    }

    /// <summary>Releases the lease of a pull, load or commit on its layers, and deletes layers that no image references.</summary>
    public void ReleaseLayers(IReadOnlyCollection<Digest> chain)
    {
        Layers.Release(chain);
        lock (_gate)
        {
            var needed = _state.Images.Values.SelectMany(image => image.Chain).ToHashSet();
            foreach (var layer in chain.Where(layer => !needed.Contains(layer)))
            {
                Layers.TryDelete(layer);
            }
        }
    }

    /// <summary>Like <see cref="DeleteUnneeded"/>, but also deletes partial downloads that no other pull is waiting for.</summary>
    internal void DropUnneeded(IReadOnlyCollection<Digest> blobs)
    {
        DeleteUnneeded(blobs);
        foreach (var blob in blobs)
        {
            Blobs.TryDropPartial(blob);
        }
    }

    private void DeleteBlobs(IEnumerable<Digest> blobs, ImageState state)
    {
        var needed = state.NeededBlobs();
        foreach (var blob in blobs.Where(blob => !needed.Contains(blob)))
        {
            Blobs.TryDelete(blob);
        }
    }

    private void RemoveUnreferenced()
    {
        try
        {
            PruneLeftovers(_time.GetUtcNow() - UnreferencedGrace);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LeftoversNotDeleted(e); // an undeletable file only wastes space
        }

        var layers = _state.Images.Values.SelectMany(image => image.Chain).ToHashSet();
        foreach (var layer in Layers.All.Keys.Where(layer => !layers.Contains(layer)))
        {
            Layers.TryDelete(layer);
        }
    }

    /// <summary>Combines the images used by containers and by builds in progress. Called under the lock.</summary>
    private sealed class UsersAndPins(ImageStore store, IImageUse use) : IImageUse
    {
        public HashSet<string> ReservedIds { get; init; } = [];

        public bool IsFree(string imageId) => !ReservedIds.Contains(imageId) && UsersOf(imageId).Count == 0;

        public IReadOnlyList<ImageUser> UsersOf(string imageId) =>
            store._pins.Contains(Digest.Parse(imageId))
                ? [new ImageUser("build in progress", Running: true, imageId)]
                : use.UsersOf(imageId);

        public IEnumerable<string> Reserved() => [];
    }

    private sealed class Pinned(ImageStore store, Digest id) : IDisposable
    {
        public void Dispose()
        {
            lock (store._gate)
            {
                store._pins.Remove([id]);
            }
        }
    }
}
