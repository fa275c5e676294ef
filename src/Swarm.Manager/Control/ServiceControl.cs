using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Rebalancing;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Features.Volumes.Moves;
using Swarm.Manager.History;
using Swarm.Manager.Migrations;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>
/// Implements user requests that change services. Each call is one transaction; errors use Docker's texts.
/// </summary>
/// <param name="store">This manager's store.</param>
/// <param name="localNetwork">
/// Returns the full name of the node-local network that a user refers to, or <c>null</c> if there is none.
/// </param>
public sealed class ServiceControl(IObjectStore store, IdSource ids, TimeProvider time, Func<string, string?>? localNetwork = null)
{
    /// <summary>Maximum number of tasks moved by one rebalance, which is a single transaction.</summary>
    public const int MaxMoves = StoreTransaction.MaxChanges;

    /// <summary>Says what is behind the sources of mounts. A control without it takes each for a node's own data.</summary>
    public ClusterPaths? Paths { get; init; }

    private string Author { get; init; } = "";

    /// <summary>Whether the caller checks the neighbours of sites, after all changes of a deployment.</summary>
    private bool IsInDeployment { get; init; }

    /// <summary>Makes the same checks as this control.</summary>
    public DeploymentControl Deployments => new(store, ids, time, Author, copy => new(copy, ids, time, localNetwork) { Paths = Paths });

    /// <summary>Returns a control whose new revisions name this caller.</summary>
    public ServiceControl For(string author) =>
        new(store, ids, time, localNetwork) { Author = TerminalText.Printable(author), Paths = Paths };

    /// <summary>Returns the same control for another store, such as the copy of a dry run.</summary>
    public ServiceControl On(IObjectStore other) => new(other, ids, time, localNetwork) { Author = Author, Paths = Paths };

    /// <summary>Returns a control for a rehearsal, which must end with <see cref="AccessRules.EnsureNoOpenNeighbour"/>.</summary>
    public ServiceControl InDeployment() =>
        new(store, ids, time, localNetwork)
        {
            Author = Author,
            Paths = Paths,
            IsInDeployment = true,
        };

    /// <summary>Creates the service and returns it. A service without a name gets one.</summary>
    /// <exception cref="ControlException">The request was rejected.</exception>
    public async Task<Service> CreateAsync(ServiceSpec spec, CancellationToken cancellation)
    {
        if (spec.Annotations.Name.Length == 0)
        {
            spec = spec with { Annotations = spec.Annotations with { Name = NameSuggestion.Next(ids) } };
        }

        ServiceValidation.Check(spec);
        await CheckReplicasAsync(spec, idOrName: null, cancellation);
        return await store.CommitAsync(
            view =>
            {
                ServiceWrites.EnsureFree(view, spec);
                var service = ServiceWrites.Created(view, Resolve(view, spec, before: null), ids, Author);
                CheckNeighbours(view, spec, current: null);
                var created = GuardedEntrances.Record(view, service, new StoreTransaction().Create(service));
                return (Inheritance.VolumesOf(view, service).Aggregate(created, (all, volume) => all.Update(volume)), service);
            },
            () => ServiceWrites.NameTaken(spec),
            cancellation,
            readsOtherObjects: References.Any(spec)
        );
    }

    /// <param name="version">The service version on which the user based the request.</param>
    /// <exception cref="ControlException">
    /// The request was rejected, for example with <c>update out of sequence</c> if the service has changed.
    /// </exception>
    /// <param name="fromPrevious">
    /// Takes registry credentials that are missing in the spec from the previous spec instead of the current one.
    /// </param>
    public async Task UpdateAsync(
        string idOrName,
        long version,
        ServiceSpec asked,
        CancellationToken cancellation,
        bool fromPrevious = false
    )
    {
        await CheckReplicasAsync(asked, idOrName, cancellation);
        await store.CommitAsync(
            view =>
            {
                var service = OlderServices.Adopted(view.Service(idOrName));
                if (service.Run is not null)
                {
                    throw ControlException.FailedPrecondition($"{service.UniqueName} is a command of `service run`, and cannot be updated");
                }

                var spec = WithAuth(
                    Resolve(view, asked, service.Spec),
                    fromPrevious
                        ? WayBack.Of(service)?.Spec
                            ?? throw new ControlException(400, "rpc error: code = Unknown desc = service does not have a previous spec")
                        : service.Spec
                );
                ServiceValidation.Check(spec);
                ServiceWrites.EnsureUpdatable(service.Spec, spec);
                EnsureVersion(service, version);
                var updated = ServiceWrites.Updated(view, service, spec, Author);
                CheckNeighbours(view, spec, service.Spec);
                return (GuardedEntrances.Record(view, updated, new StoreTransaction().Update(updated)), updated);
            },
            nameTaken: null,
            cancellation
        );
    }

