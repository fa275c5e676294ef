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
    /// <param name="to">The deployment whose result returns, or <c>null</c> to undo the last one that is in effect.</param>
    public static DeploymentUndo Of(StoreView view, string stack, int? to)
    {
        var undone = Choose(view, stack, to);
        var undo = new DeploymentUndo(undone.ConvertAll(one => one.Number), [], []);
        var begun = undone
            .SelectMany(one => one.Steps)
            .Where(step => step is { HasBegun: true } or { Action: >= StepAction.Remove, State: StepState.Done });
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

    /// <summary>Returns the numbers of the deployments that are undone. A rollback can be undone too.</summary>
    public static HashSet<int> UndoneIn(List<Deployment> history)
    {
        HashSet<int> undone = [];
        foreach (var rollback in Enumerable.Reverse(history).Where(one => one.Outcome == DeploymentOutcome.Completed))
        {
            undone.UnionWith(undone.Contains(rollback.Number) ? [] : rollback.Undoes);
        }

        return undone;
    }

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

        RollbackTarget.Check(view, service, target.Spec);
        return StepSpecs.Applying(service, target.Spec) with { To = target.Revision };
    }

    private static List<Deployment> Choose(StoreView view, string stack, int? to)
    {
        var history = view.DeploymentsOf(stack);
        if (history.Count == 0)
        {
            throw ControlException.NotFound(
                $"stack {stack} has no recorded deployment: swarm service rollback undoes the change of one service"
            );
        }

        if (to is { } number)
        {
            return After(history, number);
        }

        var undone = UndoneIn(history);
        var last = history.FindLast(one => one.Kind != DeploymentKind.Rollback && !undone.Contains(one.Number));
        var isKnown = last is not null && history.Count(one => one.Number >= last.Number) == history[^1].Number - last.Number + 1;
        if (!isKnown || last!.IsFirst)
        {
            throw ControlException.FailedPrecondition($"stack {stack} has no earlier deployment to return to");
        }

        return [last];
    }

    private static List<Deployment> After(List<Deployment> history, int number)
    {
        var (stack, later) = (history[0].Stack, history.FindAll(one => one.Number > number));
        if (number == history[^1].Number)
        {
            throw ControlException.FailedPrecondition($"deployment {number} is the last one of stack {stack}");
        }

        if (number < 1 || later.Count != history[^1].Number - number)
        {
            var kept = string.Join(", ", history.Select(one => one.Number));
            throw ControlException.FailedPrecondition($"stack {stack} cannot return to deployment {number}: its history has {kept}");
        }

        return later;
    }
}
