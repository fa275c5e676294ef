using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>Keeps the list of images that no node may prune, for all sessions of a term. One loop updates it.</summary>
internal sealed class ImageFeed(StoreView start)
{
    /// <summary>The list. It keeps its instance while nothing changes.</summary>
    internal ImmutableArray<string> Current { get; private set; } = Of(start);

    /// <summary>Returns the images of all services, of their rollbacks, and of the tasks that an update has not replaced.</summary>
    internal static ImmutableArray<string> Of(StoreView view) =>
        [
            .. view
                .Services.SelectMany(service => EarlierOf(view, service).Append(service.Spec.Task).Append(service.PreviousSpec?.Task))
                .OfType<TaskSpec>()
                .Select(spec => spec.Container.Image)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    /// <returns>Whether the list has changed.</returns>
    internal bool Update(StoreView view)
    {
        var next = Of(view);
        if (next.SequenceEqual(Current))
        {
            return false;
        }

        Current = next;
        return true;
    }

    private static IEnumerable<TaskSpec?> EarlierOf(StoreView view, Service service) =>
        service is { UpdateStatus: null, PreviousSpec: null }
            ? []
            : view.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Running).Select(task => task.Spec);
}
