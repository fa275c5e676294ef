using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>One line of the output of `docker rmi`. Exactly one member is set.</summary>
public sealed record ImageDeletion(string? Untagged = null, string? Deleted = null);

/// <param name="Deleted">Deleted images, children before parents; empty if only names are removed.</param>
internal sealed record RemovalPlan(ImageState After, IReadOnlyList<string> Untagged, IReadOnlyList<StoredImage> Deleted);

/// <summary>
/// Plans a `docker rmi` by Docker's rules. Removing one of several names only untags the image; removing the last name
/// deletes it. Removing an id removes all names if they belong to one repository. Images with children cannot be
/// deleted; containers that use the image prevent its deletion, running ones even with --force. Unnamed and unused
/// parents are deleted as well, and so are the other platforms of an index that loses its last name.
/// </summary>
internal sealed class ImageRemoval(ImageState state, StoredImage image, string requested, bool force, bool prune, IImageUse use)
{
    private const int ShortId = 12;

    /// <exception cref="EngineException">409: the image is in use.</exception>
    public RemovalPlan Plan()
    {
        var plan = PlanImage();
        var left = plan.After.NamedIndexes.Select(index => index.Digest);
        foreach (var id in state.NamedIndexes.ExceptBy(left, index => index.Digest).SelectMany(index => index.Members.Values))
        {
            var after = plan.After;
            if (id != image.Id && after.Images.ContainsKey(id) && IsUnneeded(after, id, use))
            {
                var member = Delete(after, id, prune ? use : null);
                plan = new RemovalPlan(member.After, plan.Untagged, [.. plan.Deleted, .. member.Deleted]);
            }
        }

        return plan;
    }

    private static bool IsUnneeded(ImageState state, Digest id, IImageUse use) =>
        !state.HasChildren(id) && state.NamesOf(id).Count == 0 && use.UsersOf(id.ToString()).Count == 0;

    private RemovalPlan PlanImage()
    {
        var names = state.NamesOf(image.Id);
        var isName = ImageReference.TryParse(requested, out _) is { } name && state.FindByName(name.WithDefaultTag()) is not null;
        if (isName || !image.Id.Hex.StartsWith(requested.Replace("sha256:", "", StringComparison.Ordinal), StringComparison.Ordinal))
        {
            return ByName(names);
        }

        if (state.HasChildren(image.Id))
        {
            throw EngineException.Conflict(
                $"conflict: unable to delete {Short(image.Id.Hex)} (cannot be forced) - image has dependent child images"
            );
        }

        ThrowIfUsed(names);
        return Delete(state, image.Id, prune ? use : null);
    }

    /// <summary>Plans the removal of an image with all its names.</summary>
    /// <param name="parentUse">
    /// Reports which images are in use. Unnamed parents that are not in use are deleted as well. <c>null</c> keeps all
    /// parents.
    /// </param>
    public static RemovalPlan Delete(ImageState state, Digest id, IImageUse? parentUse)
    {
        var names = state.NamesOf(id);
        var after = state with
        {
            Images = state.Images.Remove(id),
            References = state.References.RemoveRange(names.Select(name => name.Canonical)),
        };
        var deleted = new List<StoredImage> { state.Images[id] };
        while (
            parentUse is not null
            && deleted[^1].Parent is { } parent
            && after.Images.GetValueOrDefault(parent) is { } parentImage
            && IsUnneeded(after, parent, parentUse)
        )
        {
            after = after with { Images = after.Images.Remove(parent) };
            deleted.Add(parentImage);
        }

        return new RemovalPlan(after, [.. names.Select(name => name.Familiar)], deleted);
    }

    private RemovalPlan ByName(IReadOnlyList<ImageReference> names)
    {
        var parsed = ImageReference.Parse(requested).WithDefaultTag();
        var wanted = parsed.Digest is { } digest ? parsed.WithDigest(digest) : parsed;
        var left = names.Where(name => name.Canonical != wanted.Canonical).ToList();

        // Digests belong to the pulled tag, so they go with the last tag of their repository.
        if (!left.Any(name => name.Digest is null && name.Name == wanted.Name))
        {
            left.RemoveAll(name => name.Name == wanted.Name);
        }

        if (left.Count == 0)
        {
            var users = use.UsersOf(image.Id.ToString());
            if (!force && users is [var user, ..])
            {
                throw EngineException.Conflict(
                    $"conflict: unable to remove repository reference \"{requested}\" (must force) - container "
                        + $"{Short(user.ContainerId)} is using its referenced image {Short(image.Id.Hex)}"
                );
            }

            // With --force the name is always removed. The image is kept if it has children or a running container;
            // stopped containers keep its layers.
            if (!users.Any(user => user.Running) && !state.HasChildren(image.Id))
            {
                return Delete(state, image.Id, prune ? use : null);
            }
        }

        var gone = names.Except(left).ToList();
        var after = state with { References = state.References.RemoveRange(gone.Select(name => name.Canonical)) };
        return new RemovalPlan(after, [.. gone.Select(name => name.Familiar)], []);
    }

    /// <summary>Checks whether the image can be deleted. Conflicts that --force cannot override are reported first.</summary>
    private void ThrowIfUsed(IReadOnlyList<ImageReference> names)
    {
        var users = use.UsersOf(image.Id.ToString());
        if (users.FirstOrDefault(user => user.Running) is { } running)
        {
            throw EngineException.Conflict(
                $"conflict: unable to delete {Short(image.Id.Hex)} (cannot be forced) - image is being used by running "
                    + $"container {Short(running.ContainerId)}"
            );
        }

        if (!force && !IsOneRepository(names))
        {
            throw EngineException.Conflict(
                $"conflict: unable to delete {Short(image.Id.Hex)} (must be forced) - image is referenced in multiple repositories"
            );
        }

        if (!force && users is [var stopped, ..])
        {
            throw EngineException.Conflict(
                $"conflict: unable to delete {Short(image.Id.Hex)} (must be forced) - image is being used by stopped "
                    + $"container {Short(stopped.ContainerId)}"
            );
        }
    }

    private static bool IsOneRepository(IReadOnlyList<ImageReference> names) =>
        names.Count(name => name.Digest is null) <= 1 && names.Select(name => name.Name).Distinct().Count() <= 1;

    private static string Short(string id) => id.Length > ShortId ? id[..ShortId] : id;
}
