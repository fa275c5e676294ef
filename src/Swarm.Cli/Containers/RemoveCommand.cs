namespace Swarm.Cli.Containers;

internal static class RemoveCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var force = flags.Switch("force", 'f', "Kill a running container, then remove it");
        var link = flags.Switch("link", 'l', "Remove the given link instead of the container");
        var volumes = flags.Switch("volumes", 'v', "Remove the container's anonymous volumes too");
        return new Command("CONTAINER [CONTAINER...]", "Remove one or more containers", flags, ArgumentCount.AtLeast(1), call =>
            call.RemoveEachAsync(force.Value, async container =>
            {
                var name = container.Trim('/');
                if (name.Length == 0)
                {
                    throw new CommandException("Container name cannot be empty");
                }

                await call.Session.Engine.RemoveContainerAsync(name, force.Value, volumes.Value, link.Value, call.Cancellation);
                return container;
            })
        );
    }
}
