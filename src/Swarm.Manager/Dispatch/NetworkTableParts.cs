using System.Collections.Immutable;
using Swarm.Manager.Allocation;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Builds the table of one network and keeps it up to date.</summary>
/// <param name="dataPathPort">The cluster's data path port, which never changes.</param>
internal sealed class NetworkTableParts(Network network, int dataPathPort)
{
    /// <summary>Service label that makes nodes prefer their own tasks for published ports.</summary>
    internal const string Routing = "swarm.ingress";
    internal const string LocalFirst = "local-first";

    /// <summary>The default host name is this much of a container's id. A worker reports any other, so its length is bounded.</summary>
    private const int ShortId = 12,
        MaxHostname = 64;

    /// <summary>Tasks in this network, by node.</summary>
    private readonly Dictionary<string, SortedSet<string>> _tasks = new(StringComparer.Ordinal);

    /// <summary>Tasks of services that would serve if their nodes were not Down.</summary>
    private readonly SortedSet<string> _silent = new(StringComparer.Ordinal);

    private bool _areSilentDecided;
    private ImmutableSortedDictionary<string, NetworkEndpoint> _endpoints = Empty<NetworkEndpoint>();
    private ImmutableSortedDictionary<string, NetworkService> _services = Empty<NetworkService>();
    private ImmutableSortedDictionary<string, NetworkPeer> _peers = Empty<NetworkPeer>();

    /// <summary>The network without the fields that nodes do not need.</summary>
    internal Network Network { get; } =
        network with
        {
            Meta = new Meta { CreatedAt = network.Meta.CreatedAt },
            LastAllocated = [],
            Keys = null,
        };

    /// <inheritdoc cref="NetworkTable.Keys"/>
    internal NetworkKeys? Keys { get; private set; } = network.Keys;

    internal void UpdateKeys(StoreView view, NetworkKeys? keys)
    {
        var wasEncrypted = Keys is not null;
        Keys = keys;
        foreach (var nodeId in wasEncrypted == (keys is not null) ? [] : _peers.Keys)
        {
            UpdatePeer(view, nodeId);
        }
    }

    /// <summary>Returns the table if it differs from <paramref name="before"/>, otherwise <c>null</c>.</summary>
    internal NetworkTable? Changed(long index, NetworkTable? before)
    {
        DecideSilent();

        // A start time that was corrected is no reason to send the table again.
        var keys = before?.Keys is { } held && Keys is not null && Codec.AreEqual(held, Keys with { Since = held.Since }) ? held : Keys;
        return
            before is not null
            && ReferenceEquals(before.Endpoints, _endpoints)
            && ReferenceEquals(before.Services, _services)
            && ReferenceEquals(before.Peers, _peers)
            && ReferenceEquals(before.Keys, keys)
            ? null
            : new NetworkTable
            {
                Index = index,
                DataPathPort = dataPathPort,
                Network = Network,
                Endpoints = _endpoints,
                Services = _services,
                Peers = _peers,
                Keys = keys,
            };
    }

    internal bool HasTasksOf(string nodeId) => _tasks.ContainsKey(nodeId);

    /// <param name="task">The task, or <c>null</c> if it is not or no longer attached.</param>
    internal void UpdateEndpoint(StoreView view, string taskId, SwarmTask? task)
    {
        _silent.Remove(taskId);
        _areSilentDecided = false;
        var attachment = task?.Networks.FirstOrDefault(one => one.NetworkId == Network.Id);
        var before = _endpoints.GetValueOrDefault(taskId);
        if (attachment is null || task is null)
        {
            _endpoints = _endpoints.Remove(taskId);
            if (before is not null)
            {
                TrackTask(view, before.NodeId, taskId, isAttached: false);
            }

            return;
        }

        var node = view.Nodes.Find(task.NodeId);
        var isServing =
            (task.Status.State == TaskState.Running || ServesWhileStarting(view, task))
            && task.Status.Obstacle != TaskObstacle.Unhealthy
            && task.DesiredState <= TaskState.Running;
        if (isServing && node?.Status.State == NodeState.Down && task.ServiceId.Length > 0)
        {
            _silent.Add(taskId);
        }

        var endpoint = new NetworkEndpoint
        {
            NodeId = task.NodeId,
            Addresses = attachment.Addresses,
            Names = task.Spec.Attached is null
                ? [task.Name, .. HostnamesOf(task, isServing && node is { Status.State: not NodeState.Down })]
                : attachment.Aliases,
            ServiceId = task.ServiceId,
            IsServing = isServing && node is { Status.State: not NodeState.Down },
            Route = Network.Ingress ? SiteCatalog.RouteTo(view, task) : null,
            IsReplaced = task.IsOvertaken || (task.DesiredState > TaskState.Running && NodeHealth.IsLost(node)),
            KeepsConnections = ConnectionsLabel.Keeps(view.Services.Find(task.ServiceId)),
        };
        _endpoints = Set(_endpoints, taskId, endpoint with { IsSilent = IsSilent(task, node, endpoint) });
        if (before is null)
        {
            TrackTask(view, task.NodeId, taskId, isAttached: true);
        }
    }

