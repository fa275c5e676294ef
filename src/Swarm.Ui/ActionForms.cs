using System.Globalization;
using Microsoft.AspNetCore.Http;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Operations.Images;
using Swarm.Security.Audit;
using Swarm.Store;
using Swarm.Ui.Pages;
using Swarm.Ui.Streams;

namespace Swarm.Ui;

/// <summary>Shows the dry run of an action, carries it out when that is confirmed, and records it.</summary>
internal sealed class ActionForms(IObjectStore store, Controls controls, ClusterPaths paths, PlanQueue plans, PageAudit audit)
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <param name="path">The verb, and the id of a service or node, or "stacks" and the name of a stack.</param>
    /// <param name="show">Sends a page with a status.</param>
    internal async Task RespondAsync(HttpContext context, string[] path, Visitor visitor, Func<Page, int, Task> show)
    {
        var (request, cancellation) = (context.Request, context.RequestAborted);
        ulong? replicas = ulong.TryParse(request.Query["replicas"], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? count
            : null;
        var find = (StoreView view) => Find(view, path, replicas);
        if (EventStream.IsRequested(request) && request.Query["shown"] is [{ } shown])
        {
            await show(new("", "", snapshot => Confirmations.NoticeOf(find(snapshot.View), shown)), StatusCodes.Status200OK);
            return;
        }

        var (view, isConfirmed) = (store.View, HttpMethods.IsPost(request.Method) && request.HasFormContentType);
        if (find(view) is not { } action)
        {
            await show(Confirmations.Gone, StatusCodes.Status404NotFound);
            return;
        }

        if (action.Replicas is not null && replicas is null)
        {
            var isMistyped = isConfirmed || request.Query.ContainsKey("replicas");
            await show(Confirmations.ChoiceOf(action, isMistyped), isMistyped ? StatusCodes.Status409Conflict : StatusCodes.Status200OK);
            return;
        }

        var preview = await Preview.OfAsync(view, plans, controls, action, cancellation);
        if (!isConfirmed)
        {
            await show(Confirmations.Of(action, preview, problem: null), StatusCodes.Status200OK);
            return;
        }

        var form = await request.ReadFormAsync(cancellation);
        var problem = WhyNot(action, preview, form) ?? await Refusals.OfAsync(() => RunAsync(action, find, visitor));
        Record(context, visitor, action, problem is null ? AuditTrail.Ok : "failed");
        if (problem is null)
        {
            UiGate.Redirect(context.Response, visitor.Entrance.Home + action.Target.Path);
        }
        else
        {
            await show(Confirmations.Of(action, preview, problem), StatusCodes.Status409Conflict);
        }
    }

    /// <summary>A browser that leaves must not keep a change from its audit record. The store limits the wait.</summary>
    private async Task RunAsync(PageAction action, Func<StoreView, PageAction?> find, Visitor visitor)
    {
        await _turn.WaitAsync(CancellationToken.None);
        try
        {
            // The dry run has taken time, and this manager's replica may lack a change that a colleague has just made.
            if (find(await store.ReadAsync(CancellationToken.None))?.Target.State != action.Target.State)
            {
                throw ControlException.Invalid($"Nothing was done, because {action.Target.Change} meanwhile.");
            }

            await action.Run(controls.For(PageAudit.NameOf(visitor.Session)), CancellationToken.None);
        }
        finally
        {
            _turn.Release();
        }
    }

    private PageAction? Find(StoreView view, string[] path, ulong? replicas) =>
        path switch
        {
            [var verb, "stacks", var name] => StackActions.Of(view, name, verb, paths),
            [var verb, var id] => new ClusterActions(view, paths)
                .Of(id, replicas)
                .FirstOrDefault(one => ClusterActions.VerbOf(one.Label) == verb),
            _ => null,
        };

    private void Record(HttpContext context, Visitor visitor, PageAction action, string result)
    {
        var details = $"{action.Target.Kind}={action.Target.Name}" + (action.Replicas is { } count ? $" replicas={count}" : "");
        audit.Add(context, visitor.Session, "page " + ClusterActions.VerbOf(action.Label), details, result);
    }

    /// <summary>Returns <c>null</c> if the form confirms what would happen now.</summary>
    private static string? WhyNot(PageAction action, Preview preview, IFormCollection form)
    {
        if (form["state"] != action.Target.State)
        {
            return $"Nothing was done, because {action.Target.Change} meanwhile. This page shows the present state.";
        }

        var isAsShown = preview.Refusal is null && form["preview"].ToString() == preview.Digest;
        return isAsShown ? null : "Nothing was done, because the action would now have another effect. This page shows the present one.";
    }
}
