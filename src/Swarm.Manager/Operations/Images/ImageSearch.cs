using System.Collections.Concurrent;
using Swarm.Manager.Inventory;
using Swarm.Manager.Operations.Exec;
using Swarm.Manager.Registry;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Work;
using Swarm.Store;

namespace Swarm.Manager.Operations.Images;

/// <param name="Image">Is <c>null</c> if the node did not respond, and empty if it lacks the image.</param>
internal sealed record NodeImage(Node Node, FindImageResponse? Image)
{
    internal bool HasImage => Image is { Reference.Length: > 0 };

    /// <summary>Whether the node has built, loaded or set the tag, and has not pulled or pushed it.</summary>
    internal bool HasOwnTag => Image is { Reference.Length: > 0, IsFromRegistry: false };

    internal string Digest => DataInventory.DigestOf(Image?.Reference ?? "");
}

/// <summary>Asks nodes for an image.</summary>
/// <param name="own">The images of the node with <paramref name="nodeId"/>, which answers without a call.</param>
internal sealed class ImageSearch(IObjectStore store, INodeWorkClient client, TimeProvider time, string nodeId, IOwnImages? own)
{
    /// <summary>Time for the nodes to respond.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private const int MaxRemembered = 1000;

    /// <summary>What all managers have last said of tags without a record.</summary>
    private readonly ConcurrentDictionary<string, NodeImage[]> _remembered = [];

    /// <summary>Workers are not asked for tags, because a compromised one could replace any image.</summary>
    internal Task<NodeImage[]> AskManagersAsync(string tag, CancellationToken cancellation) =>
        AskAsync(node => node.Role == NodeRole.Manager, tag, cancellation);

    /// <summary>
    /// Like <see cref="AskManagersAsync"/>, for a tag without a record, as most are. Any tagging would have made one, so the others need
    /// no second question while they have no image that this manager lacks, and their nodes' records stay the same.
    /// </summary>
    internal async Task<NodeImage[]> AskAboutUnrecordedAsync(string tag, CancellationToken cancellation)
    {
        var view = store.View;
        if (own is not null && TagRecords.AreKept(view) && _remembered.TryGetValue(tag, out var known))
        {
            var managers = view.Nodes.Where(node => node.Role == NodeRole.Manager).ToList();
            var areSame = known.Select(one => StampOf(one.Node)).SequenceEqual(managers.Select(StampOf));
            var here = managers.Where(node => node.Id == nodeId).Select(node => new NodeImage(node, own.Find(tag))).ToArray();
            var hasAll = known.Where(one => one.HasOwnTag).All(one => here.Any(self => self.HasOwnTag && self.Digest == one.Digest));
            if (areSame && hasAll)
            {
                return here;
            }
        }

        var answers = await AskManagersAsync(tag, cancellation);
        if (_remembered.Count >= MaxRemembered)
        {
            _remembered.Clear();
        }

        if (answers.All(one => one.Image is not null))
        {
            _remembered[tag] = answers;
        }

        return answers;

        static (string Id, long Version) StampOf(Node node) => (node.Id, node.Meta.Version);
    }

    /// <summary>Returns whether a task could get an image with a digest now: from the managers' copy, or from a node.</summary>
    internal async Task<bool> IsAvailableAsync(string image, CancellationToken cancellation)
    {
        var view = store.View;
        var isStored =
            ImageHolds.ManifestOf(view, DataInventory.DigestOf(image)) is { } manifest
            && DataInventory.DigestsOf([manifest]).All(part => RegistryReplication.RequestFor(view, part)?.Sources.Length > 0);
        return isStored || IsHere() || (await AskAsync(_ => true, image, cancellation)).Any(one => one.HasImage);

        bool IsHere() => own?.Find(image) is { Reference.Length: > 0 };
    }

    /// <summary>Returns when an image with a digest was created, or <c>null</c> if no node that responds has it.</summary>
    internal async Task<DateTimeOffset?> CreationOfAsync(string image, CancellationToken cancellation) =>
        (await AskAsync(_ => true, image, cancellation)).Where(one => one.HasImage).Min(one => one.Image?.Created);

    internal async Task<NodeImage[]> AskAsync(Func<Node, bool> condition, string reference, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var request = new FindImageRequest { Reference = reference };
        var answers = await Task.WhenAll(store.View.Nodes.Where(condition).Select(AskNodeAsync));
        cancellation.ThrowIfCancellationRequested();
        return answers;

        async Task<NodeImage> AskNodeAsync(Node node)
        {
            if (node.Id == nodeId && own is not null)
            {
                return new(node, own.Find(reference));
            }

            if (node.Status.State != NodeState.Ready)
            {
                return new(node, null);
            }

            try
            {
                return new(node, await client.FindImageAsync(TaskExecs.AddressOf(node), node.Id, request, linked.Token));
            }
            catch (Exception e) when (e is RpcFault or OperationCanceledException)
            {
                return new(node, null);
            }
        }
    }
}
