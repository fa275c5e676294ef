using System.Collections.Immutable;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation;

/// <summary>
/// Moves tasks from New to Pending once they have the cluster-wide resources they need: addresses, and the list of
/// their host-mode ports. This loop is the only one that assigns addresses and published ports to tasks, services and
/// nodes. Every transaction that assigns addresses also writes the network's <see cref="Network.LastAllocated"/>, so that a
/// deposed leader that does not yet know about its successor cannot assign the same addresses. The keys of tasks are those of
/// <see cref="AddressTurn"/>.
/// </summary>
internal sealed partial class AllocationLoop(Random random) : ControlLoop
{
    /// <summary>Keys to decide again once a resource is available: a network's ID, or one of the constants.</summary>
    private readonly Dictionary<string, SortedSet<string>> _waiting = new(StringComparer.Ordinal);

    /// <summary>Networks from which the current batch assigns addresses.</summary>
    private readonly SortedSet<string> _touched = new(StringComparer.Ordinal);

    /// <summary>Tasks on which the current batch has decided. An heir has two keys, but a transaction can write it only once.</summary>
    private readonly HashSet<string> _decidedTasks = new(StringComparer.Ordinal);
    private AddressLedger _ledger = new();
    private PublishedPorts _ports = new();
    private ChangeBatch? _batch;

    internal override string Name => "allocator";

    protected override void Begin(StoreView view)
    {
        (_ledger, _ports, _batch) = (new AddressLedger(), new PublishedPorts(), null);
        _waiting.Clear();
        _touched.Clear();
        _endpoints.Clear();
        _keeping.Clear();
        foreach (var network in view.Networks)
        {
            _ledger.Add(network);
        }

        foreach (var service in view.Services)
        {
            _ledger.Set(service.Id, AttachmentsOf(service));
            _ports.Set(service.Id, service.Endpoint.Ports);
            Mark(service.Id);
        }

        foreach (var node in view.Nodes)
        {
            _ledger.Set(node.Id, node.Networks);
            Mark(node.Id);
        }

        // The first holder of an address counts, and a leader of 1.4 may have given that of an ended task to another one.
        foreach (var task in view.Tasks.OrderBy(AddressClaims.AwaitsReplacement))
        {
            _ledger.Set(task.Id, AttachmentsOf(task));
            if (AddressClaims.Waits(task))
            {
                Mark(AddressTurn.KeyOf(task));
            }
        }

        Mark(AddressClaims.Heirs(view).Select(AddressTurn.KeyOfHeir));
        if (view.Cluster is { } cluster)
        {
            Mark(cluster.Id);
        }
    }

