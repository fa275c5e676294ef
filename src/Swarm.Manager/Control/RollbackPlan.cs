using Swarm.Manager.Control.Requests;
using Swarm.Manager.History;
using Swarm.Manager.Migrations;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Orchestration.Rollout;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>What the rollback of a service would do, for the API and the page.</summary>
public sealed record RollbackPlan(Service Service, WayBack Target)
{
    /// <summary>The names of what changes.</summary>
    public IEnumerable<string> Changes => SpecChanges.InDetail(Service.Spec, Target.Spec);

    /// <summary>Whether it would neither change the service nor end an unfinished update.</summary>
    public bool IsIdle => !SpecChanges.Differ(Service.Spec, Target.Spec) && RollingUpdate.Unfinished(Service) is null;

    public IEnumerable<string> Warnings
    {
        get
        {
            if (Target.Revision != Service.History.Current && Service.History.Find(Target.Revision) is { IsRejected: true })
            {
                yield return $"revision {Target.Revision} was rejected by an earlier rollback: 'service history' lists the others";
            }

            var settings = SpecParts.Changed(Service.Spec, Target.Spec).Where(part => part.Of == PartOf.Settings);
            if (string.Join(", ", settings.Select(SpecChanges.NameOf)) is [_, ..] names)
            {
                yield return $"the rollback restores these settings: {names}";
            }
        }
    }

    /// <param name="revision">The revision to return to, or <c>null</c> for the previous spec.</param>
    /// <exception cref="ControlException">The service has no such revision.</exception>
    public static RollbackPlan Of(Service service, int? revision)
    {
        service = OlderServices.Adopted(service);
        return new(service, RollbackTarget.Of(service, revision));
    }

    /// <summary>Refuses a rollback that cannot succeed, such as one that cannot restore the files of a project.</summary>
    /// <param name="paths">Is called only if the nodes must be asked.</param>
    public async Task CheckAsync(StoreView view, Func<ClusterPaths> paths, CancellationToken cancellation)
    {
        RollbackTarget.Check(view, Service, Target.Spec);
        if (ProjectLabels.AreIn(Target.Spec.Task))
        {
            await paths().CheckRollbackAsync(Service, Target.Spec, cancellation);
        }
    }
}
