using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Store;

namespace Swarm.Manager.Membership;

/// <summary>
/// Copies the addresses of managers from the store to the address book, which is used to dial them. Runs on every
/// manager.
/// </summary>
public sealed class ManagerAddressSync(IObjectStore store, PeerAddressBook book)
{
    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var feed = new StoreFeed(store);
        AddMissing(feed.View);
        await feed.FollowAsync(commit => Update(commit.Changes), Resume, cancellation);
    }

    private void Resume(StoreGap gap)
    {
        Update(gap.ChangesOf(view => view.Nodes).Where(change => change.Old is not null));
        AddMissing(gap.View);
    }

    /// <summary>Keeps known addresses: the store may lag behind the address of a peer that has called in the meantime.</summary>
    private void AddMissing(StoreView view)
    {
        foreach (var node in view.Nodes)
        {
            if (node.Manager is { } manager && !book.Addresses.ContainsKey(node.Id))
            {
                book.Set(node.Id, book.Find(node.Id) ?? manager.Address);
            }
        }
    }

    private void Update(IEnumerable<StoreChange> changes)
    {
        foreach (var change in changes.Where(change => change.Table == TableKind.Node))
        {
            Update((Node?)change.Old, (Node?)change.New);
        }
    }

    private void Update(Node? old, Node? @new)
    {
        if (@new?.Manager is { } manager)
        {
            if (old?.Manager?.Address != manager.Address)
            {
                book.Set(@new.Id, manager.Address);
            }
        }
        else if (old?.Manager is not null)
        {
            book.Remove(old.Id);
        }
    }
}
