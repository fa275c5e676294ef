using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Alerts;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Simulation.World;

/// <summary>Changes services and nodes through the same code as the API, so that it is refused what a user is refused.</summary>
internal sealed class Operator(SimulatedCluster world)
{
    private readonly ServiceControl _services = new(world.Store, new IdSource(world.Random), world.RequestClock);
    private readonly PayloadControl _secrets = new(world.Store, new IdSource(world.Random), PayloadKind.Secret);
    private readonly NodeControl _nodes = new(world.Store);

    internal static ServiceSpec WithImage(ServiceSpec spec, string image) =>
        spec with
        {
            Task = spec.Task with { Container = spec.Task.Container with { Image = image } },
        };

    internal static ServiceSpec WithConstraint(ServiceSpec spec, params string[] constraints) =>
        spec with
        {
            Task = spec.Task with { Placement = spec.Task.Placement with { Constraints = [.. constraints] } },
        };

    internal static ServiceSpec WithLabel(ServiceSpec spec, string name, string value) =>
        spec with
        {
            Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.SetItem(name, value) },
        };

    /// <summary>Creates a secret, and returns the spec with it as its only one.</summary>
    internal ServiceSpec WithSecret(ServiceSpec spec, string name)
    {
        CreateSecret(name, "\u0001");
        var reference = new FileReference
        {
            Id = name,
            Name = name,
            TargetPath = "key",
        };
        return spec with { Task = spec.Task with { Container = spec.Task.Container with { Secrets = [reference] } } };
    }

    internal void CreateSecret(string name, string content)
    {
        var secret = new Secret
        {
            Id = name,
            Annotations = new Annotations { Name = name },
            Data = System.Text.Encoding.UTF8.GetBytes(content),
        };
        world.Call(() => world.Write(new StoreTransaction().Create(secret)));
    }

    internal Service Service(string name) => world.Store.View.Services.FindByName(name)!;

    internal void Create(ServiceSpec spec) => Request(() => _services.CreateAsync(spec, default));

    internal void Update(string name, Func<ServiceSpec, ServiceSpec> change, long? version = null)
    {
        var spec = change(Service(name).Spec);
        Request(() => _services.UpdateAsync(name, version ?? Service(name).Meta.Version, spec, default));
    }

    internal void RollBack(string name, int? revision = null) =>
        Request(() => _services.RollbackAsync(name, Service(name).Meta.Version, revision, default));

    internal void Promote(string name) => Request(() => _services.PromoteAsync(name, Service(name).Meta.Version, default));

    /// <summary>Returns <c>null</c> if nothing changes.</summary>
    internal Deployment? Deploy(StackRelease release) => Request(() => _services.Deployments.DeployAsync(release, default));

    internal Deployment RollBackStack(string stack, int? to = null, int? number = null) =>
        Request(() => _services.Deployments.RollBackAsync(stack, new(number, to), message: "", stopsJobs: false, default));

    internal void Remove(string name) => Request(() => _services.RemoveAsync(name, default));

    internal void AddReceiver(string name, string kind) =>
        SetAlerts(alerts => alerts.AddAsync(name, kind, $"http://{name}.invalid/topic", default));

    internal void SetAlerts(Func<AlertControl, Task> request) => Request(() => request(new AlertControl(world.Store, world.RequestClock)));

    internal void RemoveSecret(string name) => Request(() => _secrets.RemoveAsync(name, default));

    internal void RemoveNode(Machine machine) => Request(() => _nodes.RemoveAsync(machine.Id, force: true, default));

    internal void Set(Machine machine, NodeAvailability availability) => Change(machine, spec => spec with { Availability = availability });

    internal void Label(Machine machine, string name, string value) =>
        Change(machine, spec =>
            spec with
            {
                Annotations = spec.Annotations with { Labels = spec.Annotations.Labels.SetItem(name, value) },
            }
        );

    internal void Rebalance(string name, int budget = ServiceControl.MaxMoves) =>
        Request(() => _services.RebalanceAsync(name, budget, withVolumes: false, default));

    internal void Change(Machine machine, Func<NodeSpec, NodeSpec> change) =>
        Request(() =>
        {
            var node = world.Store.View.Nodes.Find(machine.Id)!;
            return _nodes.UpdateAsync(node.Id, node.Meta.Version, change(node.Spec), default);
        });

    internal T Request<T>(Func<Task<T>> request)
    {
        Task<T>? ended = null;
        Request(Task () => ended = request());
        return ended!.Result;
    }

    /// <summary>The shared store commits at once, so a request has ended when its call returns.</summary>
    private void Request(Func<Task> request) =>
        world.Call(() =>
        {
            request().GetAwaiter().GetResult();
            world.OnCommit();
        });
}
