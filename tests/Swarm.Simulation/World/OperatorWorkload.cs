using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Operations.Backup;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Simulation.World;

/// <summary>An operator of one database with two volumes, who prunes, scales, restores, and loses disks, nodes and managers.</summary>
internal sealed class OperatorWorkload(SimulatedCluster world)
{
    private static readonly string[] Names = ["data", "wal"];

    private readonly List<Machine> _members = [.. world.Machines];

    /// <summary>The records that an old manager or a backup of the state has.</summary>
    private List<ServiceVolume> _saved = [];

    internal List<string> Log { get; } = [];

    private StoreView View => world.Store.View;

    private bool IsServing => View.Tasks.Any(task => task is { DesiredState: TaskState.Running, Status.State: TaskState.Running });

    internal void Deploy()
    {
        var spec = VolumeWorkload.Spec("db", 1, Names);
        var labels = spec.Annotations.Labels.Add("swarm.volume.standby", world.Random.Next(2) == 0 ? "5s" : "");
        Do($"deploy {labels.Single()}", () =>
            VolumeWorkload.Deploy(world, spec with { Annotations = spec.Annotations with { Labels = labels } })
        );
        Assert.True(world.Run(TimeSpan.FromMinutes(1), () => IsServing && View.Volumes.All(volume => volume.Identity is not null)));
        _saved = [.. View.Volumes];
    }

    internal void Step()
    {
        var any = _members[world.Random.Next(_members.Count)];
        var machine = _members.Find(one => one.Id == View.Volumes.First().NodeId && world.Random.Next(3) > 0) ?? any;
        var name = Names[world.Random.Next(Names.Length)];
        Action step = world.Random.Next(17) switch
        {
            0 => () => Do($"prune on {machine.Id}", machine.Volumes.Prune),
            1 => () => Do($"{machine.Id} boots without its disk", () => BootWithoutDisk(machine)),
            2 => () => Do($"{machine.Id} leaves and joins", () => Rejoin(machine)),
            3 or 4 => () => Scale(world.Random.Next(3)),
            5 => () =>
                Ask($"restore {name}", () => world.Volumes.ReplaceAsync(name, "", new MemoryStream(new byte[1]), how: new(), default)),
            6 => () => Ask("recover from the standby", () => world.Volumes.PromoteAsync(name, default)),
            7 => () => Ask($"discard {name} on {any.Id}", () => world.Volumes.DiscardAsync(name, any.Id, default)),
            8 or 9 or 10 => () => Ask($"move to {any.Id}", () => world.Volumes.MoveAsync(name, any.Id, default)),
            11 => () => Do("save the state", () => _saved = [.. View.Volumes]),
            12 => () => SetBack(isNewCluster: world.Random.Next(2) == 0),
            13 => () => Do($"outage of {machine.Id}", () => machine.Suffer((Outage)world.Random.Next(4))),
            14 => () => world.Lead(world.Random.Next(3)),
            _ => HealAll,
        };
        step();
    }

    /// <summary>The orders still exist, and the database runs again once the operator has chosen the copies that have them.</summary>
    internal void Conclude()
    {
        world.IsFaulty = false;
        HealAll();
        Scale(1);
        world.Run(TimeSpan.FromSeconds(10));
        for (var round = 0; round < 30 && !(IsServing && View.Volumes.All(volume => View.PhaseOf(volume) == VolumePhase.Ready)); round++)
        {
            foreach (var volume in View.Volumes.Where(volume => View.PhaseOf(volume) is VolumePhase.InDoubt or VolumePhase.Away))
            {
                var whole = (
                    from machine in _members
                    from copy in machine.Volumes.Copies
                    where
                        copy.Name == volume.Name
                        && copy.State != CopyState.Incoming
                        && copy.Orders == world.Checks.Volumes.Acknowledged[volume.Name]
                    orderby copy.State
                    select (machine.Id, CopyId: copy.Id)
                ).ToList();
                Assert.True(whole.Count > 0, $"no copy of {volume.Name} has its orders");
                Ask($"choose {whole[0]}", () => world.Volumes.AdoptAsync(volume.Name, whole[0].Id, whole[0].CopyId, default));
            }

            world.Run(TimeSpan.FromSeconds(10));
        }

        Assert.True(IsServing, string.Join('\n', View.Tasks.Where(VolumeMap.IsActive).Select(task => task.Status.Error)));
    }

    private static void BootWithoutDisk(Machine machine)
    {
        machine.PowerCut(losesUnsynced: false);
        machine.Volumes.Unmount();
        machine.Start();
    }

    private void Rejoin(Machine old)
    {
        old.PowerCut(losesUnsynced: false);
        old.Volumes.MountDisk();
        var joined = new Machine(world, $"node{world.Machines.Count}") { Hostname = old.Hostname };
        joined.Volumes.Copies.AddRange(old.Volumes.Copies);
        joined.Volumes.Used = old.Volumes.Used;
        old.Volumes.Copies.Clear();
        world.Machines.Add(joined);
        _members[_members.IndexOf(old)] = joined;
        var transaction = new StoreTransaction().Create(new Node { Id = joined.Id });
        world.Write(world.Random.Next(2) == 0 ? transaction : transaction.Delete(View.Nodes.Find(old.Id)!));
        joined.Start();
    }

    private void Scale(int replicas)
    {
        var control = new ServiceControl(world.Store, new IdSource(world.Random), world.Time);
        var service = View.Services.Single();
        Ask($"scale to {replicas}", () =>
            control.UpdateAsync("db", service.Meta.Version, service.Spec with { Replicas = (ulong)replicas }, default)
        );
    }

    /// <summary>All nodes are present, because no manager can know of a later copy that is on a node which is switched off.</summary>
    private void SetBack(bool isNewCluster)
    {
        HealAll();
        Scale(0);
        world.Run(TimeSpan.FromSeconds(10));
        if (View.Volumes.Any(volume => volume.IsSwitching()) || _members.Exists(machine => machine.Executor.Running.Any()))
        {
            return;
        }

        world.Lead(-1);
        world.Run(TimeSpan.FromSeconds(1));
        Do(isNewCluster ? "restore the state" : "recover an old manager", () =>
        {
            var cluster = View.Cluster! with { Recoveries = View.Cluster!.Recoveries + 1 };
            var old = _saved.Select(volume =>
                (isNewCluster ? RestoredRecords.Volume(volume, cluster) : volume) with
                {
                    Meta = View.Volumes.Find(volume.Id)!.Meta,
                }
            );
            world.Write(old.Aggregate(new StoreTransaction().Update(cluster), (all, one) => all.Update(one)));
        });
        world.Lead(0);
        Scale(1);
        world.Run(TimeSpan.FromSeconds(5));
    }

    private void HealAll() => Do("all machines work", () =>
        {
            foreach (var machine in _members)
            {
                machine.Volumes.MountDisk();
                machine.Heal();
            }
        });

    /// <summary>The cluster may refuse a command.</summary>
    private void Ask(string what, Func<Task> request)
    {
        var answer = Task.CompletedTask;
        Do(what, () => answer = request());
        Assert.True(world.Run(TimeSpan.FromMinutes(1), () => answer.IsCompleted));
        Assert.True(answer.Exception?.InnerException is null or ControlException, $"{answer.Exception}");
        Log[^1] += $" {answer.Exception?.InnerException?.Message}";
        world.OnCommit();
    }

    private void Do(string what, Action act)
    {
        Log.Add($"{world.Time.Elapsed} {what}");
        world.Call(act);
    }
}
