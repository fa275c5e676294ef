using Swarm.Api.Client;

namespace Swarm.Cli.Containers;

/// <summary>Commands that change the state of containers by one request each.</summary>
internal static class StateCommands
{
    private const string Containers = "CONTAINER [CONTAINER...]";

    public static Command Kill()
    {
        var flags = new FlagSet();
        var signal = flags.Text("signal", 's', "Signal to send instead of SIGKILL");
        return Each("Kill one or more running containers", flags, (engine, container, cancellation) =>
            engine.KillContainerAsync(container, signal.Value.Length > 0 ? signal.Value : "KILL", cancellation)
        );
    }

    public static Command Pause() =>
        Each("Pause all processes of one or more containers", new FlagSet(), (engine, container, cancellation) =>
            engine.PauseContainerAsync(container, cancellation)
        );

    public static Command Unpause() =>
        Each("Resume all processes of one or more containers", new FlagSet(), (engine, container, cancellation) =>
            engine.UnpauseContainerAsync(container, cancellation)
        );

    public static Command Stop() => Ending("Stop one or more running containers", engine => engine.StopContainerAsync);

    public static Command Restart() => Ending("Restart one or more containers", engine => engine.RestartContainerAsync);

    public static Command Rename() => new("CONTAINER NEW_NAME", "Rename a container", new FlagSet(), ArgumentCount.Exactly(2), async call =>
        {
            var (container, name) = (call.Arguments[0].Trim(), call.Arguments[1].Trim());
            if (container.Length == 0 || name.Length == 0)
            {
                throw new CommandException("Error: Neither old nor new names may be empty");
            }

            await call.Session.Engine.RenameContainerAsync(container, name, call.Cancellation);
            return 0;
        });

    public static Command Wait() =>
        new(
            Containers,
            "Wait until one or more containers stop, then print their exit codes",
            new FlagSet(),
            ArgumentCount.AtLeast(1),
            call =>
                call.ForEachAsync(async container =>
                {
                    var waited = await call.Session.Engine.WaitForContainerAsync(container, "not-running", call.Cancellation);
                    return waited.StatusCode.ToString();
                })
        );

    /// <param name="end">Returns the request, which takes a container, a signal and a timeout.</param>
    private static Command Ending(string summary, Func<EngineClient, Func<string, string?, long?, CancellationToken, Task>> end)
    {
        var flags = new FlagSet();
        var signal = flags.Text("signal", 's', "Signal to send to the container");
        var timeout = flags.Number("timeout", 't', "Seconds to wait before killing the container");
        flags.Alias("time", timeout);
        return Each(summary, flags, (engine, container, cancellation) =>
            end(engine)(container, signal.Value.Length > 0 ? signal.Value : null, timeout.Value, cancellation)
        );
    }

    private static Command Each(string summary, FlagSet flags, Func<EngineClient, string, CancellationToken, Task> request) =>
        new(Containers, summary, flags, ArgumentCount.AtLeast(1), call =>
            call.ForEachAsync(container => request(call.Session.Engine, container, call.Cancellation))
        );
}
