using System.Net;
using System.Text;
using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Builds;
using Swarm.Compose.Conversion;

namespace Swarm.Cli.Stacks;

/// <summary>Builds the images of a stack on the manager, from which the other nodes get them.</summary>
internal static class StackBuilds
{
    /// <summary>Returns the images that exist nowhere, and can be built. Compose builds those too.</summary>
    public static async Task<HashSet<string>> MissingAsync(Invocation call, Stack stack)
    {
        var engine = call.Session.Engine;
        HashSet<string> missing = [];
        foreach (var image in stack.Services.Where(one => one.CanBeBuilt).Select(one => one.Spec.TaskTemplate!.ContainerSpec!.Image!))
        {
            var users = await engine.ServicesAsync(call.Cancellation, KeyValuePair.Create("label", $"{StackLabels.Image}={image}"));
            if (
                await HaveRunAsync(call, users)
                || await IdOfAsync(call, image) != ""
                || await engine.IsClusterImageAsync(image, call.Cancellation)
            )
            {
                continue;
            }

            try
            {
                await engine.RemoteImageAsync(image, call.Session.Configuration.Credentials.For(image), call.Cancellation);
            }
            catch (EngineClientException e)
            {
                await call.Session.Error.WriteLineAsync($"{image} is built, because it cannot be pulled: {e.Message}");
                missing.Add(image);
            }
        }

        return missing;
    }

    /// <param name="built">Receives the tags with the digests of the builds.</param>
    public static async Task RunAsync(Invocation call, IReadOnlyList<StackBuild> builds, Dictionary<string, string> built, bool isQuiet)
    {
        List<(string Tag, string Id)> unheld = [];
        foreach (var build in builds.DistinctBy(build => build.Image))
        {
            var id = await BuildAsync(call, build, isQuiet);
            if (await HoldAsync(call, build.Image, id) is { } image)
            {
                built[build.Image] = image;
            }
            else
            {
                unheld.Add((build.Image, id));
            }
        }

        foreach (var (tag, id) in unheld)
        {
            await CheckUnheldAsync(call, tag, id);
        }
    }

    private static async Task<string?> HoldAsync(Invocation call, string tag, string id)
    {
        try
        {
            var held = await call.Session.Engine.TryHoldImageAsync(tag, id, call.Cancellation);
            if (held?.Warning is { } warning)
            {
                await call.Session.Error.WriteLineAsync(warning);
            }

            return held?.Image;
        }
        catch (EngineClientException e)
        {
            var remedy = e.Status == HttpStatusCode.Forbidden ? ". Ask an administrator to allow POST /swarm/image/hold" : "";
            throw new CommandException($"nothing was deployed, because the build of {tag} cannot be held: {e.Message}{remedy}");
        }
    }

    /// <summary>A manager of 1.4 holds nothing, and takes the image by its tag. 1.6 refuses every build that is not held.</summary>
    private static async Task CheckUnheldAsync(Invocation call, string tag, string id)
    {
        // Otherwise nodes would ask a registry for this name, and might get another image.
        if (!await call.Session.Engine.IsClusterImageAsync(tag, call.Cancellation))
        {
            throw new CommandException(
                $"this cluster does not pass {tag} on to its nodes: push it to a registry, and name it as the service's image"
            );
        }

        if (await IdOfAsync(call, tag) != await IdOfAsync(call, id))
        {
            throw new CommandException($"nothing was deployed, because {tag} has changed since its build: try again");
        }

        await call.Session.Error.WriteLineAsync($"this manager cannot hold the build of {tag}, so nobody else may build that tag now");
    }

    /// <summary>A restored service may name an image that was lost. Only a container shows that a node has had it.</summary>
    private static async Task<bool> HaveRunAsync(Invocation call, IReadOnlyList<Service> services)
    {
        if (services.Count == 0)
        {
            return false;
        }

        var tasks = await call.Session.Engine.TasksAsync(
            call.Cancellation,
            [.. services.Select(service => KeyValuePair.Create("service", service.ID))]
        );
        return tasks.Count == 0 || tasks.Any(task => task.Status?.ContainerStatus?.ContainerID is [_, ..]);
    }

    private static async Task<string> IdOfAsync(Invocation call, string tag)
    {
        try
        {
            var image = await call.Session.Engine.JsonAsync(HttpMethod.Get, $"/images/{ApiPath.Segments(tag)}/json", call.Cancellation);
            return image.GetProperty("Id").GetString()!;
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return "";
        }
    }

    /// <summary>Returns the id that the build itself reports. Its tag may name another image at once.</summary>
    private static async Task<string> BuildAsync(Invocation call, StackBuild build, bool isQuiet)
    {
        var outer = call.Session;
        using var input = new MemoryStream(Encoding.UTF8.GetBytes(build.Input));
        var streams = outer.Streams with { Input = input, InputTerminal = null, Output = isQuiet ? Stream.Null : outer.Streams.Output };
        using var session = new Session(outer.Program, streams, outer.Options, outer.Time);

        // The engine is chosen first, so that no argument of the build, such as DOCKER_HOST, can change it.
        _ = session.Engine;

        // The command takes the values of arguments and secrets from variables.
        var before = build.Variables.Keys.ToDictionary(name => name, Environment.GetEnvironmentVariable);
        try
        {
            foreach (var (name, value) in build.Variables)
            {
                Environment.SetEnvironmentVariable(name, value);
            }

            var id = "";
            var command = BuildCommand.CreateForStack(new(build.SecretFiles), result => id = result);
            var arguments = command.Flags.Parse([$"--tag={build.Image}", isQuiet ? "--quiet" : "--quiet=false", .. build.Arguments]);
            if (await command.Run(call with { Session = session, Arguments = arguments }) != 0 || id.Length == 0)
            {
                throw new CommandException($"the build of {build.Image} has failed, and nothing was deployed");
            }

            return id;
        }
        finally
        {
            foreach (var (name, value) in before)
            {
                Environment.SetEnvironmentVariable(name, value);
            }
        }
    }
}
