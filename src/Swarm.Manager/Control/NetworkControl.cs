using Swarm.Manager.Allocation;
using Swarm.Manager.Allocation.Networks;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>
/// Implements user requests that change the cluster's networks. Each call is one transaction; errors use Docker's
/// texts.
/// </summary>
public sealed class NetworkControl(IObjectStore store, IdSource ids)
{
    /// <summary>Creates the network and returns it with its addresses and VXLAN identifier.</summary>
    /// <param name="requested">The requested network, without id, VXLAN identifier and pools.</param>
    /// <exception cref="ControlException">The request was rejected.</exception>
    public Task<Network> CreateAsync(Network requested, CancellationToken cancellation)
    {
        NetworkValidation.Check(requested);
        return store.CommitAsync(
            view =>
            {
                if (view.Networks.FindByName(requested.Annotations.Name) is not null)
                {
                    throw NameTaken(requested);
                }

                if (requested.Ingress && NetworkNeeds.IngressOf(view) is { } present)
                {
                    throw ControlException.AlreadyExists($"ingress network ({present.Id}) is already present");
                }

                if (view.Cluster is not { NetworksCreated: > 0 } cluster)
                {
                    throw ControlException.FailedPrecondition(
                        "the swarm is still being initialized and has no ingress network yet, try again"
                    );
                }

                var network = PoolPlan.Complete(
                    requested with
                    {
                        Id = ids.NextId(),
                        Keys = KeyRotation.IsEncrypted(requested, cluster) ? KeyRotation.First(store.View.Now) : null,
                    },
                    cluster,
                    view,
                    out var problem
                ) ?? throw ControlException.Invalid(problem);
                var counted = cluster with { NetworksCreated = cluster.NetworksCreated + 1 };
                return (new StoreTransaction().Create(network).Update(counted), network);
            },
            () => NameTaken(requested),
            cancellation
        );
    }

    /// <returns>The removed network.</returns>
    /// <exception cref="ControlException">The network does not exist or is in use.</exception>
    public Task<Network> RemoveAsync(string idOrName, CancellationToken cancellation) =>
        store.CommitAsync(
            view =>
            {
                var network = view.Network(idOrName);
                EnsureUnused(view, network);
                return (new StoreTransaction().Delete(network), network);
            },
            nameTaken: null,
            cancellation
        );

    private static void EnsureUnused(StoreView view, Network network)
    {
        var services = view.Services.Where(one => !one.PendingDelete).ToList();
        if (network.Ingress)
        {
            if (services.Find(one => NetworkNeeds.NeedsIngress(one.Spec)) is { } dependent)
            {
                throw ControlException.FailedPrecondition(
                    $"ingress network cannot be removed because service {dependent.Id} depends on it"
                );
            }

            return;
        }

        if (services.Find(one => NetworkNeeds.Requested(one.Spec).Any(requested => requested.Target == network.Id)) is { } user)
        {
            throw ControlException.FailedPrecondition($"network {network.Id} is in use by service {user.Id}");
        }

        if (
            view.Tasks.FirstOrDefault(one =>
                one.DesiredState <= TaskState.Running
                && !one.Status.State.IsTerminal()
                && NetworkNeeds.Requested(one.Spec.Networks).Any(requested => requested.Target == network.Id)
            ) is
            { } task
        )
        {
            throw ControlException.FailedPrecondition($"network {network.Id} is in use by task {task.Id}");
        }

        if (RollbackNeeds.UserOf(view, spec => spec.Networks.Any(requested => requested.Target == network.Id)) is { } updating)
        {
            throw ControlException.FailedPrecondition(
                $"network {network.Id} is in use by service {updating.Id}, until its update has completed"
            );
        }
    }

    private static ControlException NameTaken(Network requested) =>
        new(409, $"network with name {requested.Annotations.Name} already exists");
}
