using System.Security.Cryptography;
using System.Text;
using Swarm.Api.Wire;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.History;
using Swarm.Manager.Operations.Images;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Ui.Pages;

/// <summary>The actions that undo the deployments of a stack.</summary>
internal static class StackActions
{
    internal const string RollBack = "Roll back stack";

    internal static string ReturnTo(int number) => $"Return to deployment {number}";

    /// <summary>Returns the action with this verb, if the stack has it.</summary>
    internal static PageAction? Of(StoreView view, string stack, string verb, ClusterPaths paths)
    {
        var history = view.DeploymentsOf(stack);
        var to = history.Find(one => ClusterActions.VerbOf(ReturnTo(one.Number)) == verb)?.Number;
        if (history.Count == 0 || (to is null && verb != ClusterActions.VerbOf(RollBack)))
        {
            return null;
        }

        // The action undoes what its preview has shown, or nothing.
        var choice = new UndoChoice(to is null ? UndoChoice.InEffect(history)?.Number : history[^1].Number, to);
        var target = new ActionTarget("stack", stack, VersionOf(view, history), StackPages.PathOf(stack))
        {
            Services = [.. history.SelectMany(one => one.Steps, (_, step) => step.Name).Distinct()],
        };
        return new(to is { } number ? ReturnTo(number) : RollBack, target, EffectOf(view, stack, choice), async (controls, end) =>
        {
            await DeploymentUndo.Of(view, stack, choice).CheckFilesAsync(view, paths, end);
            await controls.Services.Deployments.RollBackAsync(stack, choice, "", stopsJobs: false, end);
        }) { Question = to is null ? $"Roll back stack {stack}?" : $"Return stack {stack} to deployment {to}?" };
    }

    /// <summary>Changes with each deployment, and with each change by hand of a service that was deployed.</summary>
    private static string VersionOf(StoreView view, List<Deployment> history)
    {
        var services = history.SelectMany(one => one.Steps, (_, step) => step.ServiceId).Distinct();
        var versions = services.Select(id => view.Services.Find(id) is { PendingDelete: false } service ? $"{service.SpecVersion}" : "");
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join(' ', versions.Prepend(history[^1].Key)))));
    }

    private static Html EffectOf(StoreView view, string stack, UndoChoice choice)
    {
        try
        {
            var undo = DeploymentUndo.Of(view, stack, choice);
            var changes =
                from step in undo.Steps
                where step.Staged is not null
                let names = string.Join(", ", SpecChanges.InDetail(view.Services.Find(step.ServiceId)!.Spec, step.Staged!))
                select $"{step.Name} gets revision {step.To} ({StepInfo.Shorten(step.ToImage)}), which changes {names}.";
            var lines = Parts.Lines(changes.DefaultIfEmpty("No service changes.").Concat(undo.Remarks));
            return $"<p>This undoes deployment {string.Join(", ", undo.Numbers)}. It runs no job, and touches no data.</p>{lines}";
        }
        catch (ControlException)
        {
            return Html.Empty; // the preview shows the same refusal
        }
    }
}
