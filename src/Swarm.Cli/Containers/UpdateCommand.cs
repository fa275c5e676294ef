using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

internal static class UpdateCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var resources = new ResourceFlags(flags);
        return new Command(
            "CONTAINER [CONTAINER...]",
            "Change the limits of one or more containers",
            flags,
            ArgumentCount.AtLeast(1),
            async call =>
            {
                if (!flags.All.Any(flag => flag.IsSet))
                {
                    throw new CommandException("you must provide one or more flags when using this command");
                }

                var request = resources.AddTo(new HostConfig());
                var warnings = new List<string>();
                var status = await call.ForEachAsync(async container =>
                {
                    var updated = await call.Session.Engine.UpdateContainerAsync(container, request, call.Cancellation);
                    warnings.AddRange(updated.Warnings ?? []);
                    return container;
                });
                foreach (var warning in warnings)
                {
                    await call.Session.Error.WriteLineAsync(warning);
                }

                return status;
            }
        );
    }
}
