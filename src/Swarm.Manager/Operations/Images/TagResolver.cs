using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Images;

internal enum TagSource
{
    /// <summary>The cluster does not know the tag, so it belongs to an outside registry.</summary>
    None,
    Registry,
    Record,

    /// <summary>Managers have the tag from before they kept records, so only the images' creation orders them.</summary>
    Unrecorded,

    /// <summary>Its manager has given the tag back to its registry. It needs a digest, or a node might run an earlier image.</summary>
    Released,
}

/// <summary>What a tag means in the cluster.</summary>
/// <param name="Image">The tag with a digest, or empty.</param>
/// <param name="Platform">The platform of an image of the managers.</param>
internal sealed record TagMeaning(TagSource Source, string Image = "", Platform? Platform = null)
{
    /// <summary>Whether the cluster decides what the tag means, so that no outside registry may be asked.</summary>
    internal bool IsOfCluster => Source is not (TagSource.None or TagSource.Released);

    /// <summary>Why no service can change to the tag now, with the remedy.</summary>
    internal string? Obstacle { get; init; }

    /// <summary>When an unrecorded image was created.</summary>
    internal DateTimeOffset Created { get; init; }

    /// <summary>The name of a manager that did not respond, and may have a newer unrecorded image.</summary>
    internal string? SilentManager { get; init; }
}

/// <summary>Decides which image a tag means. Each manager gives the same answer.</summary>
internal sealed class TagResolver(IObjectStore store, ImageSearch search)
{
    internal async Task<TagMeaning> ResolveAsync(string tag, CancellationToken cancellation)
    {
        var (view, name) = (store.View, ImageTags.NameOf(tag));
        if (RegistryNames.Pin(view, tag) is { } pushed)
        {
            return new(TagSource.Registry, pushed);
        }

        if (!TagRecords.AreKept(view) || TagRecords.Find(view, name) is not { } record)
        {
            return Newest(await search.AskAboutUnrecordedAsync(tag, cancellation));
        }

        var (owner, again) = (HostOf(view, record.NodeId), $"build it again, or run `swarm tag {name} {name}`");
        if (record.RivalId.Length > 0)
        {
            var verb = record.Digest.Length > 0 ? "set" : "changed";
            var both = $"{name} was {verb} on both {owner} and {HostOf(view, record.RivalId)} while one of them had no leader";
            return new(TagSource.Record) { Obstacle = $"{both}, so the later image is unknown: {again} on the manager that has it" };
        }

        var meant = new TagMeaning(TagSource.Record, $"{name}@{record.Digest}", record.Platform);
        if (record.Digest.Length > 0 && view.Nodes.Find(record.NodeId) is { Role: NodeRole.Manager })
        {
            var missing = $"{name} was last set on {owner}, and no node that responds has that image: wait for {owner}, or build it again";
            return await search.IsAvailableAsync(meant.Image, cancellation) ? meant : meant with { Obstacle = missing };
        }

        // The tag has gone, or its manager has.
        var others = (await search.AskManagersAsync(tag, cancellation)).Where(one => one.HasOwnTag).ToList();
        if (others.Exists(one => one.Digest == record.Digest))
        {
            return meant;
        }

        if (others is [var earlier, ..])
        {
            var gone = $"the last image {name} was that of {owner}, and {HostOf(view, earlier.Node.Id)} has only an earlier one";
            var last = record.Digest.Length > 0 ? meant : new TagMeaning(TagSource.Released);
            return last with { Obstacle = $"{gone}: {again} or `swarm rmi {name}` there" };
        }

        return new(TagSource.None);
    }

    private static TagMeaning Newest(NodeImage[] managers)
    {
        var images = managers.Where(one => one.HasOwnTag).Select(one => one.Image!).OrderBy(one => one.Reference, StringComparer.Ordinal);
        if (images.MaxBy(image => image.Created) is not { } newest)
        {
            return new(TagSource.None);
        }

        return new(TagSource.Unrecorded, newest.Reference, new() { Os = newest.Os, Architecture = newest.Architecture })
        {
            Created = newest.Created,
            SilentManager = managers.Where(one => one.Image is null).Select(one => NameOf(one.Node)).FirstOrDefault(),
        };
    }

    private static string HostOf(StoreView view, string id) => view.Nodes.Find(id) is { } node ? NameOf(node) : "a removed manager";

    private static string NameOf(Node node) => TerminalText.Printable(node.Description.Hostname);
}
