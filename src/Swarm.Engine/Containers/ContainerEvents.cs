using System.Collections.Immutable;
using Swarm.Engine.Records;
using Swarm.Images.Events;

namespace Swarm.Engine.Containers;

/// <summary>Publishes the events of containers, and of the networks and volumes that they use.</summary>
internal sealed class ContainerEvents(EventBus events, IContainerNetwork network)
{
    /// <summary>Publishes an event of a container with its labels, name and image.</summary>
    public void Publish(Container container, string action, params ReadOnlySpan<(string Name, string Value)> more)
    {
        var attributes = new Dictionary<string, string>(container.Record.Config.Labels ?? [])
        {
            ["image"] = container.Record.Config.Image ?? "",
            ["name"] = container.Record.Name,
        };
        foreach (var (name, value) in more)
        {
            attributes[name] = value;
        }

        events.Publish("container", action, container.Id, attributes.ToImmutableDictionary());
    }

    /// <summary>Publishes that a run connects to its networks and mounts its volumes, or the reverse.</summary>
    public void PublishConnections(Container container, bool begins)
    {
        foreach (var name in ContainerNetworks.Of(container.Record).Keys)
        {
            var endpoint = container.Network?.Endpoints.FirstOrDefault(e => e.NetworkName == name);
            PublishConnection(container, begins, name, endpoint?.NetworkId);
        }

        foreach (var mount in container.Record.Mounts.Where(m => m.Kind == MountKind.Volume))
        {
            events.Publish(
                "volume",
                begins ? "mount" : "unmount",
                mount.Name,
                begins
                    ? new Dictionary<string, string>
                    {
                        ["container"] = container.Id,
                        ["destination"] = mount.Destination,
                        ["driver"] = "local",
                        ["propagation"] = mount.Propagation,
                        ["read/write"] = mount.ReadOnly ? "false" : "true",
                    }
                    : new Dictionary<string, string> { ["container"] = container.Id, ["driver"] = "local" }
            );
        }
    }

    /// <param name="networkId">`null` if only the name is known.</param>
    public void PublishConnection(Container container, bool begins, string name, string? networkId)
    {
        var found = network.Find(networkId ?? name);
        events.Publish(
            "network",
            begins ? "connect" : "disconnect",
            found?.Id ?? networkId ?? "",
            new Dictionary<string, string>
            {
                ["container"] = container.Id,
                ["name"] = name,
                ["type"] = found?.Driver ?? "bridge",
            }
        );
    }
}
