using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Containers;

/// <summary>Connects containers to networks and links them to each other, before and while they run.</summary>
public sealed class ContainerNetworking
{
    private const string Overlay = "overlay";
    private const string Shared =
        "container sharing network namespace with another container or host cannot be connected to any other network";

    private readonly EngineOptions _options;
    private readonly ContainerStore _store;
    private readonly ContainerIndex _index;
    private readonly IContainerNetwork _network;
    private readonly EtcFiles _files;
    private readonly ContainerEvents _events;

    internal ContainerNetworking(
        EngineOptions options,
        ContainerStore store,
        ContainerIndex index,
        IContainerNetwork network,
        EtcFiles files,
        ContainerEvents events
    ) => (_options, _store, _index, _network, _files, _events) = (options, store, index, network, files, events);

    /// <summary>Connects a container that may be running. A stopped one joins the network at its next start.</summary>
    /// <exception cref="EngineException">400, 403, 404: the container cannot join the network.</exception>
    public Task ConnectAsync(Container container, string network, EndpointSettings? settings, CancellationToken cancellation) =>
        container.Mailbox.RunAsync(async () =>
        {
            var found = await _network.FindAsync(network, cancellation) ?? throw EngineException.NotFound($"network {network} not found");
            var asked = (settings ?? new EndpointSettings()).WithoutNulls();
            ContainerNetworks.Check(found.Name, found, asked);
            CheckCanConnect(container, found);
            var present = ContainerNetworks.Of(container.Record);
            if (present.ContainsKey(found.Name) && container.State.IsRunning)
            {
                throw found.Driver == Overlay
                    ? EngineException.Conflict($"{container.Record.Name} is already attached to network {found.Name}")
                    : new EngineException(403, $"endpoint with name {container.Record.Name} already exists in network {found.Name}");
            }

            if (present.ContainsKey(found.Name) && found.Driver != Overlay)
            {
                return; // like Docker, which accepts new settings for overlay networks only
            }

            var kept = ContainerNetworks.Kept(asked, found.Id);
            var networks = new Dictionary<string, EndpointSettings?>(present) { [found.Name] = kept };
            if (container.State.IsRunning)
            {
                var before = container.Network;
                var request = ContainerNetworks.Request(container.Record, found.Name, kept, _index.Get);
                container.Network = await _network.ConnectAsync(container.Id, request, cancellation);
                _files.Update(container.Record, before, container.Network);
            }

            Save(container, networks);
            if (container.State.IsRunning)
            {
                _events.PublishConnection(container, begins: true, found.Name, found.Id);
            }
        });

    /// <param name="force">Disconnects the container even if the network no longer exists.</param>
    /// <exception cref="EngineException">400, 404, 409: the container is not connected, or cannot be
    /// disconnected.</exception>
    public Task DisconnectAsync(Container container, string network, bool force, CancellationToken cancellation) =>
        container.Mailbox.RunAsync(async () =>
        {
            var found = _network.Find(network);
            if (found is null && !force && container.State.IsRunning)
            {
                throw EngineException.NotFound($"network {network} not found");
            }

            if (container.Removing)
            {
                throw EngineException.Conflict(
                    $"Container {container.Id} is marked for removal and cannot be connected or disconnected to the network"
                );
            }

            var name = found?.Name ?? network;
            if (name == "host" && container.Record.HostConfig.NetworkMode == "host" && container.State.IsRunning)
            {
                throw EngineException.BadRequest(
                    "cannot disconnect container from host network - container was created in host network mode"
                );
            }

            var networks = new Dictionary<string, EndpointSettings?>(ContainerNetworks.Of(container.Record));
            if (!networks.Remove(name))
            {
                throw EngineException.NotFound(
                    $"container {container.Id} is not connected to {(container.State.IsRunning ? "" : "the ")}network {name}"
                );
            }

            if (container is { State.IsRunning: true, Network: { } before } && found is not null)
            {
                container.Network = await _network.DisconnectAsync(container.Id, found.Id, cancellation);
                _files.Update(container.Record, before, container.Network);
            }

            Save(container, networks);
            _events.PublishConnection(container, begins: false, name, found?.Id);
        });

    /// <summary>Disconnects the running containers from networks that no longer exist, as after this node has left its cluster.</summary>
    public Task ForgetMissingNetworksAsync(CancellationToken cancellation) =>
        Task.WhenAll(
            _index
                .All.Where(container => NetworksOf(container).Exists(network => _network.Find(network.Id) is null))
                .Select(container => LeaveAsync(container, id => _network.Find(id) is null, cancellation))
        );

    /// <summary>Disconnects a running container from the selected networks, whether they still exist or not.</summary>
    public Task LeaveAsync(Container container, Func<string, bool> isSelected, CancellationToken cancellation) =>
        container.Mailbox.RunAsync(async () =>
        {
            foreach (var (name, id) in NetworksOf(container).Where(network => isSelected(network.Id)))
            {
                var before = container.Network;
                container.Network = await _network.DisconnectAsync(container.Id, id, cancellation);
                _files.Update(container.Record, before, container.Network);
                Save(container, ContainerNetworks.Of(container.Record).Where(pair => pair.Key != name).ToDictionary());
                _events.PublishConnection(container, begins: false, name, id);
            }
        });

    /// <summary>Returns the container that a link leads to.</summary>
    /// <exception cref="EngineException">404: there is no such container, or it has no such link.</exception>
    public Container Linked(string idOrName, string alias) =>
        ContainerLinks.Read(_index.TryGet(idOrName)?.Record.HostConfig.Links ?? []).FirstOrDefault(link => link.Alias == alias)
            is { Target: { } target }
            ? _index.Get(target)
            : throw EngineException.NotFound($"No such container: {idOrName}/{alias}");