    /// <param name="service">The service, or <c>null</c> if it has been removed.</param>
    internal void UpdateService(string serviceId, Service? service)
    {
        var requested = service is null ? null : AttachmentOf(service);
        ImmutableArray<PortConfig> ports = Network.Ingress && service is not null ? PortsOf(service) : [];
        var site = Network.Ingress && service is not null ? SiteLabels.Find(service.Spec) : null;
        ImmutableArray<PortConfig> open = site is null ? ports : [.. ports, new PortConfig { TargetPort = site.Port }];
        if (service is null || (requested is null && open.IsEmpty))
        {
            _services = _services.Remove(serviceId);
            return;
        }

        var clients = ports.IsEmpty ? null : AccessLabels.PortClientsOf(service.Spec);
        _services = Set(
            _services,
            serviceId,
            new NetworkService
            {
                Names = Network.Ingress
                    ? []
                    :
                    [
                        service.Spec.Annotations.Name,
                        .. requested!.Aliases.Where(alias => alias != service.Spec.Annotations.Name).Distinct(),
                    ],
                VirtualIps =
                [
                    .. service
                        .Endpoint.VirtualIps.Where(one => one.NetworkId == Network.Id)
                        .Select(one => IpAddresses.ParseCidr(one.Address).ToString()),
                ],
                Ports = clients is null ? ports : [],
                LimitedPorts = clients is null ? [] : ports,
                AllowedClients = clients ?? [],
                GuardedPorts = clients is null ? GuardedPorts.Among(ports, service) : [],
                OpenPorts = open,
                Stack = Network.Ingress ? "" : StackName.Of(service.Spec.Annotations.Labels),
                LocalFirst = Network.Ingress && service.Spec.Annotations.Labels.GetValueOrDefault(Routing) == LocalFirst,
            }
        );
    }

    /// <summary>
    /// Updates the address of a node and whether its tasks serve, after the node was added, changed or removed.
    /// </summary>
    internal void UpdatePeer(StoreView view, string nodeId)
    {
        if (_tasks.TryGetValue(nodeId, out var tasks))
        {
            foreach (var task in tasks.Select(view.Tasks.Find).OfType<SwarmTask>().Where(task => _endpoints.ContainsKey(task.Id)).ToList())
            {
                UpdateEndpoint(view, task.Id, task);
            }
        }

        // A node takes part in the ingress network as soon as it has an address there, whether or not it runs tasks.
        var own = view.Nodes.Find(nodeId)?.Networks.FirstOrDefault(attachment => attachment.NetworkId == Network.Id);
        if (view.Nodes.Find(nodeId) is { } node && (Network.Ingress ? own is not null : HasTasksOf(nodeId)))
        {
            _peers = Set(_peers, nodeId, PeerOf(node, own?.Addresses ?? []));
        }
        else
        {
            _peers = _peers.Remove(nodeId);
        }
    }

    /// <summary>A job waits for its node, so it keeps its connections until that is lost.</summary>
    private static bool IsSilent(SwarmTask task, Node? node, NetworkEndpoint endpoint)
    {
        var isReplica = task is { ServiceId.Length: > 0, JobIteration: null, Run: null, Status.State: >= TaskState.Starting };
        if (node?.Status.State != NodeState.Down || !isReplica || endpoint.IsReplaced || endpoint.KeepsConnections)
        {
            return false;
        }

        // The tasks of 1.4 drop the probe on the ingress network. This gate is deleted in 1.6.
        return ClusterLevel.Of([node]).ObstacleTo(Release.V1_5) is null;
    }

    /// <summary>An update keeps the earlier ports for a while. When the protection changes, they stay only if they are limited.</summary>
    private static ImmutableArray<PortConfig> PortsOf(Service service)
    {
        var (ports, spec) = (PublishedPorts.Published(service.Endpoint.Ports), service.Spec);
        var hasChanged = !AccessLabels.In(spec).SequenceEqual(AccessLabels.In(service.PreviousSpec ?? spec));
        return hasChanged && AccessLabels.PortClientsOf(spec) is null ? ports.RemoveAll(port => !IsWanted(port)) : ports;

        bool IsWanted(PortConfig port) =>
            (spec.Endpoint?.Ports ?? []).Any(wanted =>
                wanted.PublishMode == port.PublishMode
                && wanted.Protocol == port.Protocol
                && wanted.TargetPort == port.TargetPort
                && (wanted.PublishedPort == 0 || wanted.PublishedPort == port.PublishedPort)
            );
    }

