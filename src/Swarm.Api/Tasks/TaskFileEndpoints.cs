using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Containers;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Manager.Operations.Exec;

namespace Swarm.Api.Tasks;

/// <summary>The equivalent of /containers/{id}/archive for tasks on any node. A client first chooses one of those that run.</summary>
internal static class TaskFileEndpoints
{
    public static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        routes.MapGet("/tasks/{id}/running", context => ListAsync(context, access));
        routes.MapMethods("/tasks/{id}/archive", ["HEAD"], context => ReadAsync(context, access, download: null));
        routes.MapGet("/tasks/{id}/archive", context => ReadAsync(context, access, context.Response.Body));
        routes.MapPut("/tasks/{id}/archive", context => WriteAsync(context, access));
    }

    private static async Task ListAsync(HttpContext context, ManagerAccess access)
    {
        var tasks = TaskExecs.Running(await access.ReadAsync(context.RequestAborted), context.RouteString("id"));
        var slots = tasks.ToLookup(task => task.Slot);
        await context.WriteJsonAsync([.. tasks.Select(task => new RunningTask(task.Id, NameOf(task)))], RunJson.Default.RunningTaskArray);

        string NameOf(Model.SwarmTask task) =>
            task is { Slot: > 0, Run: null } && slots[task.Slot].Count() == 1 ? $"{task.ServiceName}.{task.Slot}" : task.Id;
    }

    private static Task ReadAsync(HttpContext context, ManagerAccess access, Stream? download)
    {
        var (task, path) = (context.RouteString("id"), context.QueryString("path"));
        return access.Tasks.Archives.ReadAsync(task, path, Describe, download, context.RequestAborted);

        void Describe(byte[] stat)
        {
            context.Response.Headers[ContainerFileEndpoints.StatHeader] = Convert.ToBase64String(stat);
            context.Response.ContentType = ContainerFileEndpoints.Archive;
        }
    }

    private static Task WriteAsync(HttpContext context, ManagerAccess access) =>
        access.Tasks.Archives.WriteAsync(
            context.RouteString("id"),
            context.QueryString("path"),
            context.Request.Body,
            context.QueryBool("noOverwriteDirNonDir"),
            context.QueryBool("copyUIDGID"),
            context.RequestAborted
        );
}
