using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Audit;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Networks;
using Swarm.Api.Services;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Sites;
using Swarm.Manager.History;
using Swarm.Store;

namespace Swarm.Api.Stacks;

/// <summary>Extensions of Docker's API that deploy a stack, list its deployments, and undo them.</summary>
internal static class DeploymentEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access, INetworkCatalog networks)
    {
        routes.MapGet("/swarm/stacks/{name}/deployments", async context =>
        {
            var view = await access.ReadAsync(context.RequestAborted);
            var history = new DeploymentHistory(IsRecording: true, DeploymentWriter.HistoryOf(view, context.RouteString("name")));
            await context.WriteJsonAsync(history with { ReadsAllFields = true }, DeploymentJson.Default.DeploymentHistory);
        });
        routes.MapGet("/swarm/stacks/{name}/deployments/{number}", async context =>
        {
            var view = await access.ReadAsync(context.RequestAborted);
            await context.WriteJsonAsync(DeploymentWriter.Write(view, Find(view, context)), DeploymentJson.Default.DeploymentInfo);
        });
        routes.MapGet("/swarm/stacks/{name}/deployments/{number}/output", context => OutputAsync(context, access));
        routes.MapPost("/swarm/stacks/{name}/deployments", context => DeployAsync(context, access.ForDeployment(), networks));
        routes.MapPost("/swarm/stacks/{name}/rollback", context => RollBackAsync(context, access));
    }

    internal static StackRelease ReleaseOf(string stack, IReadOnlyList<Model.ServiceSpec> specs, DeployRequest asked) =>
        new(stack, specs)
        {
            Removed = [.. asked.Removed?.OfType<string>() ?? []],
            InTheWay = [.. (asked.InTheWay ?? []).Intersect(asked.Removed ?? []).OfType<string>()],
            Message = asked.Message ?? "",
            StopsJobs = asked.StopJobs,
            RollsBackOnFailure = asked.RollbackOnFailure,
            AllowsRejected = asked.AllowRejected,
        };

    private static Model.Deployment Find(StoreView view, HttpContext context)
    {
        var (stack, text) = (context.RouteString("name"), context.RouteString("number"));
        var number = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var parsed) ? parsed : 0;
        return view.Deployments.Find(Model.Deployment.IdOf(stack, number))
            ?? throw EngineException.NotFound($"stack {stack} has no deployment {text}");
    }

    private static async Task OutputAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        var step = Find(view, context).Steps.FirstOrDefault(one => one.Name == context.QueryString("job"));
        string[] lines = [];
        if (view.Tasks.Find(step?.FailedTaskId ?? "") is { Status.State: Model.TaskState.Failed } task)
        {
            lines = await FailedOutput.ReadAsync(view, access.Tasks.Logs, task, context.RequestAborted);
        }

        await context.WriteJsonAsync(lines, DeploymentJson.Default.StringArray);
    }

    private static async Task DeployAsync(HttpContext context, ManagerAccess access, INetworkCatalog networks)
    {
        var (stack, cancellation) = (context.RouteString("name"), context.RequestAborted);
        var asked = await context.ReadJsonAsync(DeploymentJson.Default.DeployRequest);
        var (store, specs, warnings) = (access.Store, new List<Model.ServiceSpec>(), new List<string>());
        await store.ReadAsync(cancellation);
        foreach (var service in asked?.Services ?? throw EngineException.BadRequest("the services are missing"))
        {
            var read = ServiceSpecReader.Read(service?.Spec ?? new(), networks);
            var before = store.View.Services.FindByName(read.Annotations.Name)?.Spec;
            var (spec, own) = await ServiceEndpoints.CompleteAsync(read, before, service?.RegistryAuth, access, cancellation);
            specs.Add(spec);
            warnings.AddRange((own ?? []).Select(warning => $"{spec.Annotations.Name}: {warning}"));
        }

        var release = ReleaseOf(stack, specs, asked);
        var control = access
            .ServicesWith(name => NetworkEndpoints.FindName(networks, name))
            .For(ApiClient.Describe(context).Who)
            .Deployments;
        var (deployment, versions) = await DeploymentFiles.DeployAsync(access, control, release, asked.Files, cancellation);
        await RespondAsync(context, store, control, deployment, versions, () =>
            warnings.Concat(
                from service in store.View.ServicesOfStack(stack)
                where !service.PendingDelete
                from warning in SiteConsent.Warnings(store.View, service.Id)
                select $"{service.UniqueName}: {warning}"
            )
        );
    }

    private static async Task RollBackAsync(HttpContext context, ManagerAccess access)
    {
        var (stack, cancellation) = (context.RouteString("name"), context.RequestAborted);
        var asked = await context.ReadJsonAsync(DeploymentJson.Default.StackRollbackRequest) ?? new(null, false, null, false);
        var (store, view) = (access.Store, await access.ReadAsync(cancellation));
        var choice = new UndoChoice(asked.Number, asked.To);
        var undo = DeploymentUndo.Of(view, stack, choice);
        await undo.CheckFilesAsync(view, access.Tasks.Paths, cancellation);
        if (asked.DryRun)
        {
            await context.WriteJsonAsync(new DeployResponse(PlanOf(view, undo), [.. undo.Remarks]), DeploymentJson.Default.DeployResponse);
            return;
        }

        var control = access.Services.For(ApiClient.Describe(context).Who).Deployments;
        var deployment = await control.RollBackAsync(
            stack,
            choice with
            {
                Number = undo.Numbers[^1],
            },
            asked.Message ?? "",
            asked.StopJobs,
            cancellation
        );
        await RespondAsync(context, store, control, deployment, versions: null, () => undo.Remarks);
    }

    private static DeploymentInfo PlanOf(StoreView view, DeploymentUndo undo)
    {
        var plan = DeploymentWriter.Write(
            view,
            new()
            {
                Meta = new() { CreatedAt = view.Now },
                Kind = Model.DeploymentKind.Rollback,
                Steps = [.. undo.Steps],
                Undoes = [.. undo.Numbers],
            }
        );
        return plan with { Services = [.. plan.Services.Zip(undo.Steps, Describe)] };

        StepInfo Describe(StepInfo info, Model.DeploymentStep step) =>
            info with
            {
                To = step.To,
                Changes = step.Staged is { } target ? [.. SpecChanges.InDetail(view.Services.Find(step.ServiceId)!.Spec, target)] : [],
            };
    }

    private static async Task RespondAsync(
        HttpContext context,
        IObjectStore store,
        DeploymentControl control,
        Model.Deployment? deployment,
        ChosenVersion[]? versions,
        Func<IEnumerable<string>> warnings
    )
    {
        DeploymentInfo? begun = null;
        if (deployment is not null)
        {
            context.Features.Get<RequestDetails>()?.Add("deployment", $"{deployment.Number}");
            deployment = await control.AfterFirstRoundAsync(deployment, context.RequestAborted);
            begun = DeploymentWriter.Write(store.View, deployment);
        }

        var response = new DeployResponse(begun, [.. warnings()]) { Versions = versions };
        await context.WriteJsonAsync(response, DeploymentJson.Default.DeployResponse);
    }
}
