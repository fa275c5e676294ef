namespace Swarm.Cli.Containers;

internal static class StartCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var attach = flags.Switch("attach", 'a', "Show the output and pass signals on");
        var detachKeys = flags.Text("detach-keys", null, "Keys that leave the container running, such as ctrl-p,ctrl-q");
        var interactive = flags.Switch("interactive", 'i', "Pass the standard input on");
        return new Command("CONTAINER [CONTAINER...]", "Start one or more stopped containers", flags, ArgumentCount.AtLeast(1), call =>
        {
            if (!attach.Value && !interactive.Value)
            {
                return StartAsync(call);
            }

            return call.Arguments.Count == 1
                ? AttachCommand.RunAsync(
                    call,
                    interactive.Value,
                    forwardsSignals: attach.Value,
                    detachKeys.IsSet ? detachKeys.Value : call.Session.Configuration.DetachKeys,
                    starts: true
                )
                : throw new CommandException("you cannot start and attach multiple containers at once");
        });
    }

    private static async Task<int> StartAsync(Invocation call)
    {
        var failed = call.Arguments.ToList();
        var status = await call.ForEachAsync(async container =>
        {
            await call.Session.Engine.StartContainerAsync(container, call.Cancellation);
            failed.Remove(container);
        });
        return status == 0 ? 0 : throw new CommandException($"Error: failed to start containers: {string.Join(", ", failed)}");
    }
}
