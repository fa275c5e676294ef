using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>
/// The requirements of a task that the filters check. They are the same for all tasks of a service with the same spec.
/// </summary>
internal sealed record TaskNeeds(SwarmTask Task)
{
    /// <summary>
    /// Placement constraints, or <c>null</c> if they cannot be parsed, in which case no node is suitable.
    /// </summary>
    internal ImmutableArray<Constraint>? Constraints { get; } = Constraint.Parse(Task.Spec.Placement.Constraints, out _);

    internal Resources Reservations { get; } = Task.Spec.Reservations ?? new Resources();

    /// <summary>
    /// Volume and log drivers that the node must have. The kinds are those of <see cref="EnginePlugin.Type"/>.
    /// </summary>
    internal ImmutableArray<(string Kind, string Name)> Drivers { get; } =
    [
        .. Task
            .Spec.Container.Mounts.Where(mount => mount is { Type: MountType.Volume, VolumeDriver.Name.Length: > 0 })
            .Select(mount => ("Volume", mount.VolumeDriver!.Name)),
        .. Task.Spec.LogDriver is { Name: { Length: > 0 } log } && log != "none" ? [("Log", log)] : ImmutableArray<(string, string)>.Empty,
    ];

    internal BindHome? Home { get; private init; }

    /// <summary>The task's data from before a restore. It runs only where that has been found.</summary>
    internal ImmutableArray<AwaitedData> Awaited { get; private init; } = [];

    /// <summary>Whether the task must run with data that the cluster cannot move.</summary>
    internal bool HasFixedData => Home is not null || !Awaited.IsEmpty;

    /// <summary>Returns the needs of this very task, which include the node with its data.</summary>
    internal static TaskNeeds Of(StoreView view, SwarmTask task) =>
        new(task) { Home = BindHome.Of(view, task), Awaited = AwaitedBy(view, task) };

    internal static ImmutableArray<AwaitedData> AwaitedBy(StoreView view, SwarmTask task) =>
        view.Cluster?.AwaitedData.RemoveAll(data => !data.IsFor(task)) ?? [];

    /// <summary>Data that has not been found says nothing about where the task's volumes belong.</summary>
    internal TaskNeeds WithoutLostData() => this with { Awaited = Awaited.RemoveAll(data => data.NodeId.Length == 0) };
}
