using System.Collections.Immutable;
using System.Net;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Allocation;

// Network attachments of tasks, of standalone containers and of nodes.
internal sealed partial class AllocationLoop
{
    private void Allocate(SwarmTask task, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        if (!AddressClaims.Waits(task))
        {
            return;
        }

        if (task.Spec.Attached is { } container)
        {
            Attach(task, container, view, batch, now);
            return;
        }

        if (view.Services.Find(task.ServiceId) is not { } service)
        {
            return;
        }

        // Allocate the service first: its name must resolve before its tasks run. Null means that it did not fit into
        // the batch, so the task will not either.
        if (AllocateEndpoint(service, view, batch) is not { } problem)
        {
            return;
        }

        var wanted = NetworkNeeds.Requested(task.Spec.Networks).ToList();
        if (NetworkNeeds.NeedsIngress(service.Spec) && NetworkNeeds.IngressOf(view) is { } ingress)
        {
            wanted.Add(new NetworkAttachmentConfig { Target = ingress.Id });
        }

        if (!HasRoom(batch, 1, wanted.Select(network => network.Target)))
        {
            return;
        }

        if (problem.Length > 0)
        {
            // The service may next wait for something else, which the task must then show.
            WaitFor(service.Id, AddressTurn.KeyOf(task));
            SetPendingReason(task, problem, batch);
        }
        else if (AssignAttachments(task, wanted, [], view, out problem) is { } attachments)
        {
            batch.Update(Pending(task, service, view.TimeOfDay(now)) with { Networks = attachments });
        }
        else if (UnplacedTasks.AheadOf(view, task) is { Status: var ahead })
        {
            var waiting = UnplacedTasks.WithoutAddresses(Pending(task, service, view.TimeOfDay(now)));
            batch.Update(waiting with { Status = waiting.Status with { Obstacle = ahead.Obstacle, Error = ahead.Error } });
        }
        else
        {
            SetPendingReason(task, problem, batch);
        }
    }

    private static SwarmTask Pending(SwarmTask task, Service service, DateTimeOffset timeOfDay)
    {
        // A task that keeps an earlier spec brings its own.
        var hostPorts = task.Status.HostPorts.IsEmpty ? HostPorts.Of(service.Spec) : task.Status.HostPorts;
        return task with
        {
            GuardedPorts = GuardedPorts.Among(hostPorts, service),
            Status = task.Status with
            {
                State = TaskState.Pending,
                Timestamp = timeOfDay,
                Message = "pending task scheduling",
                Error = "",
                Obstacle = TaskObstacle.None,
                HostPorts = hostPorts,
            },
        };
    }

    /// <summary>
    /// Attaches a standalone container at once, since it already exists and is waiting, or rejects it with the reason.
    /// </summary>
    private void Attach(SwarmTask task, AttachedContainer container, StoreView view, ChangeBatch batch, DateTimeOffset now)
    {
        var wanted = NetworkNeeds.Requested(task.Spec.Networks).ToList();
        if (!HasRoom(batch, 1, wanted.Select(network => network.Target)))
        {
            return;
        }

        var attachments = AssignAttachments(task, wanted, [.. container.Asked.Select(IPAddress.Parse)], view, out var problem);
        batch.Update(
            task with
            {
                Networks = attachments ?? [],
                Status = task.Status with
                {
                    State = attachments is null ? TaskState.Rejected : TaskState.Running,
                    Timestamp = view.TimeOfDay(now),
                    Message = attachments is null ? "not attached" : "attached",
                    Error = TaskText.Cut(problem),
                },
            }
        );
    }

    private ImmutableArray<NetworkAttachment>? AssignAttachments(
        SwarmTask task,
        List<NetworkAttachmentConfig> wanted,
        ImmutableArray<IPAddress> requested,
        StoreView view,
        out string problem
    )
    {
        var attachments = ImmutableArray.CreateBuilder<NetworkAttachment>(wanted.Count);
        foreach (var network in wanted)
        {
            if (view.Networks.Find(network.Target) is { IsNodeLocal: true })
            {
                attachments.Add(new NetworkAttachment { NetworkId = network.Target, Aliases = network.Aliases });
                continue;
            }

            if (view.Networks.Find(network.Target) is null || _ledger.Find(network.Target) is not { } ipam)
            {
                _ledger.Undo(task.Id);
                problem = $"network {network.Target} not found";
                return null;
            }

            if (_ledger.Take(ipam, task.Id, requested) is not { } addresses)
            {
                _ledger.Undo(task.Id);
                WaitFor(network.Target, AddressTurn.KeyOf(task));
                problem = requested.IsEmpty
                    ? ipam.Exhausted
                    : $"address {string.Join(", ", requested)} is in use or outside network {ipam.Network.Annotations.Name}";
                return null;
            }

            attachments.Add(
                new NetworkAttachment
                {
                    NetworkId = network.Target,
                    Addresses = addresses,
                    Aliases = network.Aliases,
                }
            );
        }

        _touched.UnionWith(wanted.Select(network => network.Target));
        problem = "";
        return attachments.ToImmutable();
    }

    private static void SetPendingReason(SwarmTask task, string problem, ChangeBatch batch)
    {
        problem = TaskText.Cut(problem);
        if (task.Status.Error != problem || task.Status.Obstacle != TaskObstacle.Allocation)
        {
            var status = task.Status with { Message = "pending allocation", Error = problem, Obstacle = TaskObstacle.Allocation };
            batch.Update(UnplacedTasks.WithoutRoom(task) with { Status = status });
        }
    }

    private void Allocate(Node node, StoreView view, ChangeBatch batch)
    {
        var ingress = NetworkNeeds.IngressOf(view);
        var has = node.Networks.Where(attachment => attachment.NetworkId == ingress?.Id).ToImmutableArray();
        if (ingress is not null && has.IsEmpty && _ledger.Find(ingress.Id) is { } ipam)
        {
            if (!HasRoom(batch, 1, [ingress.Id]))
            {
                return;
            }

            if (_ledger.Take(ipam, node.Id, []) is { } addresses)
            {
                _touched.Add(ingress.Id);
                has = [new NetworkAttachment { NetworkId = ingress.Id, Addresses = addresses }];
            }
            else
            {
                WaitFor(ingress.Id, node.Id);
            }
        }

        if (has.Length != node.Networks.Length || !has.SequenceEqual(node.Networks))
        {
            batch.Update(node with { Networks = has });
        }
    }

    /// <summary>
    /// Creates the ingress network for clusters founded by versions that did not create one. If a user has removed the
    /// network, it is not created again.
    /// </summary>
    private void CreateIngress(Cluster cluster, StoreView view, ChangeBatch batch)
    {
        if (!batch.HasRoom(2))
        {
            return;
        }

        string id;
        lock (random)
        {
            id = Ids.New(random);
        }

        if (NetworkNeeds.IngressOf(view) is null && PoolPlan.Ingress(id, cluster, view) is { } created)
        {
            batch.Create(created);
        }

        batch.Update(cluster with { NetworksCreated = 1 });
    }
}
