using Swarm.Manager.Control;

namespace Swarm.Ui.Pages;

/// <summary>The pages that ask before an action.</summary>
internal static class Confirmations
{
    internal static Page Gone { get; } =
        Page.Saying(
            "Not possible",
            "Nothing was done. This action is no longer possible, because its service, stack or node has changed or was removed."
        );

    /// <summary>Asks for the number of replicas, which the preview needs.</summary>
    internal static Page ChoiceOf(PageAction action, bool isMistyped) =>
        PageOf(
            action,
            isMistyped ? "The number of replicas must be a whole number, 0 or more." : null,
            $"""
            <form id="choose" class="actions">
            <input name="replicas" type="number" min="0" max="{ServiceValidation.MaxReplicas}"
            value="{action.Replicas}" aria-label="Replicas" required>
            <button>Show the effect</button><a href="{action.Target.Path}">Cancel</a>
            </form>
            """
        );

    /// <param name="problem">Why the last confirmation has failed.</param>
    internal static Page Of(PageAction action, Preview preview, string? problem)
    {
        var label = action.Replicas is null ? action.Label : $"{action.Label} to {action.Replicas}";
        var button = preview.Refusal is null ? Html.Of($"<button>{label}</button>") : Html.Empty;
        return PageOf(
            action,
            problem,
            $"""
            {preview.Text}
            <form id="confirm" class="actions" method="post">
            <input type="hidden" name="preview" value="{preview.Digest}">
            <input type="hidden" name="state" value="{action.Target.State}">
            {button}<a href="{action.Target.Path}">Cancel</a>
            </form>
            """
        );
    }

    /// <summary>Returns the live part. The preview itself stays, so that it cannot change under the click that confirms it.</summary>
    /// <param name="shown">The state of the target in the preview.</param>
    internal static Html NoticeOf(PageAction? present, string shown) =>
        present?.Target.State == shown
            ? Html.Empty
            : Html.Of($"""<p class="banner" role="alert">This preview is out of date. Reload the page for the present one.</p>""");

    private static Page PageOf(PageAction action, string? problem, Html form) =>
        new(action.Question, action.Target.NodeId is null ? "services" : "nodes", _ => Html.Empty)
        {
            Query = $"?shown={action.Target.State}",
            Fixed = $"""<p class="banner" role="alert">{problem}</p>{action.Effect}{form}""",
        };
}
