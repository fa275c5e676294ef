using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Swarm.Api.Http;
using Swarm.Api.Membership;
using Swarm.Api.Wire;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Operations.Exec;
using Swarm.Manager.Operations.Runs;
using Swarm.Store;

namespace Swarm.Api.Tasks;

/// <summary>
/// POST /services/{id}/run. The command lives as long as this request. Its streams cannot serve for that: over TCP, a client that was
/// killed looks like one whose input has ended.
/// </summary>
/// <param name="execs">The execs that clients can start.</param>
internal sealed class ServiceRunEndpoint(ManagerAccess access, ConcurrentDictionary<string, TaskExec> execs)
{
    /// <summary>The time between two lines. Only a write finds a client whose machine is gone.</summary>
    private static readonly TimeSpan Pulse = TimeSpan.FromSeconds(3);

    internal async Task RunAsync(HttpContext context)
    {
        var request = await context.ReadJsonAsync(RunJson.Default.ServiceRunRequest) ?? new();
        var (store, service, command) = (access.Store, context.RouteString("id"), CommandOf(request));
        if (request.Image is { } name)
        {
            var auth = context.Request.Headers["X-Registry-Auth"].ToString();
            command = command with { Image = await RunImages.FindAsync(access, service, name, auth, context.RequestAborted) };
        }

        var task = await ServiceRun.CreateAsync(store, service, command, access.Ids, context.RequestAborted);
        var run = new ServiceRun(store, access.Tasks.Execs, task);
        JsonLines lines;
        ServiceRunEvent last;
        string? warning;
        try
        {
            lines = await JsonLines.StartAsync(context);
            if (command.Image is { } image)
            {
                await lines.WriteAsync(new() { Image = image.Name, Warning = image.Warning }, RunJson.Default.ServiceRunEvent);
            }

            last = await FollowAsync(run, lines, context.RequestAborted);
        }
        finally
        {
            warning = await run.RemoveAsync();
        }

        await lines.WriteAsync(last with { Warning = warning }, RunJson.Default.ServiceRunEvent);
    }

    private async Task<ServiceRunEvent> FollowAsync(ServiceRun run, JsonLines lines, CancellationToken cancellation)
    {
        TaskExec? exec = null;
        try
        {
            exec = await PulseAsync(run.PrepareAsync(cancellation));
            execs[exec.Id] = exec;
            await lines.WriteAsync(new() { ExecID = exec.Id }, RunJson.Default.ServiceRunEvent);
            var (status, error) = await PulseAsync(run.RunAsync(exec, cancellation));
            return new() { ExitCode = status, Error = error };
        }
        catch (Exception e) when (e is ControlException or NoLeaderException)
        {
            return new() { ExitCode = ServiceRun.Failure, Error = e.Message };
        }
        finally
        {
            execs.TryRemove(exec?.Id ?? "", out _);
        }

        async Task<T> PulseAsync<T>(Task<T> step)
        {
            while (await Task.WhenAny(step, Task.Delay(Pulse, access.Time, CancellationToken.None)) != step)
            {
                await lines.WriteAsync(new() { Waiting = run.Delay }, RunJson.Default.ServiceRunEvent);
            }

            return await step;
        }
    }

    /// <summary>As in Go, a null in a list of texts is an empty text.</summary>
    private static RunCommand CommandOf(ServiceRunRequest request) =>
        new()
        {
            Entrypoint = [.. request.Entrypoint?.Select(word => word ?? "") ?? []],
            Arguments = [.. request.Cmd?.Select(word => word ?? "") ?? []],
            Env = [.. request.Env?.Select(variable => variable ?? "") ?? []],
            User = request.User ?? "",
            WorkingDir = request.WorkingDir ?? "",
            Tty = request.Tty,
            Stdin = request.AttachStdin,
            ConsoleSize = request.ConsoleSize is [var rows, var columns] ? [rows, columns] : [],
        };
}
