using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Migrations;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Rpc.Dispatch;
using Swarm.Store;

namespace Swarm.Simulation.World;

/// <summary>Simulates users who change services and nodes, and random faults, all driven by the seed.</summary>
/// <param name="scenario">The kind of workload.</param>
public sealed class Workload(SimulatedCluster world, Scenario scenario)
{
    private const int MaxServices = 4;
    private const int Zones = 3;
    private readonly RandomServices _services = new(world, scenario);
    private readonly List<string> _log = [];
    private int _made;

    /// <summary>The executed actions, for failure reports.</summary>
    public IReadOnlyList<string> Log => _log;

    public void Step()
    {
        var random = world.Random;
        var machine = world.Machines[random.Next(world.Machines.Count)];
        if (scenario == Scenario.Networks && random.Next(5) == 0)
        {
            Containers(machine);
            return;
        }

        switch (
            random.Next(
                scenario switch
                {
                    Scenario.Crowded => 19,
                    Scenario.Volumes => 36,
                    _ => 16,
                }
            )
        )
        {
            case <= 3 or >= 24 when scenario == Scenario.Volumes:
                new VolumeWorkload(world, Do).Step(machine);
                break;
            case >= 16 when scenario == Scenario.Volumes:
                // Data only moves between nodes that work.
                Do($"healing of {machine.Id}", machine.Heal);
                SetAvailability(machine, NodeAvailability.Active);
                Lead(random.Next(3));
                break;
            case 0 or 1:
                CreateService();
                break;
            case 2 or 3:
                Change("scale", service => service with { Spec = service.Spec with { Replicas = (ulong)random.Next(0, 9) } });
                break;
            case 4:
                Change("update", service =>
                    service with
                    {
                        Spec =
                            scenario == Scenario.Networks && random.Next(2) == 0
                                ? _services.WithNetworks(service.Spec)
                                : service.Spec with
                                {
                                    Task = service.Spec.Task with
                                    {
                                        Container = service.Spec.Task.Container with { Image = $"image:{random.Next(1000)}" },
                                    },
                                },
                    }
                );
                break;
            case 5:
                RemoveService();
                break;
            case 6 or 7:
                SetAvailability(machine, (NodeAvailability)random.Next(3));
                break;
            case 8:
                Do($"power cut on {machine.Id}", () => machine.PowerCut(losesUnsynced: random.Next(2) == 0));
                break;
            case 9:
                Do($"restart of the daemon on {machine.Id}", () =>
                {
                    machine.StopDaemon();
                    machine.Start();
                });
                break;
            case 10:
                Do($"cut of {machine.Id}", machine.Link.Cut);
                break;
            case 11:
                Do($"stall of {machine.Id}", machine.Link.Stall);
                break;
            case 12:
                Lead(random.Next(-1, 3));
                break;
            case 13 or 14:
                Do($"kill of a container on {machine.Id}", () =>
                {
                    var running = machine.Executor.Running.ToList();
                    if (running.Count > 0)
                    {
                        machine.Executor.Kill(running[random.Next(running.Count)], random.Next(2));
                    }
                });
                break;
            case 16 or 17:
                Rebalance();
                break;
            case 18:
                Relabel(machine);
                break;
            default:
                Do($"healing of {machine.Id}", machine.Heal);
                break;
        }
    }

    /// <summary>Ends all faults and reactivates drained nodes, so that there is capacity for everything.</summary>
    public void HealAll()
    {
        world.IsFaulty = false;
        foreach (var machine in world.Machines)
        {
            Do($"healing of {machine.Id}", machine.Heal);
            SetAvailability(machine, NodeAvailability.Active);
        }

        Lead(0);
    }

    private void Lead(int manager)
    {
        _log.Add($"{world.Time.Elapsed} leader {manager}");
        world.Lead(manager);
    }

    private void CreateService()
    {
        if (world.Store.View.Services.Count >= MaxServices)
        {
            return;
        }

        var name = $"s{_made++}";
        var (service, secret) = _services.Create(name);
        Do($"create {name} {service.Spec.Mode} x{service.Spec.Replicas}", () =>
            world.Write(new StoreTransaction().Create(secret).Create(service))
        );
    }

