using Swarm.Api.Client;
using Swarm.Engine.Containers.Wire;

namespace Swarm.Cli.Containers;

/// <summary>`docker run`: creates a container, joins its streams, starts it and ends with its exit code.</summary>
internal static class RunCommand
{
    // Exit statuses of docker run for a container that failed to start.
    private const int CannotInvoke = 126,
        NotFound = 127;

    // Errors that docker's client reports before it considers the command as run.
    private const string NoTerminal = "the input device is not a TTY",
        Conflict = "conflicting options: cannot specify both --attach and --detach";

    public static Command Create()
    {
        var flags = new FlagSet { StopsAtFirstArgument = true };
        var creation = new ContainerCreation(flags);
        var detach = flags.Switch("detach", 'd', "Run in the background and print the container's ID");
        var detachKeys = flags.Text("detach-keys", null, "Keys that leave the container running, such as ctrl-p,ctrl-q");
        var forwardSignals = flags.Switch("sig-proxy", null, "Pass signals on to the process", initial: true);
        return new Command(
            "IMAGE [COMMAND] [ARG...]",
            "Create a container from an image and run it",
            flags,
            ArgumentCount.AtLeast(1),
            async call =>
            {
                var (session, cancellation) = (call.Session, call.Cancellation);
                try
                {
                    var request = creation.ToRequest(call, attaches: !detach.Value);
                    var attaches = request.AttachStdin || request.AttachStdout || request.AttachStderr;
                    if (detach.Value && attaches)
                    {
                        throw new CommandException(Conflict);
                    }

                    if (request.AttachStdin && request.Tty && session.Streams.InputTerminal is null)
                    {
                        throw new CommandException(NoTerminal);
                    }

                    var id = await creation.RunAsync(session, request, cancellation);
                    if (!attaches)
                    {
                        await session.Out.WriteLineAsync(id);
                        await session.Engine.StartContainerAsync(id, cancellation);
                        return 0;
                    }

                    var keys = detachKeys.IsSet ? detachKeys.Value : session.Configuration.DetachKeys;
                    return await RunAttachedAsync(session, id, request, keys, forwardSignals.Value, cancellation);
                }
                catch (Exception e) when (Failures.Describe(e, session) is { } message and not (NoTerminal or Conflict))
                {
                    throw ContainerCreation.Failure(call, message, e is CommandException ? ContainerCreation.Refused : StatusOf(message));
                }
            }
        );
    }

    private static async Task<int> RunAttachedAsync(
        Session session,
        string id,
        ContainerCreateRequest request,
        string? detachKeys,
        bool forwardsSignals,
        CancellationToken cancellation
    )
    {
        using var signals = forwardsSignals ? new SignalForwarding(session, id) : null;
        var query = new QueryString()
            .Add("stream", true)
            .Add("stdin", request.AttachStdin)
            .Add("stdout", request.AttachStdout)
            .Add("stderr", request.AttachStderr)
            .Add("detachKeys", detachKeys);
        await using var connection = await session.Engine.UpgradeAsync($"/containers/{id}/attach{query}", null, cancellation);

        // Wait before starting: with --rm, the container may be gone right after its exit.
        var condition = request.HostConfig!.AutoRemove ? "removed" : "next-exit";
        var exit = session.Engine.WaitForContainerAsync(id, condition, cancellation);
        using var streams = new AttachedStreams(session, connection, request.Tty, detachKeys);
        var copying = streams.RunAsync(request.AttachStdin, cancellation);
        await session.Engine.StartContainerAsync(id, cancellation);
        using var size = request.Tty ? AttachedStreams.FollowSize(session, id, cancellation) : null;
        return await AttachedStreams.ExitCodeAsync(copying, exit);
    }

    private static int StatusOf(string message) =>
        message.Contains("executable file not found", StringComparison.Ordinal)
        || message.Contains("no such file or directory", StringComparison.Ordinal)
            ? NotFound
        : message.Contains("permission denied", StringComparison.Ordinal) || message.Contains("is a directory", StringComparison.Ordinal)
            ? CannotInvoke
        : ContainerCreation.Refused;
}
