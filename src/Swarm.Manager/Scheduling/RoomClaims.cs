using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Scheduling;

/// <summary>
/// Sets room aside, for one batch, for tasks whose turn it is but that cannot be assigned yet. Room becomes free task by task, so
/// smaller tasks would otherwise take each part before a large one fits.
/// </summary>
internal sealed class RoomClaims
{
    private readonly List<(NodeInfo Node, string Id)> _claims = [];

    internal int Count => _claims.Count;

    internal static bool IsClaim(SwarmTask onNode) => KeptPlaces.IsPlaceholder(onNode) && onNode.KeptPlace is null;

    /// <summary>Returns the node as it will be when the tasks have gone that are stopping or moving.</summary>
    internal static NodeInfo AfterDepartures(StoreView view, NodeInfo node)
    {
        return node.Tasks.Any(Departs) ? node.Without(Departs) : node;

        bool Departs(SwarmTask task) =>
            task switch
            {
                _ when KeptPlaces.IsPlaceholder(task) || node.Leaving.Contains(task.Id) => false,
                { DesiredState: > TaskState.Running } => true,
                _ => task.IsRelocating && view.Services.Find(task.ServiceId)?.Update?.Phase != UpdatePhase.Paused,
            };
    }

    /// <summary>A task that will not fit claims nothing, so it keeps no other from running.</summary>
    internal void Add(StoreView view, SwarmTask task, NodeInfo node)
    {
        var later = AfterDepartures(view, node);
        if (new FilterPipeline(new(task)).Accepts(later))
        {
            var claim = later.Assigned(task) with
            {
                Id = $"claim {Count}",
                KeptPlace = null,
                DesiredState = TaskState.Shutdown,
                Status = new() { State = TaskState.New, HostPorts = task.Status.HostPorts },
            };
            node.Set(claim);
            _claims.Add((node, claim.Id));
        }
    }

    internal void Release()
    {
        _claims.ForEach(claim => claim.Node.Remove(claim.Id));
        _claims.Clear();
    }
}