    /// <summary>Removes a container's link to another container.</summary>
    /// <exception cref="EngineException">404: the container has no link with that alias.</exception>
    public Task RemoveLinkAsync(Container container, string alias) =>
        container.Mailbox.RunAsync(() =>
        {
            var links = container.Record.HostConfig.Links ?? [];
            var left = links.Where(link => ContainerLinks.Read([link]).Single().Alias != alias).ToList();
            if (left.Count == links.Count)
            {
                throw EngineException.NotFound($"Cannot get child for /{container.Record.Name}/{alias}");
            }

            var record = container.Record with { HostConfig = container.Record.HostConfig with { Links = left } };
            _store.Save(record);
            if (container.State.IsRunning)
            {
                _files.RemoveLink(container.Record, record, container.Network);
            }

            container.Record = record;
            return Task.CompletedTask;
        });

    /// <summary>
    /// Attaches a run to its networks. The sandbox is `null` for a container that shares the host's network.
    /// </summary>
    /// <param name="userNamespace">Path of the user namespace that owns a new network namespace; empty for the
    /// host's.</param>
    internal async Task<(NetworkSandbox? Sandbox, string Hostname)> AttachAsync(
        ContainerRecord record,
        string userNamespace,
        bool isAdoption,
        CancellationToken cancellation
    )
    {
        if (ContainerNetworks.Mode(record.HostConfig.NetworkMode) == "host")
        {
            return (null, record.Config.Hostname == record.ShortId() ? _options.NodeName : record.Config.Hostname!);
        }

        var request = RequestOf(record) with { UserNamespace = userNamespace, IsAdoption = isAdoption };
        return (await _network.AttachAsync(request, cancellation), record.Config.Hostname!);
    }

    /// <summary>Detaches a run from all its networks. Idempotent.</summary>
    internal Task DetachAsync(string id, CancellationToken cancellation) => _network.DetachAsync(id, cancellation);

    /// <summary>
    /// Updates the hosts files of running containers that are linked to one that has just started, possibly with a new
    /// address.
    /// </summary>
    internal void RefreshLinksTo(Container target)
    {
        foreach (var container in _index.All.Where(other => other.State.IsRunning && other.Record.HostConfig.Links is { Count: > 0 }))
        {
            if (ContainerLinks.Read(container.Record.HostConfig.Links).Any(link => _index.TryGet(link.Target) == target))
            {
                _files.RefreshLinks(container.Record, container.Network);
            }
        }
    }

    /// <summary>Registers the new name of a running container in its networks.</summary>
    internal async Task RenameAsync(Container container)
    {
        if (container.Network is not { Endpoints.Length: > 0 } sandbox)
        {
            return;
        }

        var settings = ContainerNetworks.Of(container.Record);
        var names = sandbox.Endpoints.ToDictionary(
            endpoint => endpoint.NetworkId,
            endpoint =>
                ContainerNetworks.Names(container.Record, settings.GetValueOrDefault(endpoint.NetworkName) ?? new EndpointSettings())
        );
        container.Network = await _network.RenameAsync(container.Id, container.Record.Name, names, CancellationToken.None);
    }

    private static List<(string Name, string Id)> NetworksOf(Container container) =>
        container is { State.IsRunning: true, Network: { } sandbox }
            ? [.. sandbox.Endpoints.Select(one => (one.NetworkName, one.NetworkId))]
            : [];

    private NetworkRequest RequestOf(ContainerRecord record)
    {
        var (inside, host) = NetworkFiles.Upstream(NetworkFiles.WithDns(record.HostConfig, _options.Defaults));
        return new NetworkRequest(record.Id, record.Name, ContainerNetworks.Requests(record, _index.Get), PortRequests.Of(record))
        {
            NameServers = inside,
            HostNameServers = host,
            IsWithoutIPv6 = NetworkFiles.IsWithoutIPv6(record.HostConfig),
            Stack = Model.StackName.Of(record.Config.Labels),
        };
    }

    private static void CheckCanConnect(Container container, NetworkIdentity network)
    {
        if (container.Removing)
        {
            throw EngineException.Conflict(
                $"Container {container.Id} is marked for removal and cannot be connected or disconnected to the network"
            );
        }

        if (SharedNamespaces.ContainerOf(container.Record.HostConfig.NetworkMode) is not null)
        {
            throw EngineException.BadRequest(Shared);
        }

        if (network.Driver == "host" && container.Record.HostConfig.NetworkMode != "host")
        {
            throw EngineException.BadRequest("cannot connect container to host network - container must be created in host network mode");
        }

        var others = ContainerNetworks.Of(container.Record).Keys.Where(name => name != network.Name).ToList();
        if (others.Contains("host") || (network.Driver == "host" && others.Count > 0))
        {
            throw EngineException.BadRequest(Shared);
        }

        if (others.Contains("none") || (network.Driver == "null" && others.Count > 0))
        {
            throw EngineException.BadRequest(
                "container cannot be connected to multiple networks with one of the networks in private (none) mode"
            );
        }
    }

    private void Save(Container container, Dictionary<string, EndpointSettings?> networks)
    {
        var record = container.Record with { NetworkingConfig = new NetworkingConfig { EndpointsConfig = networks } };
        _store.Save(record);
        container.Record = record;
    }
}
