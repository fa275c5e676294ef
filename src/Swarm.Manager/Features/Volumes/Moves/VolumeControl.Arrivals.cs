using Swarm.Manager.Control.Requests;
using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>The requests with which a deployment brings existing data into the cluster, before a service uses it.</summary>
public sealed partial class VolumeControl
{
    /// <summary>Returns for each volume the id of the node on which its tasks will run. If none suits them yet, it moves later.</summary>
    /// <param name="view">Has the services as they will be.</param>
    public static Dictionary<string, string> NodesFor(StoreView view, IEnumerable<string> names)
    {
        var (map, nodes) = (new VolumeMap(view), new Dictionary<string, string>());
        var plan = new MovePlan(map, view.Now);
        var tasks = view
            .Services.Where(service => service is { PendingDelete: false, Run: null })
            .Select(service => VolumeMap.Prototype(service, 1));
        var claimants = tasks
            .SelectMany(map.ClaimsOf, (task, claim) => (claim.Name, Task: task))
            .ToLookup(pair => pair.Name, pair => pair.Task);
        foreach (var name in names.Where(name => !nodes.ContainsKey(name)))
        {
            List<string> together = [name];
            for (var i = 0; i < together.Count; i++)
            {
                together = [.. together.Union(claimants[together[i]].SelectMany(map.ClaimsOf).Select(claim => claim.Name))];
            }

            List<SwarmTask> users = [.. together.SelectMany(other => claimants[other]).DistinctBy(task => task.ServiceId)];
            var node = plan.TargetOf(new VolumeGroup([.. together.SelectMany(map.Named)], users))
                ?? view.Nodes.FirstOrDefault(NodeHealth.TakesTasks);
            plan.Reserve(users, node?.Id ?? "");
            together.ForEach(other => nodes[other] = node?.Id ?? "");
        }

        return nodes;
    }

    /// <summary>Makes a tree the data of a volume, and returns when tasks would get it. No task sees a part of it.</summary>
    /// <param name="replaces">Whether the volume may exist. Its former data is set aside.</param>
    /// <param name="how">Lets several existing volumes switch together, so that no task starts with only some of them.</param>
    public async Task FillAsync(
        string name,
        (string Stack, string Path) origin,
        string node,
        bool replaces,
        Replacement how,
        Stream tree,
        CancellationToken cancellation
    )
    {
        var begun = await store.CommitAsync(
            view => BeginFill(new VolumeMap(view), name, node, replaces, how.Joins),
            nameTaken: null,
            cancellation
        );
        var move = begun.Move!;
        var import = new VolumeImport
        {
            Name = name,
            CopyId = move.CopyId,
            IsTree = true,
        };
        var labels = import.Labels.Add(StackName.Label, origin.Stack).Add(ProjectLabels.Path, origin.Path);
        await ImportAsync(begun, import with { Labels = labels }, tree, how.IsHeld, cancellation);
        if (how.IsHeld)
        {
            return;
        }

        await store.WaitUntilAsync(view => view.Volumes.Find(begun.Id)?.Move?.Id != move.Id, Timeout.InfiniteTimeSpan, time, cancellation);
        if (store.View.Volumes.Find(begun.Id)?.Identity?.Id != move.CopyId)
        {
            throw Interrupted(begun);
        }
    }

    /// <summary>A task may have written to the volume since the deployment found it empty.</summary>
    private async Task EnsureUnwrittenAsync(ServiceVolume volume, CancellationToken cancellation)
    {
        if (volume.NodeId.Length == 0)
        {
            return;
        }

        var home = await _nodes.AskAsync(volume.NodeId, new CopyQuery { Names = [volume.Name] }, cancellation);
        if (home.Error is not null || home.Live(volume.Name) is { IsEmpty: false, IsUnwritten: false })
        {
            throw Conflict($"a task may have written to volume {volume.Name} meanwhile, so it keeps its data");
        }
    }

    private static (StoreTransaction, ServiceVolume) BeginFill(VolumeMap map, string name, string node, bool replaces, string joins)
    {
        var target = NodeOf(map.View, node);

        if (map.Named(name).OrderByDescending(volume => volume.NodeId == target.Id).FirstOrDefault() is not { } known)
        {
            // The ids of a move are derived from the record's version, which a new one lacks.
            var created = new ServiceVolume
            {
                Id = $"{name}~1",
                Name = name,
                Recoveries = map.View.Cluster?.Recoveries ?? 0,
            };
            var move = MoveSteps.New(created with { Meta = new() { UpdatedAt = map.View.Now } }, target.Id, VolumeMoveCause.Replacement);
            created = created with { Move = move };
            return (new StoreTransaction().Create(created), created);
        }

        if (known.HasData() && !replaces)
        {
            throw Conflict($"volume {name} has got other data meanwhile: deploy again");
        }

        var own = MoveSteps.New(known, target.Id, VolumeMoveCause.Replacement);
        var joined = joins.Length > 0 ? Find(map, joins).Move : own;
        if (joined is not { Cause: VolumeMoveCause.Replacement, IsStopping: false } || joined.TargetNodeId != target.Id)
        {
            throw Interrupted(known);
        }

        var begun = MoveSteps.WithMove(Replaceable(map, known.Id, joined.Id) with { Failure = null }, own with { Id = joined.Id });
        return (new StoreTransaction().Update(begun), begun);
    }
}
