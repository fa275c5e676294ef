using Swarm.Manager.Control.Requests;
using Swarm.Manager.Deployments.Records;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.History;
using Swarm.Manager.Migrations;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>What a rollback of a stack does. A <see cref="ControlException"/> says why there can be none.</summary>
/// <param name="Numbers">The deployments that it undoes, oldest first.</param>
/// <param name="Remarks">What these have done that stays.</param>
public sealed record DeploymentUndo(List<int> Numbers, List<DeploymentStep> Steps, List<string> Remarks)
{
    public static DeploymentUndo Of(StoreView view, string stack, UndoChoice choice)
    {
        if (view.DeploymentsOf(stack) is not [_, ..] history)
        {
            throw ControlException.NotFound(
                $"stack {stack} has no recorded deployment: swarm service rollback undoes the change of one service"
            );
        }

        var undone = choice.In(history);
        var undo = new DeploymentUndo(undone.ConvertAll(one => one.Number), [], []);
        var begun = undone
            .SelectMany(one => one.Steps)
            .Where(step => step is { HasBegun: true } or { IsRemoval: true, State: StepState.Done });
        foreach (var steps in begun.GroupBy(step => step.Name))
        {
            if (view.Services.Find(steps.Last().ServiceId) is not { PendingDelete: false } found)
            {
                undo.Remarks.Add($"service {steps.Key} was removed, and only a deployment brings it back");
            }
            else if (steps.Any(step => step.From == 0))
            {
                undo.Remarks.Add($"service {steps.Key} is new, and stays: swarm service rm {steps.Key} removes it");
            }
            else
            {
                undo.Steps.Add(StepOf(view, OlderServices.Adopted(found), [.. steps]));
            }
        }

        return undo;
    }

    /// <summary>Refuses a rollback that cannot restore the files of a project.</summary>
    public async Task CheckFilesAsync(StoreView view, ClusterPaths paths, CancellationToken cancellation)
    {
        foreach (var step in Steps.Where(step => step is { IsJob: false, Staged: { } target } && ProjectLabels.AreIn(target.Task)))
        {
            await paths.CheckRollbackAsync(view.Services.Find(step.ServiceId)!, step.Staged!, cancellation);
        }
    }

    /// <summary>Returns the record of this rollback, without a number.</summary>
    internal Deployment ToDeployment(Deployment begun) =>
        begun with
        {
            Kind = DeploymentKind.Rollback,
            Steps = [.. Steps],
            Undoes = [.. Numbers],
        };

    /// <summary>Returns the release before some steps, with their settings undone unless these were changed again since.</summary>
    /// <param name="steps">Oldest first.</param>
    internal static WayBack TargetOf(Service service, List<DeploymentStep> steps)
    {
        var spec = service.Spec;
        foreach (var step in Enumerable.Reverse(steps).Where(step => step.SettingsAfter is not null))
        {
            var parts = SpecParts.Changed(step.SettingsAfter!, step.SettingsBefore!).Where(part => part.Of == PartOf.Settings);
            var untouched = parts.Where(part => Equals(part.ValueIn(spec), part.ValueIn(step.SettingsAfter!))).ToList();
            spec = untouched.Aggregate(spec, (onto, part) => part.Copy(onto, step.SettingsBefore!));
        }

        spec = AccessLabels.Keep(ScaleRule.WithReplicas(spec, service.Spec), service.Spec);
        var revision = steps.Find(step => step.From != step.To)?.From ?? service.History.Current;
        if (revision == service.History.Current)
        {
            return new(revision, spec);
        }

        var release = RollbackTarget.SpecOf(service, revision);
        return SpecParts.IsOtherRelease(release, spec)
            ? new(revision, EarlierSites.Carry(service, release, spec, onto: new(revision, release)))
            : new(service.History.Current, spec);
    }

    private static DeploymentStep StepOf(StoreView view, Service service, List<DeploymentStep> steps)
    {
        var target = TargetOf(service, steps);
        if (!SpecChanges.Differ(service.Spec, target.Spec))
        {
            return StepSpecs.Of(service, new UpdateTerms(service).IsRollingBack ? StepAction.Watch : StepAction.None);
        }

        // Settings that were changed since are kept, but a release cannot be.
        var leavesRelease = target.Revision != service.History.Current;
        if (leavesRelease && !steps.Exists(step => StepSpecs.HasRelease(service, step.To)))
        {
            throw ChangedSince(service);
        }

        RollbackTarget.Check(view, service, target.Spec);
        return StepSpecs.Applying(service, target.Spec) with { To = target.Revision };
    }

    private static ControlException ChangedSince(Service service)
    {
        var (name, current) = (service.UniqueName, service.History.Current);
        var author = service.History.Find(current)?.Author is [_, ..] known ? $" by {known}" : "";
        return ControlException.FailedPrecondition(
            $"service {name} has changed since, and the rollback would undo its revision {current}{author}: "
                + $"see swarm service history {name}, and deploy the files of the release that you want"
        );
    }
}