    internal override void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            switch (change.Object)
            {
                case SwarmTask task:
                    Follow(commit.View, task, change.New is not null);
                    break;
                case Service service:
                    Follow(commit.View, service, change.New is not null);
                    break;
                case Network network:
                    Follow(commit.View, network, change.Old is null, change.New is null);
                    break;
                case Node node:
                    WakeWaiting(_ledger.Set(node.Id, change.New is null ? [] : node.Networks));
                    Mark(node.Id);
                    break;
                case Cluster cluster:
                    Mark(cluster.Id);
                    break;
            }
        }
    }

    internal override void Rejected()
    {
        base.Rejected();
        _ledger.Undo();
        _ports.Undo();
        _endpoints.Clear();
    }

    internal override string? Postpone(TimeSpan wait) => base.Postpone(wait) is { } key ? AddressTurn.IdOf(key) : null;

    protected override void Decide(string key, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        BeginBatch(batch);
        if (view.Tasks.Find(AddressTurn.IdOf(key)) is { } task)
        {
            if (_decidedTasks.Add(task.Id))
            {
                Allocate(task, view, batch, now);
            }
        }
        else if (view.Services.Find(key) is { } service)
        {
            AllocateEndpoint(service, view, batch);
        }
        else if (view.Nodes.Find(key) is { } node)
        {
            Allocate(node, view, batch);
        }
        else if (view.Clusters.Find(key) is { NetworksCreated: 0 } cluster)
        {
            CreateIngress(cluster, view, batch);
        }
    }

    protected override void Finish(StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        BeginBatch(batch);
        foreach (var id in _touched)
        {
            // A removed network has no addresses to assign. Commits that used it fail, or the next pass finds it
            // missing.
            if (view.Networks.Find(id) is { } network && _ledger.Find(id) is { } ipam)
            {
                batch.Transaction.Update(network with { LastAllocated = ipam.LastGiven });
            }
        }
    }

    /// <summary>Starts a new batch. By now the assignments of the previous batch are committed or undone.</summary>
    private void BeginBatch(ChangeBatch batch)
    {
        if (!ReferenceEquals(batch, _batch))
        {
            _batch = batch;
            _touched.Clear();
            _decidedTasks.Clear();
            _ledger.Commit();
            _ports.Commit();
        }
    }

    private void Follow(StoreView view, SwarmTask task, bool exists)
    {
        if (_ledger.Set(task.Id, exists ? AttachmentsOf(task) : []) is { Count: > 0 } freed)
        {
            Mark(AddressClaims.HeirsOf(view, task).Select(AddressTurn.KeyOfHeir));
            WakeWaiting(freed);
        }

        if (_keeping.Remove(task.ServiceId))
        {
            _endpoints.Remove(task.ServiceId);
            Mark(task.ServiceId);
        }

        if (exists && AddressClaims.Waits(task))
        {
            Mark(AddressTurn.KeyOf(task));
        }
    }

    private void Follow(StoreView view, Service service, bool exists)
    {
        _endpoints.Remove(service.Id);
        _waiting.Remove(service.Id);
        WakeWaiting(_ledger.Set(service.Id, exists ? AttachmentsOf(service) : []));
        if (_ports.Set(service.Id, exists ? service.Endpoint.Ports : []))
        {
            Wake(Ports);
        }

        Mark(service.Id);
        foreach (var task in view.TasksOfService(service.Id).Where(AddressClaims.Waits))
        {
            Mark(AddressTurn.KeyOf(task));
        }
    }

    private void Follow(StoreView view, Network network, bool isNew, bool isRemoved)
    {
        if (isRemoved)
        {
            _ledger.Remove(network.Id);
            WakeWaiting([network.Id]);
        }
        else
        {
            _ledger.Add(network);
        }

        if (network.Ingress && (isNew || isRemoved))
        {
            Wake(Ingress);
            foreach (var node in view.Nodes)
            {
                Mark(node.Id);
            }
        }
    }

    private void WakeWaiting(IReadOnlyCollection<string> networks)
    {
        foreach (var network in networks)
        {
            Wake(network);
        }
    }

    /// <summary>Marks everything that waits for the resource, which may be available now.</summary>
    private void Wake(string cause)
    {
        if (_waiting.Remove(cause, out var keys))
        {
            foreach (var key in keys)
            {
                _endpoints.Remove(key);
                Mark(key);
                Wake(key);
            }
        }
    }

    private void WaitFor(string cause, string key)
    {
        if (!_waiting.TryGetValue(cause, out var keys))
        {
            _waiting.Add(cause, keys = new SortedSet<string>(StringComparer.Ordinal));
        }

        keys.Add(key);
    }

    /// <summary>
    /// Returns whether the batch has room for this many more objects and for the records of the networks that assign
    /// addresses to them.
    /// </summary>
    private bool HasRoom(ChangeBatch batch, int objects, IEnumerable<string> networks) =>
        batch.HasRoom(objects + _touched.Count + networks.Count(id => !_touched.Contains(id)));

    private static ImmutableArray<NetworkAttachment> AttachmentsOf(SwarmTask task) => AddressClaims.Holds(task) ? task.Networks : [];

    private static ImmutableArray<NetworkAttachment> AttachmentsOf(Service service) =>
        [.. service.Endpoint.VirtualIps.Select(one => new NetworkAttachment { NetworkId = one.NetworkId, Addresses = [one.Address] })];
}