    /// <summary>A service that is leaving the network keeps its names there for as long as it keeps its virtual IP.</summary>
    private NetworkAttachmentConfig? AttachmentOf(Service service)
    {
        var requested = NetworkNeeds.Requested(service.Spec).FirstOrDefault(one => one.Target == Network.Id);
        if (requested is not null || Network.Ingress || service.Endpoint.VirtualIps.All(one => one.NetworkId != Network.Id))
        {
            return requested;
        }

        return NetworkNeeds.Requested(service.PreviousSpec ?? service.Spec).FirstOrDefault(one => one.Target == Network.Id) ?? new();
    }

    /// <summary>Keeps the silent tasks of a service that has no other. They may still answer, which each node tries for itself.</summary>
    private void DecideSilent()
    {
        if (_areSilentDecided || _silent.Count == 0)
        {
            return;
        }

        var served = _endpoints
            .Where(one => one.Value.IsServing && !_silent.Contains(one.Key))
            .Select(one => one.Value.ServiceId)
            .ToHashSet();
        foreach (var id in _silent)
        {
            _endpoints = Set(_endpoints, id, _endpoints[id] with { IsServing = !served.Contains(_endpoints[id].ServiceId) });
        }

        _areSilentDecided = true;
    }

    /// <summary>
    /// A host name that identifies the task resolves from its start, because the members of a cluster become healthy only together. A name
    /// that all replicas have leads only to those that serve, and an alias of the service keeps leading to its virtual address.
    /// </summary>
    private IEnumerable<string> HostnamesOf(SwarmTask task, bool isServing)
    {
        var isReplica = task is { DesiredState: <= TaskState.Running, Run: null };
        if (Network.Ingress || !isReplica || task.Status.Container is not { ContainerId.Length: >= ShortId } container)
        {
            return [];
        }

        var name = container.Hostname.Length > 0 ? container.Hostname : container.ContainerId[..ShortId];
        var isOwn = container.Hostname.Length > 0 && (name != task.Spec.Container.Hostname || task.IsSingle);
        var isOfService = task.Spec.Networks.Any(one =>
            one.Target == Network.Id && one.Aliases.Contains(name, StringComparer.OrdinalIgnoreCase)
        );
        var isDue = isOwn || isServing;
        return isDue && !isOfService && name.Length <= MaxHostname ? [name] : [];
    }

    private bool ServesWhileStarting(StoreView view, SwarmTask task) =>
        task.Status.State == TaskState.Starting
        && !Network.Ingress
        && view.Services.Find(task.ServiceId) is { } service
        && DiscoveryLabel.IncludesStarting(service.Spec.Annotations.Labels);

    private NetworkPeer PeerOf(Node node, ImmutableArray<string> own)
    {
        var peer =
            node.Status.State == NodeState.Down
                ? new NetworkPeer { Addresses = own, LostAt = node.Status.LostAt }
                : new NetworkPeer { Addresses = own, ReturnedAt = node.Status.Since };
        return Keys is null ? peer with { Address = node.Status.DataAddress } : peer with { SealedAddress = node.Status.DataAddress };
    }

    private void TrackTask(StoreView view, string nodeId, string taskId, bool isAttached)
    {
        if (isAttached)
        {
            if (!_tasks.TryGetValue(nodeId, out var tasks))
            {
                _tasks.Add(nodeId, tasks = new SortedSet<string>(StringComparer.Ordinal));
                tasks.Add(taskId);
                UpdatePeer(view, nodeId);
            }

            tasks.Add(taskId);
        }
        else if (_tasks.TryGetValue(nodeId, out var left) && left.Remove(taskId) && left.Count == 0)
        {
            _tasks.Remove(nodeId);
            UpdatePeer(view, nodeId);
        }
    }

    /// <summary>Sets a value but keeps the instances of equal values, and of tables without changes.</summary>
    private static ImmutableSortedDictionary<string, T> Set<T>(ImmutableSortedDictionary<string, T> table, string key, T value)
        where T : class => table.TryGetValue(key, out var old) && Codec.AreEqual(old, value) ? table : table.SetItem(key, value);

    private static ImmutableSortedDictionary<string, T> Empty<T>() =>
        ImmutableSortedDictionary<string, T>.Empty.WithComparers(StringComparer.Ordinal);
}