    /// <summary>Returns the service to its previous spec.</summary>
    /// <exception cref="ControlException">
    /// The request was rejected, for example because there is no previous spec.
    /// </exception>
    public Task RollbackAsync(string idOrName, long version, CancellationToken cancellation) =>
        RollbackAsync(idOrName, version, revision: null, cancellation);

    /// <param name="revision">The revision to return to, or <c>null</c> for the previous spec.</param>
    public Task RollbackAsync(string idOrName, long version, int? revision, CancellationToken cancellation) =>
        ChangeAsync(
            idOrName,
            version,
            (view, service) =>
            {
                var target = RollbackTarget.Of(service, revision);
                RollbackTarget.Check(view, service, target.Spec);
                return Revisions.Return(service, target.Spec, new() { To = target.Revision }, store.View.Now);
            },
            cancellation
        );

    /// <summary>Undoes a request that has changed nothing, which only needs the version to be checked.</summary>
    public async Task KeepAsync(string idOrName, long version, CancellationToken cancellation) =>
        EnsureVersion((await store.ReadAsync(cancellation)).Service(idOrName), version);

    /// <summary>Lets an update go beyond its canaries.</summary>
    public Task PromoteAsync(string idOrName, long version, CancellationToken cancellation) =>
        ChangeAsync(
            idOrName,
            version,
            (view, service) =>
            {
                if (service.Update?.Phase != UpdatePhase.Holding)
                {
                    var state = RollingUpdate.Unfinished(service) ?? "no update is in progress";
                    throw ControlException.FailedPrecondition(
                        $"service {service.UniqueName} has no canary that is ready for promotion: {state}"
                    );
                }

                var canaries = view.TasksOfService(service.Id).Where(task => task.Revision == service.History.Current);
                if (!canaries.Any(task => task is { DesiredState: TaskState.Running, Status.IsUp: true }))
                {
                    throw ControlException.FailedPrecondition(
                        $"service {service.UniqueName} has no canary that runs: swarm service ps {service.UniqueName} shows its tasks"
                    );
                }

                return service.With(Canary.Released(service.Update, store.View.Now) with { IsPromoted = true });
            },
            cancellation
        );

    /// <summary>
    /// Marks the running tasks that must move for an even distribution over the nodes. The orchestrator replaces them start-first with
    /// the parallelism of the service's updates. If moves can make room for a task that waits for its only node, it makes those instead.
    /// The nodes of the result are those of the plan, and a forecast says which the scheduler will choose.
    /// </summary>
    /// <param name="budget">Maximum number of tasks to move, from 1 to <see cref="MaxMoves"/>.</param>
    /// <param name="withVolumes">Whether tasks that have volumes to themselves move too. Their data moves with them.</param>
    /// <exception cref="ControlException">
    /// The service is not replicated or is being updated, no room can be made for its task, or the budget is out of range.
    /// </exception>
    public Task<IReadOnlyList<TaskMove>> RebalanceAsync(string idOrName, int budget, bool withVolumes, CancellationToken cancellation)
    {
        if (budget is < 1 or > MaxMoves)
        {
            throw ControlException.Invalid($"invalid budget {budget}: must be between 1 and {MaxMoves}");
        }

        return store.CommitAsync(
            view =>
            {
                var moves = PlanMoves(view, view.Service(idOrName), budget, withVolumes);
                var transaction = new StoreTransaction();
                var volumes = new VolumeMap(view);
                foreach (var record in moves.SelectMany(move => Begin(move, volumes)).DistinctBy(record => record.Id))
                {
                    transaction.Update(record);
                }

                return (transaction, moves);
            },
            nameTaken: null,
            cancellation
        );
    }

