using Swarm.Manager.Control.Requests;
using Swarm.Manager.History;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Finds the images that a rollback has taken out of a stack, so that no deployment brings them back by accident.</summary>
public sealed class RejectedImages
{
    private readonly StoreView _view;

    /// <summary>By digest, because a tag may mean a repaired image by now.</summary>
    private readonly Dictionary<string, (string Service, int Revision)> _rejected = [];

    public RejectedImages(StoreView view, string stack)
    {
        _view = view;
        var history = view.DeploymentsOf(stack);
        foreach (var service in view.ServicesOfStack(stack).Where(one => !one.PendingDelete && one.History.Revisions.Any(IsRejected)))
        {
            var byDigest = service.History.Revisions.GroupBy(revision => DigestOf(RevisionArchive.SpecOf(service, revision.Number)));
            foreach (var revisions in byDigest.Where(revisions => revisions.Key is not null))
            {
                // If the image has also worked, the rollback concerned something else. The revisions of a job have no verdict.
                var hasWorked = revisions.Any(revision =>
                    !revision.IsRejected && (revision.State == RevisionState.Stable || service.Job is not null)
                );
                var last = revisions.Last();
                if (last.IsRejected && !hasWorked && !WasTakenAlong(history, service, last.Number))
                {
                    _rejected[revisions.Key!] = (service.UniqueName!, last.Number);
                }
            }
        }

        static bool IsRejected(Revision revision) => revision.IsRejected;
    }

    /// <summary>Returns why a service should not get this spec, with the remedy, or <c>null</c>.</summary>
    public string? RefusalOf(ServiceSpec spec)
    {
        var name = spec.Annotations.Name;
        var present = DigestOf(_view.Services.FindByName(name)?.Spec);
        if (DigestOf(spec) is not { } digest || digest == present || !_rejected.TryGetValue(digest, out var where))
        {
            return null;
        }

        return $"service {name} would get the image {spec.Task.Container.Image}, which was rolled back in revision {where.Revision} of "
            + $"{where.Service}: build or name another image, or deploy this one with --allow-rejected";
    }

    private static string? DigestOf(ServiceSpec? spec) => spec?.Task.Container.Image.Split('@') is [_, var digest] ? digest : null;

    /// <summary>Returns whether the cluster took a revision back only because another service of its deployment had failed.</summary>
    private static bool WasTakenAlong(List<Deployment> history, Service service, int revision) =>
        history.Exists(deployment =>
        {
            var step = deployment.Steps.FirstOrDefault(one => one.ServiceId == service.Id && one.HasBegun && one.To == revision);
            var hasUndoneItself = deployment.HasUndoneItself(history);
            return step is { HasFollowed: true } || (hasUndoneItself && step is { State: StepState.Done });
        });
}
