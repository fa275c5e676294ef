using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Images;
using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Api.Tasks;

/// <summary>The /tasks endpoints.</summary>
internal static class TaskEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/tasks", context => ListAsync(context, access));
        routes.MapGet("/tasks/{id}", context => InspectAsync(context, access));
    }

    private static async Task ListAsync(HttpContext context, ManagerAccess access)
    {
        var filters = Filters.Read(context, "id", "label", "name", "node", "service", "desired-state", "runtime", "_up-to-date");
        var states = filters["desired-state"].Where(one => one.Length > 0).Select(State).ToHashSet();
        var view = await access.ReadAsync(context.RequestAborted);
        var services = filters["service"].Select(one => view.Service(one).Id).ToHashSet(StringComparer.Ordinal);
        var nodes = filters["node"].Select(one => view.Node(one).Id).ToHashSet(StringComparer.Ordinal);
        var freshness = filters.Has("_up-to-date") ? new Dictionary<string, TaskFreshness?>(StringComparer.Ordinal) : null;
        // Attachments of standalone containers to cluster networks are stored as tasks, but are not listed.
        var tasks = Candidates(view, services, nodes)
            .Where(one =>
                one.Spec.Attached is null
                && filters.Exact("runtime", "container")
                && filters.Prefix("id", one.Id)
                && filters.Prefix("name", one.Name)
                && filters.Labels("label", one.ServiceLabels)
                && (services.Count == 0 || services.Contains(one.ServiceId))
                && (nodes.Count == 0 || nodes.Contains(one.NodeId))
                && (states.Count == 0 || states.Contains(TaskMapping.Desired(view, one)))
                && (freshness is null || IsUpToDate(view, one, freshness))
            )
            .Select(one => TaskMapping.Write(view, one));
        await context.WriteJsonAsync<IReadOnlyList<TaskInspect>>([.. tasks], SwarmJson.Default.IReadOnlyListTaskInspect);
    }

    private static async Task InspectAsync(HttpContext context, ManagerAccess access)
    {
        var view = await access.ReadAsync(context.RequestAborted);
        await context.WriteJsonAsync(TaskMapping.Write(view, view.Task(context.RouteString("id"))), SwarmJson.Default.TaskInspect);
    }

    /// <summary>Uses an index if a filter allows it, because a cluster may have a million tasks.</summary>
    private static IEnumerable<SwarmTask> Candidates(StoreView view, HashSet<string> services, HashSet<string> nodes) =>
        services.Count > 0 ? services.SelectMany(view.TasksOfService)
        : nodes.Count > 0 ? nodes.SelectMany(view.TasksOnNode)
        : view.Tasks;

    private static bool IsUpToDate(StoreView view, SwarmTask task, Dictionary<string, TaskFreshness?> freshness)
    {
        if (!freshness.TryGetValue(task.ServiceId, out var known))
        {
            known = view.Services.Find(task.ServiceId) is { } service ? new TaskFreshness(service, view) : null;
            freshness[task.ServiceId] = known;
        }

        return known?.IsUpToDate(task) == true;
    }

    private static string State(string text)
    {
        var state = text.ToLowerInvariant();
        return Enum.GetValues<TaskState>().Any(one => TaskMapping.State(one) == state)
            ? state
            : throw EngineException.BadRequest($"Invalid desired-state filter: '{text}'");
    }
}
