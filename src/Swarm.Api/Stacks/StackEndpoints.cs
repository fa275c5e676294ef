using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Networks;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Operations.Images;
using Swarm.Store;

namespace Swarm.Api.Stacks;

/// <summary>Extensions of Docker's API that answer a client's questions before a deployment. They change nothing.</summary>
internal static class StackEndpoints
{
    internal static void Map(IEndpointRouteBuilder routes, ManagerAccess access, INetworkCatalog networks)
    {
        DeploymentEndpoints.Map(routes, access, networks);
        routes.MapPost("/swarm/stack/paths", context => PathsAsync(context, access));
        routes.MapPost("/swarm/stack/records", async context =>
        {
            var asked = await context.ReadJsonAsync(StackJson.Default.StackRecordsRequest);
            var inventory = new StackInventory(await access.ReadAsync(context.RequestAborted), asked?.Name ?? "");
            await context.WriteJsonAsync(inventory.Describe(asked?.Sources ?? [], access.NodeId), StackJson.Default.StackRecords);
        });
        routes.MapPost("/swarm/stack/check", context => CheckAsync(context, access, networks));
    }

    private static async Task CheckAsync(HttpContext context, ManagerAccess access, INetworkCatalog networks)
    {
        var cancellation = context.RequestAborted;
        var steps = await context.ReadJsonAsync(StackJson.Default.StackSteps) ?? throw EngineException.BadRequest("the steps are missing");
        var before = await access.ReadAsync(cancellation);
        var copy = new MemoryStore(access.Time, before);
        var check = await new StackRehearsal(access.RehearsingOn(copy), networks, cancellation).RunAsync(steps);
        var unused = steps.Used is { } used ? DeploymentFiles.UnusedAfter(before, copy.View, used) : null;
        var hasForecast = steps.WantsForecast && check.Refusals.Count == 0;
        var forecast = hasForecast ? await StackForecast.OfAsync(before, steps, access, networks, cancellation) : null;
        await context.WriteJsonAsync(check with { Unused = unused, Forecast = forecast }, StackJson.Default.StackCheck);
    }

    private static async Task PathsAsync(HttpContext context, ManagerAccess access)
    {
        var asked = await context.ReadJsonAsync(StackJson.Default.StackPathsRequest);
        var volumes = asked?.Volumes ?? [];
        var view = await access.ReadAsync(context.RequestAborted);
        var contents = (asked?.Contents ?? [])
            .Where(content => content?.Source is not null)
            .Select(content => (content.Source, content.Names));
        var answers = await access.Tasks.Paths.AskAsync(asked?.Paths ?? [], volumes, contents, context.RequestAborted);
        var nodes = answers.Select(Write).OrderBy(node => node.Name, StringComparer.Ordinal);
        var recorded = view.Volumes.Where(volume => volume.NodeId.Length > 0).Select(volume => volume.Name).Intersect(volumes);
        var lost =
            from secret in view.Secrets
            let digest = secret.Annotations.Labels.GetValueOrDefault(Model.ProjectLabels.Blob)
            where digest is not null && view.RegistryBlobs.Find(digest)?.Holders.Any(IsReadyManager) != true
            select secret.Id;
        await context.WriteJsonAsync(new StackPaths([.. nodes], [.. recorded], [.. lost]), StackJson.Default.StackPaths);

        bool IsReadyManager(string id) => view.Nodes.Find(id) is { Role: Model.NodeRole.Manager, Status.State: Model.NodeState.Ready };
    }

    private static PathsOfNode Write(ClusterPaths.Answer answer) =>
        new(
            answer.Node,
            answer.HasAnswered,
            answer.Existing,
            answer.WithData,
            answer.OfDocker,
            [.. answer.Contents.Select(one => new ContentAnswer(one.Source, one.IsWritten, one.IsEmpty, one.Version, one.Mark, one.Extra))]
        );
}
