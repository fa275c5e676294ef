using Swarm.Api.Stacks;
using Swarm.Api.Wire;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.History;
using Swarm.Manager.Operations.Images;
using Swarm.Store;
using static Swarm.Ui.Pages.Parts;

namespace Swarm.Ui.Pages;

/// <summary>The deployments of a stack, and the actions that undo them.</summary>
internal static class StackPages
{
    private const string RollBack = "Roll back stack";

    internal static Page Of(string stack, bool isReadOnly) =>
        new($"Stack {stack}", "services", snapshot => Render(snapshot.View, stack, isReadOnly));

    /// <summary>Returns the name of a stack, and a link to its deployments if it has any.</summary>
    internal static Html HeadingOf(StoreView view, string stack)
    {
        if (DeploymentWriter.HistoryOf(view, stack) is not [.., var last])
        {
            return $"<h2>Stack {stack}</h2>";
        }

        return $"""
            <h2>Stack {stack}</h2>
            <p><a href="{PathOf(stack)}">Deployment {last.Number}</a>: {State(last.Outcome)} {last.Cause}</p>
            """;
    }

    /// <summary>Returns the action with this verb, if it is possible now.</summary>
    internal static PageAction? ActionOf(StoreView view, string stack, string verb, ServiceControl services, ClusterPaths paths)
    {
        var history = view.DeploymentsOf(stack);
        var to = history.Find(one => ClusterActions.VerbOf(ReturnTo(one.Number)) == verb)?.Number;
        if (history.Count == 0 || (to is null && verb != ClusterActions.VerbOf(RollBack)))
        {
            return null;
        }

        // The action undoes what its preview has shown, or nothing.
        var choice = new UndoChoice(to is null ? UndoChoice.InEffect(history)?.Number : history[^1].Number, to);
        var target = new ActionTarget("stack", stack, history[^1].Key, PathOf(stack));
        return new(to is { } number ? ReturnTo(number) : RollBack, target, EffectOf(view, stack, choice), async (_, author, end) =>
        {
            await DeploymentUndo.Of(view, stack, choice).CheckFilesAsync(view, paths, end);
            await services.For(author).Deployments.RollBackAsync(stack, choice, "", stopsJobs: false, end);
        }) { Question = to is null ? $"Roll back stack {stack}?" : $"Return stack {stack} to deployment {to}?" };
    }

    private static string PathOf(string stack) => $"stacks/{Uri.EscapeDataString(stack)}";

    private static string ReturnTo(int number) => $"Return to deployment {number}";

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
            var lines = Lines(changes.DefaultIfEmpty("No service changes.").Concat(undo.Remarks));
            return $"<p>This undoes deployment {string.Join(", ", undo.Numbers)}. It runs no job, and touches no data.</p>{lines}";
        }
        catch (ControlException e)
        {
            return $"""<p class="banner">{e.Reason}</p>""";
        }
    }

    private static Html Render(StoreView view, string stack, bool isReadOnly)
    {
        if (DeploymentWriter.HistoryOf(view, stack) is not [.., var last] history)
        {
            return $"""<p class="muted">This stack has no recorded deployment.</p>""";
        }

        var services = Table<StepInfo>(
            last.Services,
            $"It changes no service.",
            ("Service", step => ServiceLink(step.Name)),
            ("State", step => State(step.State)),
            ("Image", step => Text(step.ShortImage)),
            ("Note", step => Text(step.Text))
        );
        var deployments = Table<DeploymentInfo>(
            [.. Enumerable.Reverse(history)],
            Html.Empty,
            ("Number", one => Text($"{one.Number}")),
            ("Created", one => Time(one.CreatedAt)),
            ("Author", one => Text(one.Author)),
            ("Outcome", one => Html.Of($"{State(one.Outcome)}{(one.IsUndone ? ", undone" : "")} {one.Cause}")),
            ("Changes", one => Text(one.ChangesIn(stack))),
            ("Message", one => Text(one.Note)),
            ("", one => one != last && one.Outcome == DeploymentInfo.Completed ? Link(ReturnTo(one.Number)) : Html.Empty)
        );
        return $"""
            <p class="actions">{(history.Length > 1 ? Link(RollBack) : Html.Empty)}</p>
            <h2>Deployment {last.Number}</h2>{services}
            <h2>History</h2>{deployments}
            """;

        Html Link(string label) => isReadOnly ? Html.Empty : ClusterActions.Link(label, PathOf(stack));
    }
}
