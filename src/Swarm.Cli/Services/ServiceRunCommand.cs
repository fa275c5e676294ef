using Swarm.Api.Client;
using Swarm.Api.Wire;
using Swarm.Cli.Containers;
using Swarm.Cli.Images;
using Swarm.Compose.Conversion;

namespace Swarm.Cli.Services;

/// <summary>`service run`, with the flags and defaults of `docker compose run --rm`.</summary>
internal static class ServiceRunCommand
{
    private const int Failure = 125;

    public static Command Create()
    {
        var flags = new FlagSet { StopsAtFirstArgument = true };
        var entrypoint = flags.Text("entrypoint", null, "Replace the entrypoint; an empty one removes it");
        var env = flags.List("env", 'e', "Set environment variables", check: Checks.Variable);
        var image = flags.Text("image", null, "Run this image in place of the service's");
        var interactive = flags.Switch("interactive", 'i', "Pass the standard input on, which is the default");
        var noTty = flags.Switch("no-tty", 'T', "Do not allocate a terminal");
        var tty = flags.Switch("tty", 't', "Allocate a terminal; the default if input and output are one");
        var user = flags.Text("user", 'u', "User and group: NAME|UID[:GROUP|GID]");
        var withAuth = flags.Switch("with-registry-auth", null, "Send the credentials of the registry of --image to the node");
        var workdir = flags.Text("workdir", 'w', "Working directory in the container");
        return new Command(
            "SERVICE [COMMAND] [ARG...]",
            "Run one command with the image, settings and data of a service",
            flags,
            ArgumentCount.AtLeast(1),
            call =>
            {
                var streams = call.Session.Streams;
                var hasInput = !interactive.IsSet || interactive.Value;
                var hasTerminal = !noTty.Value && (tty.IsSet ? tty.Value : streams is { IsTerminal: true, InputTerminal: not null });
                if (hasInput && hasTerminal && streams.InputTerminal is null)
                {
                    throw new CommandException("the input device is not a TTY");
                }

                if (withAuth.Value && !image.IsSet)
                {
                    throw new CommandException("--with-registry-auth needs --image", Failure);
                }

                var size = hasTerminal && streams.OutputTerminal is { } terminal ? Linux.Terminal.SizeOf(terminal) : null;
                var request = new ServiceRunRequest
                {
                    Image = image.IsSet ? NameOf(image.Value) : null,
                    Entrypoint = entrypoint.IsSet ? WordsOf(entrypoint.Value) : null,
                    Cmd = [.. call.Arguments.Skip(1)],
                    Env = VariableFiles.Environment([], env.Value),
                    User = user.Value,
                    WorkingDir = workdir.Value,
                    Tty = hasTerminal,
                    AttachStdin = hasInput,
                    ConsoleSize = size is { } known ? [known.Rows, known.Columns] : null,
                };
                return RunAsync(call, request, withAuth.Value ? call.Session.Configuration.Credentials.For(image.Value) : null);
            }
        );
    }

    /// <summary>An empty name is usually a variable that a script lacks, and must not run the service's own image.</summary>
    private static string NameOf(string image)
    {
        if (image.Length == 0)
        {
            throw new CommandException("--image needs the name of an image", Failure);
        }

        ContentTrust.CheckEnvironment(image);
        return ImageName.IsShortId(image) ? image : ImageName.Familiar(image);
    }

    /// <summary>The engine's spelling for no entrypoint is one empty word.</summary>
    private static List<string> WordsOf(string entrypoint)
    {
        try
        {
            return [.. ShellWords.Split(entrypoint).DefaultIfEmpty("")];
        }
        catch (FormatException e)
        {
            throw new CommandException($"invalid --entrypoint: {e.Message}", Failure);
        }
    }

    private static async Task<int> RunAsync(Invocation call, ServiceRunRequest request, string? auth)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        var prepared = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var following = FollowAsync(call with { Cancellation = over.Token }, request, auth, prepared);
        ServiceRunEvent step;
        try
        {
            if (await Task.WhenAny(following, prepared.Task) != following)
            {
                await RelayAsync(call, new ExecReference(await prepared.Task, IsInTask: true), request);
            }

            step = await following;
        }
        finally
        {
            await over.CancelAsync();
        }

        if (step.Warning is { } warning)
        {
            call.Session.Warn(warning);
        }

        if (step.Error is { } error)
        {
            throw new CommandException(error, step.ExitCode ?? Failure);
        }

        return step.ExitCode ?? Failure;
    }

    /// <summary>Holds the request with which the command lives, and returns its last line.</summary>
    private static async Task<ServiceRunEvent> FollowAsync(
        Invocation call,
        ServiceRunRequest request,
        string? auth,
        TaskCompletionSource<string> prepared
    )
    {
        string? shown = null;
        await foreach (var step in call.Session.Engine.RunInServiceAsync(call.Arguments[0], request, auth, call.Cancellation))
        {
            switch (step)
            {
                case { Image: not null, Warning: { } warning }:
                    call.Session.Warn(warning);
                    break;
                case { ExitCode: not null }:
                    return step;
                case { ExecID: { } exec }:
                    prepared.TrySetResult(exec);
                    break;
                case { Waiting: { } reason } when reason != shown:
                    shown = reason;
                    await call.Session.Error.WriteLineAsync($"{call.Arguments[0]}: {reason}");
                    break;
            }
        }

        throw new CommandException("the manager did not say how the command has ended", Failure);
    }

    private static async Task RelayAsync(Invocation call, ExecReference exec, ServiceRunRequest request)
    {
        var session = call.Session;
        await using var connection = await session.Engine.AttachExecAsync(exec, new() { Tty = request.Tty }, call.Cancellation);
        using var size = request.Tty ? AttachedStreams.FollowSize(session, Resize) : null;
        using var streams = new AttachedStreams(session, connection, request.Tty, session.Configuration.DetachKeys);
        if (await streams.RunAsync(request.AttachStdin, call.Cancellation))
        {
            throw new CommandException("the command is stopped, because its client has detached", Failure);
        }

        Task Resize(int rows, int columns) => session.Engine.ResizeExecAsync(exec, rows, columns, call.Cancellation);
    }
}
