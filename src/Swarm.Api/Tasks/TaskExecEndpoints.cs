using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Swarm.Api.Containers;
using Swarm.Api.Exec;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Engine.Containers;
using Swarm.Engine.Exec;
using Swarm.Engine.Shim;
using Swarm.Images;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Exec;
using Swarm.Model;

namespace Swarm.Api.Tasks;

/// <summary>
/// An extension of Docker's API: the equivalent of /containers/{id}/exec and /exec/{id} for tasks on any node. {id} is a
/// task, SERVICE.SLOT or a service. The manager that receives the request keeps the execs in memory, as nodes do with theirs.
/// </summary>
internal static class TaskExecEndpoints
{
    /// <summary>Maximum number of execs that have not ended.</summary>
    private const int MaxExecs = 1024;

    public static void Map(IEndpointRouteBuilder routes, ManagerAccess access)
    {
        var execs = new ConcurrentDictionary<string, TaskExec>(StringComparer.Ordinal);
        var ended = new ConcurrentQueue<string>();
        routes.MapPost("/services/{id}/run", new ServiceRunEndpoint(access, execs).RunAsync);
        routes.MapPost("/tasks/{id}/exec", context => CreateAsync(context, access, execs));
        routes.MapPost("/tasks/exec/{id}/start", context => StartAsync(context, Get(context, execs), Retire, access.Time));
        routes.MapPost("/tasks/exec/{id}/resize", async context =>
        {
            var (rows, columns) = (ContainerEndpoints.Size(context, "h"), ContainerEndpoints.Size(context, "w"));
            Get(context, execs).Resize(rows, columns);
            await context.SendEmptyAsync(StatusCodes.Status200OK);
        });
        routes.MapGet("/tasks/exec/{id}/json", context =>
            context.WriteJsonAsync(Inspect(Get(context, execs)), EngineJson.Default.ExecInspect)
        );

        // The newest stay, because their clients have yet to ask for the exit code.
        void Retire(TaskExec exec)
        {
            ended.Enqueue(exec.Id);
            if (ended.Count > Thresholds.Current.EndedExecs && ended.TryDequeue(out var oldest))
            {
                execs.TryRemove(oldest, out _);
            }
        }
    }

    private static async Task CreateAsync(HttpContext context, ManagerAccess access, ConcurrentDictionary<string, TaskExec> execs)
    {
        var request = await context.ReadJsonAsync(EngineJson.Default.ExecCreateRequest) ?? new ExecCreateRequest();
        var exec = await access.Tasks.Execs.CreateAsync(context.RouteString("id"), CommandOf(request), context.RequestAborted);
        if (execs.Count(one => !one.Value.IsEnded) >= MaxExecs)
        {
            throw new EngineException(
                StatusCodes.Status429TooManyRequests,
                $"this manager is already running {MaxExecs} task execs: wait for one to end or use another manager"
            );
        }

        execs[exec.Id] = exec;
        await context.WriteJsonAsync(new ExecCreated(exec.Id), EngineJson.Default.ExecCreated, StatusCodes.Status201Created);
    }

    private static async Task StartAsync(HttpContext context, TaskExec exec, Action<TaskExec> retire, TimeProvider time)
    {
        var request = await context.ReadJsonAsync(EngineJson.Default.ExecStartRequest) ?? new ExecStartRequest();
        if (request.Detach)
        {
            throw EngineException.NotImplemented("task execs cannot run detached, because the manager relays their streams");
        }

        if (!exec.TryClaim())
        {
            throw ExecEngine.AlreadyStarted(exec.Id, exec.IsEnded);
        }

        try
        {
            await context.HijackAsync(
                exec.Command.Tty ? Hijack.RawStream : Hijack.MultiplexedStream,
                (client, closed) => RunAsync(exec, client, closed),
                separateHead: time
            );
        }
        finally
        {
            retire(exec);
        }
    }

    private static async Task RunAsync(TaskExec exec, Stream client, CancellationToken closed)
    {
        try
        {
            await exec.RunAsync(client, closed);
        }
        catch (ControlException e)
        {
            await StreamError.WriteAsync(client, exec.Command.Tty, ShimFrameKind.Stderr, e.Message, closed);
        }
    }

    private static TaskExec Get(HttpContext context, ConcurrentDictionary<string, TaskExec> execs) =>
        execs.GetValueOrDefault(context.RouteString("id"))
        ?? throw EngineException.NotFound($"No such exec instance: {context.RouteString("id")}");

    private static TaskExecCommand CommandOf(ExecCreateRequest request) =>
        new()
        {
            Arguments = [.. request.Cmd ?? []],
            Env = [.. request.Env ?? []],
            User = request.User ?? "",
            WorkingDir = request.WorkingDir ?? "",
            Tty = request.Tty,
            Privileged = request.Privileged,
            Stdin = request.AttachStdin,
            Stdout = request.AttachStdout,
            Stderr = request.AttachStderr,
            DetachKeys = request.DetachKeys ?? "",
            Size = request.ConsoleSize is [var rows, var columns] ? (rows, columns) : null,
        };

    private static ExecInspect Inspect(TaskExec exec) =>
        new()
        {
            ID = exec.Id,
            Running = exec.IsRunning,
            ExitCode = exec.ExitCode,
            Pid = exec.Pid,
            ContainerID = exec.Task.Status.Container?.ContainerId ?? "",
            OpenStdin = exec.Command.Stdin,
            OpenStdout = exec.Command.Stdout,
            OpenStderr = exec.Command.Stderr,
            CanRemove = exec.IsEnded,
            ProcessConfig = new ExecProcessConfig(
                exec.Command.Tty,
                exec.Command.Arguments[0],
                [.. exec.Command.Arguments[1..]],
                exec.Command.Privileged,
                exec.Command.User
            ),
        };
}
