namespace Swarm.Cli.Containers;

internal static class DiffCommand
{
    public static Command Create() =>
        new("CONTAINER", "Show the files that a container has changed", new FlagSet(), ArgumentCount.Exactly(1), async call =>
        {
            foreach (var change in await call.Session.Engine.ContainerChangesAsync(call.Arguments[0], call.Cancellation))
            {
                await call.Session.Out.WriteLineAsync($"{"CAD"[(int)change.Kind]} {change.Path}");
            }

            return 0;
        });
}
