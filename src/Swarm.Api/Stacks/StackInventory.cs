using Swarm.Api.Services;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Inventory;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Stacks;

/// <summary>Selects what a deployment of one stack must know of the inventory.</summary>
internal sealed class StackInventory(StoreView view, string stack)
{
    private static readonly TableIndex<Service> ByWrittenSource = new(service =>
        service.Spec.Task.Container.Mounts.Where(mount => !mount.ReadOnly).Select(mount => Path.TrimEndingDirectorySeparator(mount.Source))
    );

    private readonly DataInventory _data = new(view);

    /// <param name="sources">The volumes and paths that the stack is to mount.</param>
    internal Wire.StackRecords Describe(string[] sources, string ownNodeId)
    {
        var deployed = view.ServicesOfStack(stack).Where(IsDeployed).ToList();
        var removed = Enumerable.Reverse(view.Cluster?.RemovedServices ?? []).Select(ServiceOf).Where(IsInStack).ToList();
        var mounted =
            from service in deployed.Concat(removed)
            from mount in service.Spec.Task.Container.Mounts
            select (Source: Path.TrimEndingDirectorySeparator(mount.Source), Service: service);
        var data = mounted.Concat(sources.OfType<string>().Select(source => (Source: source, Service: new Service())));
        var placed =
            from service in deployed
            from task in view.TasksOfService(service.Id).Where(task => VolumeMap.IsActive(task) && task.NodeId.Length > 0)
            select new Wire.PlacedService(task.ServiceName, NameOf(task.NodeId));
        var open = view.Nodes.Where(NodeHealth.TakesTasks).OrderBy(node => (node.Id != ownNodeId, node.Role != NodeRole.Manager));
        return new Wire.StackRecords(
            [.. removed.Select(service => ServiceWriter.Write(service.Spec))],
            [.. data.DistinctBy(one => one.Source).Select(one => Find(one.Source, one.Service)).OfType<Wire.StoredSource>()],
            [.. deployed.SelectMany(AnonymousOf)],
            [.. placed.Distinct()],
            [.. open.Select(node => NameOf(node.Id))],
            view.Cluster?.WaitsForVolumes == true
        )
        {
            TakesData = true,
            Kept = [.. view.Volumes.Where(volume => volume.Anonymous?.Stack == stack).Select(volume => volume.Name)],
            Foreign = [.. ForeignSources()],
        };
    }

    private IEnumerable<Wire.ForeignSource> ForeignSources() =>
        from service in view.Services.In(DataInventory.WithVolumes)
        where IsDeployed(service) && !IsInStack(service)
        from mount in service.Spec.Task.Container.Mounts
        let path = mount.VolumeLabels.GetValueOrDefault(ProjectLabels.Path, "")
        where !mount.ReadOnly && path.StartsWith("../", StringComparison.Ordinal)
        select new Wire.ForeignSource(path, mount.Source, service.Spec.Annotations.Name);

    private static Service ServiceOf(RemovedService removed) =>
        new()
        {
            Spec = new()
            {
                Annotations = removed.Annotations,
                Replicas = 1,
                Task = new() { Container = new() { Mounts = removed.Mounts } },
            },
        };

    private static bool IsDeployed(Service service) => service is { PendingDelete: false, Run: null };

    private bool IsInStack(Service service) => service.Spec.Annotations.Labels.GetValueOrDefault(StackName.Label) == stack;

    private Wire.StoredSource? Find(string source, Service user)
    {
        string[] nodes = [.. _data.HoldersOf(source, user).Select(NameOf)];
        if (nodes.Length == 0)
        {
            return null;
        }

        var writers = view.Services.In(ByWrittenSource)[source].Where(IsDeployed).Select(service => service.Spec.Annotations.Name);
        return new Wire.StoredSource(source, nodes, [.. writers]);
    }

    private IEnumerable<Wire.AnonymousVolume> AnonymousOf(Service service) =>
        from volume in AnonymousVolumes.Of(_data.Map, service)
        where service.Spec is { Mode: ServiceMode.Replicated, Replicas: <= 1 }
        select new Wire.AnonymousVolume(service.Spec.Annotations.Name, TerminalText.Printable(volume.Mount.Target), volume.Name);

    private string NameOf(string nodeId) => TerminalText.Printable(_data.Map.NameOfNode(nodeId));
}
