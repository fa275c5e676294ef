using Swarm.Api.Stacks;
using Swarm.Api.Wire;
using Swarm.Store;
using static Swarm.Ui.Pages.Parts;

namespace Swarm.Ui.Pages;

/// <summary>The deployments of a stack.</summary>
internal static class StackPages
{
    /// <param name="number">The deployment whose steps are shown, or <c>null</c> for the last one.</param>
    internal static Page Of(string stack, int? number, bool isReadOnly) =>
        new($"Stack {stack}", "services", snapshot => Render(snapshot.View, stack, number, isReadOnly));

    /// <summary>Returns the name of a stack, and a link to its deployments if it has any.</summary>
    internal static Html HeadingOf(StoreView view, string stack)
    {
        if (DeploymentWriter.HistoryOf(view, stack) is not [.., var last])
        {
            return $"<h2>Stack {stack}</h2>";
        }

        return $"""
            <h2>Stack {stack}</h2>
            <p><a href="{PathOf(stack)}">Deployment {last.Number}</a>: {OutcomeOf(last)}</p>
            """;
    }

    internal static string PathOf(string stack) => $"stacks/{Uri.EscapeDataString(stack)}";

    private static Html Render(StoreView view, string stack, int? number, bool isReadOnly)
    {
        if (DeploymentWriter.HistoryOf(view, stack) is not [.., var last] history)
        {
            return $"""<p class="muted">This stack has no recorded deployment.</p>""";
        }

        var opened = Array.Find(history, one => one.Number == (number ?? last.Number));
        var deployments = Table<DeploymentInfo>(
            [.. Enumerable.Reverse(history)],
            Html.Empty,
            ("Deployment", one => Html.Of($"""<a href="{PathOf(stack)}/{one.Number}">Deployment {one.Number}</a>""")),
            ("Created", one => Time(one.CreatedAt)),
            ("Author", one => Text(one.Author)),
            ("Outcome", OutcomeOf),
            ("Changes", one => Text(one.ChangesIn(stack))),
            ("Message", one => Text(one.Note)),
            ("", one => one != last && one.Outcome == DeploymentInfo.Completed ? Link(StackActions.ReturnTo(one.Number)) : Html.Empty)
        );
        return $"""
            <p class="actions">{(history.Length > 1 ? Link(StackActions.RollBack) : Html.Empty)}</p>
            {(opened is null ? Html.Of($"<p>The history has no deployment {number}.</p>") : StepsOf(opened))}
            <h2>History</h2>{deployments}
            """;

        Html Link(string label) => isReadOnly ? Html.Empty : ClusterActions.Link(label, PathOf(stack));
    }

    private static Html StepsOf(DeploymentInfo deployment)
    {
        var steps = Table<StepInfo>(
            deployment.Services,
            $"It changes no service.",
            ("Service", step => ServiceLink(step.Name)),
            ("State", step => State(step.State)),
            ("Image", step => Text(step.ShortImage)),
            ("Note", step => Text(step.Text))
        );
        return $"""<h2>Deployment {deployment.Number}</h2><p id="outcome">{OutcomeOf(deployment)}</p>{steps}""";
    }

    private static Html OutcomeOf(DeploymentInfo one) =>
        $"""<span class="{ToneOf(one.Outcome)}">{one.Verdict}</span>{(one.Cause.Length > 0 ? ": " + one.Cause : "")}""";
}
