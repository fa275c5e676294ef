using System.Collections.Immutable;
using Swarm.Manager.Inventory;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Keeps the list of images that no node may prune, for all sessions of a term. One loop updates it.</summary>
internal sealed class ImageFeed
{
    private readonly Dictionary<string, string[]> _byService = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, int> _users = new(StringComparer.Ordinal);
    private Table<Service> _services = StoreView.Empty.Services;

    internal ImageFeed(StoreView start) => Update(start);

    /// <summary>The list. It keeps its instance while nothing changes.</summary>
    internal ImmutableArray<string> Current { get; private set; } = [];

    /// <returns>Whether the list has changed.</returns>
    internal bool Update(StoreView view)
    {
        var (data, hasChanged) = (new DataInventory(view), false);
        foreach (var id in view.Services.ChangedSince(_services))
        {
            _byService.Remove(id, out var before);
            if (view.Services.Find(id) is { } service)
            {
                _byService[id] = [.. data.ImagesOfNodes(service)];
                hasChanged |= Count(_byService[id], 1);
            }

            hasChanged |= Count(before ?? [], -1);
        }

        _services = view.Services;
        Current = hasChanged ? [.. _users.Keys] : Current;
        return hasChanged;
    }

    /// <returns>Whether an image has got its first user, or lost its last.</returns>
    private bool Count(string[] images, int users)
    {
        var before = _users.Count;
        foreach (var image in images)
        {
            _users[image] = _users.GetValueOrDefault(image) + users;
            if (_users[image] == 0)
            {
                _users.Remove(image);
            }
        }

        return _users.Count != before;
    }
}
