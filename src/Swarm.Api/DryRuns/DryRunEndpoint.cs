using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Networks;
using Swarm.Api.Nodes;
using Swarm.Api.Services;
using Swarm.Api.Wire;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Forecasts;
using Swarm.Manager.Inventory;
using Swarm.Manager.Membership;

namespace Swarm.Api.DryRuns;

/// <summary>
/// POST /swarm/dry-run, an extension of Docker's API. It is a route of its own, because an engine that does not know a parameter of the
/// real request would ignore it, and make the change.
/// </summary>
internal static class DryRunEndpoint
{
    private const string OfDemotion =
        "A real demotion first copies the images and sent files that only this manager has, and is refused if no other takes them.";

    private const string OfLeavingVolumes =
        "A real removal first waits up to a minute for the volumes that are leaving the node. The dry run assumes that none arrives.";

    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access, INetworkCatalog networks) =>
        routes.MapPost("/swarm/dry-run", context => RespondAsync(context, access, networks));

    private static async Task RespondAsync(HttpContext context, ManagerAccess access, INetworkCatalog networks)
    {
        var cancellation = context.RequestAborted;
        var asked = await context.ReadJsonAsync(DryRunJson.Default.DryRunRequest) ?? new DryRunRequest();
        foreach (var removal in Each(asked.RemoveNodes))
        {
            // A real removal waits too, so it does not refuse a node that was just demoted.
            var node = (await access.ReadAsync(cancellation)).Node(removal.ID ?? "");
            await Departures.WaitForDemotionAsync(access.Store, node.Id, access.Time, cancellation);
        }

        var before = await access.ReadAsync(cancellation);
        List<string> warnings = [];
        var forecast = IsEmpty(asked)
            ? new Forecast([], [], [])
            : await access.Plans.ForecastAsync(before, copy => ChangeAsync(access.On(copy)), cancellation);
        await context.WriteJsonAsync(DryRunWriter.Write(before, forecast, warnings), DryRunJson.Default.DryRunResult);

        async Task ChangeAsync(ManagerAccess trial)
        {
            warnings.AddRange(await ChangeServicesAsync(context, asked, trial, networks));
            warnings.AddRange(await ChangeNodesAsync(asked, trial, cancellation));
        }
    }

    /// <returns>The warnings.</returns>
    private static async Task<List<string>> ChangeServicesAsync(
        HttpContext context,
        DryRunRequest asked,
        ManagerAccess trial,
        INetworkCatalog networks
    )
    {
        List<string> warnings = [];
        var requests = new ServiceRequests(context, trial, networks);
        foreach (var spec in Each(asked.CreateServices))
        {
            warnings.AddRange((await requests.CreateAsync(Adapted(spec))).Warnings ?? []);
        }

        foreach (var update in Each(asked.UpdateServices))
        {
            var service = trial.Store.View.Service(update.ID ?? "");
            var own = await requests.UpdateAsync(service.Id, service.Meta.Version, Adapted(update.Spec), fromPrevious: false);
            warnings.AddRange(own ?? []);
        }

        foreach (var rollback in Each(asked.RollBackServices))
        {
            var service = trial.Store.View.Service(rollback.ID ?? "");
            var (version, cancellation) = (service.Meta.Version, context.RequestAborted);
            var own = await RevisionEndpoints.ReturnToPreviousAsync(trial, service.Id, version, rollback.LastChange, cancellation);
            warnings.AddRange(own ?? []);
        }

        return warnings;

        ServiceSpec Adapted(ServiceSpec? sent) => LegacyServiceClients.Adapt(sent ?? new ServiceSpec(), context.ApiVersion());
    }

    /// <returns>The warnings.</returns>
    private static async Task<List<string>> ChangeNodesAsync(DryRunRequest asked, ManagerAccess trial, CancellationToken cancellation)
    {
        List<string> warnings = [];
        foreach (var update in Each(asked.UpdateNodes))
        {
            var wanted = NodeMapping.Read(update.Spec ?? new NodeSpec());
            var node = trial.Store.View.Node(update.ID ?? "");
            if (node.Spec.Role == Model.NodeRole.Manager && wanted.Role == Model.NodeRole.Worker)
            {
                warnings.Add(OfDemotion);
            }

            await trial.Nodes.UpdateAsync(node.Id, node.Meta.Version, wanted, cancellation);
            if (wanted.Role != node.Role)
            {
                var view = trial.Store.View;
                await trial.Store.CommitAsync(RoleChange.To(wanted.Role, view.Node(node.Id), view), cancellation);
            }
        }

        foreach (var removal in Each(asked.RemoveNodes))
        {
            var node = trial.Store.View.Node(removal.ID ?? "");
            if (removal.Force && Departures.HasLeavingVolumes(trial.Store.View, node.Id))
            {
                warnings.Add(OfLeavingVolumes);
            }

            warnings.AddRange(Departures.WarningsOf(trial.Store.View, node.Id));
            await trial.Nodes.RemoveAsync(node.Id, removal.Force, cancellation);
        }

        return warnings;
    }

    /// <summary>Clients send an empty request to learn whether the route exists.</summary>
    private static bool IsEmpty(DryRunRequest asked)
    {
        var hasServices = Each(asked.CreateServices).Any() || Each(asked.UpdateServices).Any() || Each(asked.RollBackServices).Any();
        var hasNodes = Each(asked.UpdateNodes).Any() || Each(asked.RemoveNodes).Any();
        return !hasServices && !hasNodes;
    }

    /// <summary>JSON may have null in place of a list, and of its items.</summary>
    private static IEnumerable<T> Each<T>(T[]? items) => (items ?? []).OfType<T>();
}
