using System.Text;
using Swarm.Cli.Builds;
using Swarm.Compose.Conversion;

namespace Swarm.Cli.Stacks;

/// <summary>Builds the images of a stack on the manager, from which the other nodes get them.</summary>
internal static class StackBuilds
{
    /// <summary>Returns the ids of the images by their tags.</summary>
    public static async Task<Dictionary<string, string>> RunAsync(Invocation call, IReadOnlyList<StackBuild> builds, bool isQuiet)
    {
        var engine = call.Session.Engine;
        if (builds.Count > 0)
        {
            // An engine that is no manager says so before the builds.
            await engine.JsonAsync(HttpMethod.Get, "/swarm", call.Cancellation);
        }

        Dictionary<string, string> ids = [];
        foreach (var build in builds.DistinctBy(build => build.Image))
        {
            if (await BuildAsync(call, build, isQuiet) != 0)
            {
                throw new CommandException($"the build of {build.Image} has failed, and nothing was deployed");
            }

            // Otherwise nodes would ask a registry for this name, and might get another image.
            if (!await engine.IsClusterImageAsync(build.Image, call.Cancellation))
            {
                throw new CommandException(
                    $"this cluster does not pass {build.Image} on to its nodes: push it to a registry, and name it as the service's image"
                );
            }

            var image = await engine.JsonAsync(HttpMethod.Get, $"/images/{build.Image}/json", call.Cancellation);
            ids[build.Image] = image.GetProperty("Id").GetString()!;
        }

        return ids;
    }

    private static async Task<int> BuildAsync(Invocation call, StackBuild build, bool isQuiet)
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

            var command = BuildCommand.CreateForBuildx();
            var arguments = command.Flags.Parse([$"--tag={build.Image}", isQuiet ? "--quiet" : "--quiet=false", .. build.Arguments]);
            return await command.Run(call with { Session = session, Arguments = arguments });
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
