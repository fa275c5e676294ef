using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>Converts a compose project to requests of the Engine API.</summary>
public static class StackConversion
{
    /// <exception cref="ComposeException">The project is invalid, or a setting is unknown or not supported in a cluster.</exception>
    public static Stack Convert(ComposeProject project) => Convert(project, new ConversionContext(project));

    /// <summary>Also reads `build`, for a lab. The image of a service that names none is STACK-SERVICE, as with Compose.</summary>
    /// <inheritdoc cref="Convert(ComposeProject)"/>
    public static Stack ConvertWithBuilds(ComposeProject project) => Convert(project, new ConversionContext(project) { Builds = [] });

    private static Stack Convert(ComposeProject project, ConversionContext context)
    {
        var root = context.Root;
        root.Text("version");
        root.Text("name");
        root.Reject("models", "models are not supported");
        var services = context.All("services").Select(one => ServiceConversion.Convert(one.Key, one.Section, context)).ToList();
        var ordered = Dependencies.InOrder(services, root);
        var networks = NetworkConversion.Convert(context);
        foreach (var (key, volume) in context.All("volumes"))
        {
            MountConversion.Check(key, volume, context);
        }

        var secrets = FileConversion.Convert("secrets", context);
        var configs = FileConversion.Convert("configs", context);
        root.End();
        return services.Count == 0
            ? throw new ComposeException($"{project.Root.At.File}: no service is defined in the active profiles")
            : new Stack(project.Name, ordered, networks, secrets, configs, context.Remarks) { Builds = context.Builds ?? [] };
    }
}
