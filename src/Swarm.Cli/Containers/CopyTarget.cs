using System.Net;
using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.Cli.Containers;

/// <summary>What the name before the colon of `cp` means: a container of this node, or else a task of the cluster.</summary>
/// <param name="Route">The API's path for its archives.</param>
internal sealed record CopyTarget(string Route)
{
    /// <exception cref="CommandException">A write would reach only one of several tasks.</exception>
    public static async Task<CopyTarget> FindAsync(Invocation call, string name, bool isWritten)
    {
        if (call.Session.IsDocker || await IsContainerAsync(call, name) || await TasksAsync(call, name) is not [var first, ..] tasks)
        {
            return new($"/containers/{ApiPath.Segments(name)}/archive");
        }

        if (tasks.Length > 1)
        {
            var several = $"{name} has {tasks.Length} running tasks, whose files may differ";
            if (isWritten)
            {
                throw new CommandException($"{several}: name one, such as {first.Name}");
            }

            await call.Session.Error.WriteLineAsync($"{several}: copying from {first.Name}");
        }

        return new($"/tasks/{ApiPath.Segment(first.ID)}/archive");
    }

    private static async Task<bool> IsContainerAsync(Invocation call, string name)
    {
        try
        {
            if (IdPrefix.Resembles(name) && await ExecCommand.IsNameOfServiceOnlyAsync(call.Session.Engine, name, call.Cancellation))
            {
                return false;
            }

            var root = $"/containers/{ApiPath.Segments(name)}/archive?path=/";
            using var response = await call.Session.Engine.RequestAsync(HttpMethod.Head, root, call.Cancellation);
            return true;
        }
        catch (EngineClientException e)
        {
            // The copy itself reports any other refusal, with the text that an answer to HEAD lacks.
            return e.Status != HttpStatusCode.NotFound;
        }
    }

    private static async Task<RunningTask[]> TasksAsync(Invocation call, string name)
    {
        try
        {
            return await call.Session.Engine.RunningTasksAsync(name, call.Cancellation);
        }
        catch (EngineClientException e) when (e.Status is HttpStatusCode.NotFound or HttpStatusCode.ServiceUnavailable)
        {
            await ClusterLookup.RequireAnswerAsync(call.Session.Engine, name, e, call.Cancellation);

            // It is no service either, or the engine is no manager. The copy then reports the missing container.
            return [];
        }
    }
}
