using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>Names of images and of indexes.</summary>
public sealed partial class ImageStore
{
    /// <inheritdoc/>
    public Image? Find(string idOrReference, ImagePlatform? platform)
    {
        var state = State;
        var member = platform is null ? null : state.FindIndex(idOrReference)?.For(platform);
        return (member is { } id ? state.Images.GetValueOrDefault(id) : state.Find(idOrReference))?.ToImage(state, Layers);
    }

    /// <summary>Gives another name to an image, or to an index with all its images.</summary>
    /// <exception cref="EngineException">404: the image does not exist. 400: invalid name.</exception>
    public void Tag(string source, ImageReference target)
    {
        lock (_gate)
        {
            Tag(Required(source), _state.FindIndex(source), [target.WithDefaultTag()]);
        }
    }

    /// <summary>Adds an index and moves the names to it. Its images must be installed, and its blobs leased.</summary>
    /// <param name="names">If there are none, the index is kept until its primary image is removed or pruned.</param>
    /// <exception cref="EngineException">404: the primary image does not exist.</exception>
    internal void InstallIndex(StoredIndex index, IReadOnlyCollection<ImageReference> names)
    {
        lock (_gate)
        {
            Tag(Required(index.Primary.ToString()), _state.Indexes.GetValueOrDefault(index.Digest, index), names);
        }
    }

    /// <summary>Adds names to a complete local image. Returns <c>null</c> if the image is missing or incomplete.</summary>
    /// <param name="check">Throws if the image is unsuitable.</param>
    internal Image? TryName(Digest id, Action<ImageConfigDocument> check, IReadOnlyList<ImageReference> names)
    {
        lock (_gate)
        {
            if (
                _state.Images.GetValueOrDefault(id) is not { } image
                || !image.Blobs.All(Blobs.Contains)
                || !image.Chain.All(layer => Layers.Find(layer) is not null)
            )
            {
                return null;
            }

            check(image.Document);
            Commit(_state.WithNames(id, names));
            return image.ToImage(_state, Layers);
        }
    }

    /// <summary>Records that an image was pushed, with the digest that the registry has for it.</summary>
    /// <param name="tag">The pushed name. It has no tag if the image was pushed by digest.</param>
    /// <param name="index">The local digest of the pushed index, or <c>null</c> if the image was pushed alone.</param>
    internal void AddPushed(Digest id, ImageReference tag, Digest digest, Digest? index = null)
    {
        lock (_gate)
        {
            if (_state.Images.ContainsKey(id))
            {
                var isTagged = _state.References.TryGetValue(tag.Canonical, out var current) && current == id;
                var state =
                    index is { } local && _state.Indexes.GetValueOrDefault(local) is { } stored
                        ? _state with
                        {
                            Indexes = _state.Indexes.SetItem(local, stored with { Pushed = digest }),
                        }
                        : _state;

                // A build may have moved the tag to another index with the same primary image during the push.
                var pushed = state.WithNames(id, isTagged ? [tag, tag.WithDigest(digest)] : [tag.WithDigest(digest)]);
                Commit(pushed with { IndexNames = state.IndexNames });
            }
        }
    }

    private void Tag(StoredImage image, StoredIndex? index, IReadOnlyCollection<ImageReference> names)
    {
        var tagged = names.Count == 0 ? image : image with { Tagged = _time.GetUtcNow() };
        var state = (_state with { Images = _state.Images.SetItem(image.Id, tagged) }).WithNames(image.Id, names);
        Commit(index is null ? state : state.WithIndex(index, names));
        foreach (var name in names)
        {
            Publish("tag", image.Id.ToString(), name.Familiar);
        }
    }

    /// <summary>Deletes the blobs of the indexes that have lost their last name.</summary>
    private void DeleteIndexes(ImageState before, ImageState after)
    {
        var gone = before.Indexes.Values.Where(index => !after.Indexes.ContainsKey(index.Digest)).ToList();
        if (gone.Count > 0)
        {
            DeleteBlobs(gone.SelectMany(index => index.Blobs), after);
        }
    }
}