    /// <summary>
    /// Marks the service as deleted, which hides it from users and frees its name at once. The control loops stop its
    /// tasks and then remove the record.
    /// </summary>
    /// <exception cref="ControlException">The service does not exist.</exception>
    public async Task RemoveAsync(string idOrName, CancellationToken cancellation)
    {
        try
        {
            await CommitAsync(view => Removed(view).Aggregate(Remember(view), Mark));
        }
        catch (ControlException e) when (e.Status == 413)
        {
            // These records do not fit into one transaction. The service goes last, so that the request can be repeated.
            // Its name may pass to another service meanwhile.
            idOrName = store.View.Service(idOrName).Id;
            await CommitAsync(Remember);
            foreach (var id in Removed(store.View).SkipLast(1).Select(run => run.Id).ToList())
            {
                await CommitAsync(view => Removed(view).Where(run => run.Id == id).Aggregate(new StoreTransaction(), Mark));
            }

            await CommitAsync(view => Removed(view).Aggregate(new StoreTransaction(), Mark));
        }

        Task CommitAsync(Func<StoreView, StoreTransaction> decide) =>
            store.CommitAsync(view => (decide(view), true), nameTaken: null, cancellation);

        StoreTransaction Remember(StoreView view) => RemovedServices.Record(view, view.Service(idOrName));

        // Its commands would keep its networks and secrets in use.
        IEnumerable<Service> Removed(StoreView view) =>
            view.RunsOf(view.Service(idOrName).Id).Where(run => !run.PendingDelete).Append(view.Service(idOrName));

        static StoreTransaction Mark(StoreTransaction transaction, Service service) =>
            transaction.Update(service with { PendingDelete = true });
    }

    private static IReadOnlyList<TaskMove> PlanMoves(StoreView view, Service service, int budget, bool withVolumes)
    {
        var room = new RoomPlan(view, service, budget);
        if (room.Moves.Count > 0)
        {
            return room.Moves;
        }

        var refusal = RefusalToSpread(service);
        var moves = refusal is null ? RebalancePlan.Of(view, service, budget, view.Now, withVolumes) : [];
        if (moves.Count == 0 && room.Obstacle is { } obstacle)
        {
            throw ControlException.FailedPrecondition(obstacle);
        }

        if (refusal is not null)
        {
            throw refusal;
        }

        return moves;
    }

    private static ControlException? RefusalToSpread(Service service) =>
        service switch
        {
            { Spec.Mode: not ServiceMode.Replicated } => ControlException.Invalid(
                $"service {service.Id} is not replicated: only replicated services can be rebalanced"
            ),
            { UpdateStatus.State: UpdateState.Updating or UpdateState.RollbackStarted } => ControlException.FailedPrecondition(
                $"service {service.Id} is being updated: rebalance it after the update"
            ),
            _ when RollingUpdate.Unfinished(service) is { } pause => ControlException.FailedPrecondition(
                $"service {service.Id} must be updated or rolled back first: {pause}"
            ),
            _ => null,
        };

    /// <param name="idOrName">The service that gets the spec, or <c>null</c> if it is new.</param>
    private async Task CheckReplicasAsync(ServiceSpec spec, string? idOrName, CancellationToken cancellation)
    {
        if (VolumeSharing.SplitsOf(spec).Any())
        {
            var view = await store.ReadAsync(cancellation);
            await VolumeSharing.CheckAsync(view, spec, idOrName is null ? null : view.Service(idOrName), Paths, cancellation);
        }
    }

    private void CheckNeighbours(StoreView view, ServiceSpec spec, ServiceSpec? current)
    {
        if (!IsInDeployment)
        {
            AccessRules.EnsureNoOpenNeighbour(view, spec, current);
        }
    }

    private ServiceSpec Resolve(StoreView view, ServiceSpec asked, ServiceSpec? before) =>
        CertificateMounts.Resolve(view, ServiceNetworks.Resolve(view, asked, localNetwork), before);

    private IEnumerable<IStoreObject> Begin(TaskMove move, VolumeMap volumes) =>
        volumes.Of(move.Task) is [var volume, ..]
            ? VolumeControl.Move(volumes, volume, move.ToNodeId, store.View.Now)
            : new[] { move.Task with { IsRelocating = true, IsProvisional = false } };

    private Task<Service> ChangeAsync(
        string idOrName,
        long version,
        Func<StoreView, Service, Service> change,
        CancellationToken cancellation
    ) =>
        store.CommitAsync(
            view =>
            {
                var service = OlderServices.Adopted(view.Service(idOrName));
                var changed = change(view, service);
                EnsureVersion(service, version);
                return (GuardedEntrances.Record(view, changed, new StoreTransaction().Update(changed)), changed);
            },
            nameTaken: null,
            cancellation
        );

    private static void EnsureVersion(Service service, long version)
    {
        var (oldest, latest) = (service.History.BaseVersion, service.Meta.Version);
        if (oldest <= service.SpecVersion || version < oldest || version > latest)
        {
            Commits.EnsureVersion(latest, version);
        }
    }

    private static ServiceSpec WithAuth(ServiceSpec spec, ServiceSpec before) =>
        spec.Task.Container.RegistryAuth.Length > 0
            ? spec
            : spec with
            {
                Task = spec.Task with { Container = spec.Task.Container with { RegistryAuth = before.Task.Container.RegistryAuth } },
            };
}
