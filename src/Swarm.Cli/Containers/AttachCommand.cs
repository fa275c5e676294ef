using Swarm.Api.Client;

namespace Swarm.Cli.Containers;

internal static class AttachCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var detachKeys = flags.Text("detach-keys", null, "Keys that leave the container running, such as ctrl-p,ctrl-q");
        var noInput = flags.Switch("no-stdin", null, "Do not pass the standard input on");
        var forwardSignals = flags.Switch("sig-proxy", null, "Pass signals on to the process", initial: true);
        return new Command("CONTAINER", "Join the standard streams of a running container", flags, ArgumentCount.Exactly(1), call =>
            RunAsync(
                call,
                !noInput.Value,
                forwardSignals.Value,
                detachKeys.IsSet ? detachKeys.Value : call.Session.Configuration.DetachKeys,
                starts: false
            )
        );
    }

    /// <param name="starts">Whether to start the container after attaching. Otherwise it must be running.</param>
    /// <returns>The exit code of the container; 0 if the user detached.</returns>
    public static async Task<int> RunAsync(Invocation call, bool sendsInput, bool forwardsSignals, string? detachKeys, bool starts)
    {
        var (session, cancellation) = (call.Session, call.Cancellation);
        var container = await session.Engine.ContainerAsync(call.Arguments[0], cancellation);
        var obstacle = container.State switch
        {
            { Paused: true } => "paused container, unpause it first",
            { Restarting: true } => "restarting container, wait until it is running",
            { Running: false } => "stopped container, start it first",
            _ => null,
        };
        if (!starts && obstacle is not null)
        {
            throw new CommandException("You cannot attach to a " + obstacle);
        }

        var (id, hasTerminal) = (container.Id, container.Config.Tty);
        sendsInput &= container.Config.OpenStdin;
        if (sendsInput && hasTerminal && session.Streams.InputTerminal is null)
        {
            throw new CommandException("the input device is not a TTY");
        }

        using var signals = forwardsSignals && !hasTerminal ? new SignalForwarding(session, id) : null;
        var query = new QueryString()
            .Add("stream", true)
            .Add("stdin", sendsInput)
            .Add("stdout", true)
            .Add("stderr", true)
            .Add("detachKeys", detachKeys);
        await using var connection = await session.Engine.UpgradeAsync($"/containers/{id}/attach{query}", null, cancellation);
        var end = starts ? "next-exit" : "not-running";
        var exit = session.Engine.WaitForContainerAsync(id, container.HostConfig.AutoRemove ? "removed" : end, cancellation);
        using var streams = new AttachedStreams(session, connection, hasTerminal, detachKeys);
        var copying = streams.RunAsync(sendsInput, cancellation);
        if (starts)
        {
            await session.Engine.StartContainerAsync(id, cancellation);
        }

        using var size = hasTerminal ? AttachedStreams.FollowSize(session, id, cancellation) : null;
        return await AttachedStreams.ExitCodeAsync(copying, exit);
    }
}
