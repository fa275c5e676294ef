using System.Collections.Immutable;
using Swarm.Manager.Allocation;
using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// Keeps the tables of all networks up to date with the commits. Unchanged parts keep their instances.
/// </summary>
internal sealed class NetworkTablesBuilder
{
    private readonly Dictionary<string, NetworkTableParts> _networks = new(StringComparer.Ordinal);

    internal NetworkTablesBuilder(StoreView view)
    {
        foreach (var network in view.Networks)
        {
            Add(view, network);
        }

        foreach (var task in view.Tasks)
        {
            Update(view, null, task);
        }

        foreach (var service in view.Services)
        {
            Update(null, service);
        }
    }

    internal void Observe(StoreCommit commit)
    {
        foreach (var change in commit.Changes)
        {
            switch (change.Object)
            {
                case SwarmTask:
                    Update(commit.View, change.Old as SwarmTask, change.New as SwarmTask);
                    break;
                case Service service:
                    Update(change.Old as Service, change.New as Service);

                    // Its labels say whether starting tasks serve, how those of a site are reached, and whether connections are kept.
                    var affectsAll =
                        SiteCatalog.IsAffectedBy(change)
                        || ConnectionsLabel.Keeps(change.Old as Service) != ConnectionsLabel.Keeps(service);
                    foreach (
                        var task in commit
                            .View.TasksOfService(service.Id)
                            .Where(task => affectsAll || task.Status.State == TaskState.Starting)
                    )
                    {
                        Update(commit.View, task, task);
                    }

                    break;
                case Node node:
                    Update(commit.View, node);
                    break;
                case Network network when change.New is null:
                    _networks.Remove(network.Id);
                    break;
                case Network network when change.Old is null:
                    Add(commit.View, network);
                    break;
                case Network network when _networks.TryGetValue(network.Id, out var parts):
                    parts.UpdateKeys(commit.View, network.Keys);
                    break;
            }
        }
    }

    /// <summary>
    /// Returns the tables at <paramref name="view"/>. Unchanged tables are the instances of <paramref name="before"/>.
    /// </summary>
    internal NetworkSnapshot Take(StoreView view, NetworkSnapshot before)
    {
        var tables = before.ByNetwork.RemoveRange(before.ByNetwork.Keys.Where(id => !_networks.ContainsKey(id)));
        foreach (var (id, parts) in _networks)
        {
            if (parts.Changed(view.Index, tables.GetValueOrDefault(id)) is { } table)
            {
                tables = tables.SetItem(id, table);
            }
        }

        return new NetworkSnapshot(view, tables);
    }

    private void Add(StoreView view, Network network)
    {
        var displayed = network with { Meta = network.Meta.WithTimes(view.TimeOfDay) };
        var parts = new NetworkTableParts(displayed, (view.Cluster ?? new Cluster()).DataPathPort);
        _networks[network.Id] = parts;
        if (network.Ingress)
        {
            foreach (var node in view.Nodes)
            {
                parts.UpdatePeer(view, node.Id);
            }
        }
    }

    private void Update(StoreView view, SwarmTask? old, SwarmTask? now)
    {
        foreach (
            var id in AttachmentsOf(old)
                .Concat(AttachmentsOf(now))
                .Select(attachment => attachment.NetworkId)
                .Distinct(StringComparer.Ordinal)
        )
        {
            if (_networks.TryGetValue(id, out var parts))
            {
                parts.UpdateEndpoint(view, (now ?? old)!.Id, IsAttached(now) ? now : null);
            }
        }
    }

    private void Update(Service? old, Service? now)
    {
        foreach (var id in NetworksOf(old).Concat(NetworksOf(now)).Distinct(StringComparer.Ordinal))
        {
            if (_networks.TryGetValue(id, out var parts))
            {
                parts.UpdateService((now ?? old)!.Id, now);
            }
        }

        // Published ports are part of the ingress network's table.
        if (old is { Endpoint.Ports.IsDefaultOrEmpty: false } || now is { Endpoint.Ports.IsDefaultOrEmpty: false })
        {
            foreach (var parts in _networks.Values.Where(parts => parts.Network.Ingress))
            {
                parts.UpdateService((now ?? old)!.Id, now);
            }
        }
    }

    private void Update(StoreView view, Node node)
    {
        foreach (var parts in _networks.Values.Where(parts => parts.Network.Ingress || parts.HasTasksOf(node.Id)))
        {
            parts.UpdatePeer(view, node.Id);
        }
    }

    /// <summary>
    /// Returns whether the task may use its addresses on its node: from its assignment until it has stopped.
    /// </summary>
    private static bool IsAttached(SwarmTask? task) =>
        task is { NodeId.Length: > 0, Status.State: >= TaskState.Assigned } && !task.Status.State.IsTerminal();

    private static IEnumerable<NetworkAttachment> AttachmentsOf(SwarmTask? task) => task is null ? [] : task.Networks;

    private static IEnumerable<string> NetworksOf(Service? service) =>
        service is null
            ? []
            : service
                .Endpoint.VirtualIps.Select(one => one.NetworkId)
                .Concat(NetworkNeeds.Requested(service.Spec).Select(one => one.Target));
}
