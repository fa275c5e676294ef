using Microsoft.Extensions.Time.Testing;
using Swarm.Manager.Allocation;
using Swarm.Manager.Control;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Forecasts.Rehearsals;
using Swarm.Manager.Orchestration;
using Swarm.Manager.Scheduling;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Tests.Forecasts;

/// <summary>Nodes with 1 GiB each, on which services can be started and requests tried.</summary>
internal sealed class ForecastCluster
{
    private readonly ServiceControl _services;

    internal ForecastCluster(params string[] nodes)
    {
        var random = new Random(1);
        Loops = new(
            new FakeTimeProvider(),
            new OrchestrationLoop(random),
            new AllocationLoop(random),
            new SchedulingLoop(),
            new AnonymousVolumeLoop(),
            new IdealLocator()
        );
        _services = new(Loops.Store, new(random), Loops.Time);
        Loops.Write(transaction => transaction.Create(new Cluster { Id = "cluster", WaitsForVolumes = true }));
        Array.ForEach(nodes, id => Loops.Node(id));
    }

    internal LoopDriver Loops { get; }

    internal static ServiceSpec Spec(string name, ulong replicas, params Mount[] mounts) =>
        new()
        {
            Annotations = new() { Name = name },
            Replicas = replicas,
            Task = new()
            {
                Container = new() { Image = "image:1", Mounts = [.. mounts] },
            },
        };

    internal static Func<IObjectStore, Task> Drain(string nodeId) =>
        store => new NodeControl(store).SetAvailabilityAsync(nodeId, NodeAvailability.Drain, default);

    internal Func<IObjectStore, Task> Create(ServiceSpec spec) => store => _services.On(store).CreateAsync(spec, default);

    /// <summary>Gives the service another image.</summary>
    internal Func<IObjectStore, Task> Update(string name) =>
        Update(name, spec => spec with { Task = spec.Task with { Container = spec.Task.Container with { Image = "image:2" } } });

    internal Func<IObjectStore, Task> Update(string name, Func<ServiceSpec, ServiceSpec> change) =>
        store =>
        {
            var service = store.View.Services.FindByName(name)!;
            return _services.On(store).UpdateAsync(name, service.Meta.Version, change(service.Spec), default);
        };

    internal Task<Forecast> TryAsync(Func<IObjectStore, Task> request, long maxWork = Forecaster.MaxWork) =>
        Forecaster.RunAsync(Loops.View, request, maxWork, default);

    /// <summary>Creates the service, and lets its tasks run.</summary>
    /// <param name="anonymous">The target of a volume that the image declares.</param>
    internal async Task StartAsync(ServiceSpec spec, string? anonymous = null)
    {
        await Create(spec)(Loops.Store);
        Loops.Settle();
        foreach (var task in Loops.View.Tasks.Where(task => task.Status.State == TaskState.Assigned))
        {
            var container = new ContainerStatus
            {
                AnonymousMounts = anonymous is null ? "" : KeptVolumes.Format([($"{task.ServiceName}_{task.Slot:x12}", anonymous)]),
            };
            var status = task.Status with { State = TaskState.Running, Container = container };
            Loops.Write(transaction => transaction.Update(task with { Status = status }));
        }

        Loops.Settle();
    }

    internal List<string> LinesOf(Forecast forecast) => [.. new ForecastText(Loops.View).LinesOf(forecast).Select(line => line.Text)];
}
