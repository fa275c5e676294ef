using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>Converts a compose project to requests of the Engine API.</summary>
public static class StackConversion
{
    /// <exception cref="ComposeException">The project is invalid, or a setting is unknown or not supported in a cluster.</exception>
    public static Stack Convert(ComposeProject project) => Convert(project, new ConversionContext(project));

    /// <summary>
    /// Gives keys the meaning that they have under Compose, and reads `build`. The image of a service that names none is STACK-SERVICE.
    /// </summary>
    /// <inheritdoc cref="Convert(ComposeProject)"/>
    public static Stack ConvertWithBuilds(ComposeProject project) => ConvertWithBuilds(project, builds: _ => true);

    /// <param name="builds">Returns whether to build an image that its service names.</param>
    public static Stack ConvertWithBuilds(ComposeProject project, Func<string, bool> builds) =>
        Convert(
            project,
            new ConversionContext(project)
            {
                Builds = [],
                BuildsImage = builds,
                Meaning = new ComposeMeaning(project.Root),
            }
        );

    private static Stack Convert(ComposeProject project, ConversionContext context)
    {
        var root = context.Root;
        root.Text("version");
        root.Ignore(context.Meaning is null ? [] : ["version"], "it is obsolete, so remove it");
        root.Ignore(root.Text("name") == project.Name ? [] : ["name"], "the command names the stack");
        root.Reject("models", "not supported: run the model's server as a service");
        List<StackService> services = [];
        foreach (var (key, service) in context.All("services"))
        {
            context.Attempt(() => services.Add(ServiceConversion.Convert(key, service, context)));
        }

        foreach (var (key, volume) in context.All("volumes"))
        {
            context.Attempt(() => MountConversion.Check(key, volume, context));
        }

        IReadOnlyList<StackNetwork> networks = [];
        IReadOnlyList<StackFile> secrets = [],
            configs = [];
        context.Attempt(() => networks = NetworkConversion.Convert(context));
        context.Attempt(() => secrets = FileConversion.Convert("secrets", context));
        context.Attempt(() => configs = FileConversion.Convert("configs", context));
        root.End();
        context.ThrowProblems();
        var ordered = Dependencies.InOrder(services, root);
        if (services.Count == 0)
        {
            throw new ComposeException($"{project.Root.At.File}: no service is defined in the active profiles");
        }

        return new Stack(project.Name, ordered, networks, secrets, configs, context.Remarks)
        {
            Builds = context.Builds ?? [],
            Folder = context.Meaning is null ? null : project.Folder,
            UnsetOf = new UnsetUses(project, context.Unset).Of,
        };
    }
}