    /// <summary>
    /// Starts or stops a standalone container on a network. This requires a running daemon, which reports it to the
    /// leader.
    /// </summary>
    private void Containers(Machine machine) => Do($"a container of {machine.Id}", () =>
        {
            var places = machine.Networks.Attachments;
            if (!machine.IsUp)
            {
                return;
            }

            if (places.IsEmpty || world.Random.Next(2) == 0)
            {
                var network = SimulatedCluster.SmallNetworks[world.Random.Next(SimulatedCluster.SmallNetworks.Length)];
                var id = Ids.New(world.Random);
                machine.Networks.Attachments = places.Add(
                    new ContainerAttachment
                    {
                        TaskId = id,
                        ContainerId = "c" + id,
                        NetworkId = network,
                    }
                );
                world.Write(
                    new StoreTransaction().Create(
                        new SwarmTask
                        {
                            Id = id,
                            NodeId = machine.Id,
                            DesiredState = TaskState.Running,
                            Spec = new TaskSpec
                            {
                                Attached = new AttachedContainer { ContainerId = "c" + id },
                                Networks = [new NetworkAttachmentConfig { Target = network }],
                            },
                        }
                    )
                );
            }
            else
            {
                machine.Networks.Attachments = places.RemoveAt(0);
                if (world.Store.View.Tasks.Find(places[0].TaskId) is { } task)
                {
                    world.Write(new StoreTransaction().Delete(task));
                }
            }
        });

    private void Rebalance()
    {
        if (
            _services.Pick()
            is not {
                PendingDelete: false,
                Spec.Mode: ServiceMode.Replicated,
                UpdateStatus: null or { State: UpdateState.Completed or UpdateState.RollbackCompleted }
            } service
        )
        {
            return;
        }

        Do($"rebalance {service.Spec.Annotations.Name}", () =>
        {
            var control = new ServiceControl(world.Store, new IdSource(world.Random), world.Time);
            var rebalancing = control.RebalanceAsync(service.Id, world.Random.Next(1, 5), withVolumes: false, CancellationToken.None);
            try
            {
                _log.Add($"  {rebalancing.GetAwaiter().GetResult().Count} tasks to move");
            }
            catch (ControlException refusal) when (refusal.Message.Contains("waits for room on node", StringComparison.Ordinal))
            {
                _log.Add($"  refused: {refusal.Message}");
            }

            world.OnCommit();
        });
    }

    private void Relabel(Machine machine) => Do($"relabel {machine.Id}", () =>
        {
            var node = world.Store.View.Nodes.Find(machine.Id)!;
            var labels = node.Spec.Annotations.Labels.SetItem("zone", $"{world.Random.Next(Zones)}");
            world.Write(
                new StoreTransaction().Update(
                    node with
                    {
                        Spec = node.Spec with { Annotations = node.Spec.Annotations with { Labels = labels } },
                    }
                )
            );
        });

    private void RemoveService()
    {
        if (_services.Pick() is { } service)
        {
            var isPending = world.Random.Next(2) == 0;
            Do($"remove {service.Spec.Annotations.Name}", () =>
                world.Write(
                    isPending
                        ? new StoreTransaction().Update(service with { PendingDelete = true })
                        : new StoreTransaction().Delete(service)
                )
            );
        }
    }

    private void Change(string what, Func<Service, Service> change)
    {
        if (_services.Pick() is { PendingDelete: false } service)
        {
            if (service.Job is { } job)
            {
                (what, change) = ("run again", one => one with { Job = job with { Iteration = job.Iteration + 1 } });
            }

            var asked = change(service);
            var changed = Revisions.Change(OlderServices.Adopted(service), asked.Spec, author: "", world.Store.View.Now);
            Do($"{what} {service.Spec.Annotations.Name}", () =>
                world.Write(new StoreTransaction().Update(changed with { Job = asked.Job }))
            );
        }
    }

    private void SetAvailability(Machine machine, NodeAvailability availability) => Do($"{availability} {machine.Id}", () =>
        {
            var node = world.Store.View.Nodes.Find(machine.Id)!;
            world.Write(new StoreTransaction().Update(node with { Spec = node.Spec with { Availability = availability } }));
        });

    private void Do(string what, Action act)
    {
        _log.Add($"{world.Time.Elapsed} {what}");
        world.Call(act);
    }
}
