using Swarm.Manager.Control;
using Swarm.Model;
using Swarm.Simulation.World;
using Swarm.Store;

namespace Swarm.Simulation.Forecasts;

/// <summary>A user's command, which can be made on a copy of the state and on the real store.</summary>
internal sealed record Request(string Text, Func<IObjectStore, ServiceControl, Task> Make)
{
    internal string Command => Text.Split(' ')[0];

    internal static Request Create(ServiceSpec spec) =>
        new($"create {Describe(spec)}", (_, services) => services.CreateAsync(spec, default));

    internal static Request Update(ServiceSpec spec, string command = "update") => new($"{command} {Describe(spec)}", (store, services) =>
        {
            var service = store.View.Services.FindByName(spec.Annotations.Name)!;
            return services.UpdateAsync(service.Id, service.Meta.Version, spec, default);
        });

    internal static Request Deploy(StackRelease release) =>
        new($"deploy {string.Join("; ", release.Services.Select(Describe))}; removing {release.Removed.Count}", (_, services) =>
            services.Deployments.DeployAsync(release, default)
        );

    internal static Request Rebalance(string service, bool withVolumes) =>
        new($"rebalance {service}", (_, services) => services.RebalanceAsync(service, ServiceControl.MaxMoves, withVolumes, default));

    internal static Request Set(Machine machine, NodeAvailability availability) =>
        new($"{availability} {machine.Id}", (store, _) => new NodeControl(store).SetAvailabilityAsync(machine.Id, availability, default));

    internal static Request Label(Machine machine, string name, string value) => new($"label {machine.Id} {name}={value}", (store, _) =>
        {
            var node = store.View.Nodes.Find(machine.Id)!;
            var annotations = node.Spec.Annotations with { Labels = node.Spec.Annotations.Labels.SetItem(name, value) };
            return new NodeControl(store).UpdateAsync(node.Id, node.Meta.Version, node.Spec with { Annotations = annotations }, default);
        });

    internal static Request Remove(Machine machine) =>
        new($"remove {machine.Id}", (store, _) => new NodeControl(store).RemoveAsync(machine.Id, force: true, default));

    private static string Describe(ServiceSpec spec) =>
        $"{spec.Annotations.Name} x{spec.Replicas} {spec.Task.Container.Image} {spec.Task.Reservations?.MemoryBytes >> 20} MiB "
        + $"{spec.Update?.Order} by {spec.Update?.Parallelism} {string.Concat(spec.Task.Placement.Constraints)}";
}
