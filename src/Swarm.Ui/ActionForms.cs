using System.Globalization;
using Microsoft.AspNetCore.Http;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Operations.Images;
using Swarm.Security.Audit;
using Swarm.Store;
using Swarm.Ui.Pages;

namespace Swarm.Ui;

/// <summary>Asks for the confirmation of an action, carries it out, and records it.</summary>
internal sealed class ActionForms(IObjectStore store, ClusterActions actions, PlanQueue plans, PageAudit audit)
{
    internal PageAction? Find(string verb, string id) =>
        actions.Of(store.View, id).FirstOrDefault(action => ClusterActions.VerbOf(action.Label) == verb);

    internal PageAction? FindOfStack(string verb, string stack, ClusterPaths paths) => actions.OfStack(store.View, stack, verb, paths);

    /// <param name="show">Sends a page with a status.</param>
    internal async Task RespondAsync(HttpContext context, PageAction action, Visitor visitor, Func<Page, int, Task> show)
    {
        if (!HttpMethods.IsPost(context.Request.Method) || !context.Request.HasFormContentType)
        {
            await show(Confirmation(action, await PreviewAsync(), problem: ""), StatusCodes.Status200OK);
            return;
        }

        var form = await context.Request.ReadFormAsync(context.RequestAborted);
        var preview = await PreviewAsync();
        var problem = await TryRunAsync(action, preview, form, PageAudit.NameOf(visitor.Session));
        var details = $"{action.Target.Kind}={action.Target.Name}" + (ReplicasIn(form) is { } count ? $" replicas={count}" : "");
        audit.Add(
            context,
            visitor.Session,
            "page " + ClusterActions.VerbOf(action.Label),
            details,
            problem is null ? AuditTrail.Ok : "failed"
        );
        if (problem is null)
        {
            UiGate.Redirect(context.Response, visitor.Entrance.Home + action.Target.Path);
        }
        else
        {
            await show(Confirmation(action, preview, problem), StatusCodes.Status409Conflict);
        }

        Task<Preview> PreviewAsync() => Preview.OfAsync(store.View, plans, action, context.RequestAborted);
    }

    /// <summary>Returns why the action failed, or <c>null</c>.</summary>
    private static async Task<string?> TryRunAsync(PageAction action, Preview preview, IFormCollection form, string author)
    {
        if (form["state"] != action.Target.State)
        {
            return $"Nothing was done, because the {action.Target.Kind} has changed meanwhile. This page shows its present state.";
        }

        if (form["preview"].ToString() != preview.Digest)
        {
            return "Nothing was done, because the action would now have another effect. This page shows the present one.";
        }

        if (action.Replicas is not null && ReplicasIn(form) is null)
        {
            return "The number of replicas must be a whole number, 0 or more.";
        }

        try
        {
            // A browser that leaves must not keep a change from its audit record. The store limits the wait.
            await action.Run(ReplicasIn(form) ?? 0, author, CancellationToken.None);
            return null;
        }
        catch (Exception e) when (e is ControlException or NoLeaderException)
        {
            return (e as ControlException)?.Reason ?? e.Message;
        }
    }

    private static ulong? ReplicasIn(IFormCollection form) =>
        ulong.TryParse(form["replicas"].ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null;

    private static Page Confirmation(PageAction action, Preview preview, string problem)
    {
        var input = action.Replicas is { } replicas
            ? Html.Of(
                $"""
                <input name="replicas" type="number" min="0" max="{ServiceValidation.MaxReplicas}"
                value="{replicas}" aria-label="Replicas" required autofocus>
                """
            )
            : Html.Empty;
        return new(action.Question, action.Target.Kind == "node" ? "nodes" : "services", _ => Html.Empty)
        {
            Fixed = $"""
                <p class="banner" role="alert">{problem}</p>
                {action.Effect}{preview.Text}
                <form id="confirm" class="actions" method="post">
                <input type="hidden" name="preview" value="{preview.Digest}">
                <input type="hidden" name="state" value="{action.Target.State}">{input}
                <button>{action.Label}</button><a href="{action.Target.Path}">Cancel</a>
                </form>
                """,
        };
    }
}
