using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Threading.Channels;

namespace Swarm.Cli.Sessions;

/// <summary>Runs a CLI plugin of docker's client, such as docker-compose.</summary>
internal sealed class PluginCommand(Session session, string path)
{
    /// <summary>Number of signals after which a running plugin is killed.</summary>
    private const int MaxSignals = 3;

    /// <summary>Where packages install plugins.</summary>
    private static readonly string[] SystemFolders =
    [
        "/usr/local/lib/docker/cli-plugins",
        "/usr/local/libexec/docker/cli-plugins",
        "/usr/lib/docker/cli-plugins",
        "/usr/libexec/docker/cli-plugins",
    ];

    /// <summary>All folders that may contain plugins, by precedence.</summary>
    public static IEnumerable<string> Folders(Session session) =>
        [.. session.Configuration.PluginFolders, Path.Combine(session.Options.ConfigurationFolder, "cli-plugins"), .. SystemFolders];

    /// <summary>Returns `null` if the plugin is not installed. A broken one counts as absent.</summary>
    /// <param name="warns">Whether to say why a plugin is broken.</param>
    public static PluginCommand? Find(Session session, string name, bool warns = true)
    {
        var plugin = InstalledPlugin.Find(session, name);
        if (warns && plugin?.Error is { } error)
        {
            session.Warn($"Plugin \"{plugin.Path}\" is not valid: {error}");
        }

        return plugin is { Error: null } ? new PluginCommand(session, plugin.Path) : null;
    }

    /// <param name="words">The command line, starting with the plugin's name.</param>
    public async Task<int> RunAsync(IReadOnlyList<string> words, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo(path, [.. session.Options.Words, .. words]);
        start.Environment["DOCKER_CLI_PLUGIN_ORIGINAL_CLI_COMMAND"] = Environment.ProcessPath;
        if (!session.IsDocker && EngineConnection.CurrentContext(session) == ContextStore.Default && session.Options.Host is null)
        {
            // Plugins know only docker's default address.
            start.Environment["DOCKER_HOST"] = EngineConnection.DefaultHost(session);
        }

        await using var socket = new PluginSocket();
        start.Environment[PluginSocket.Variable] = socket.Address;
        var signals = Channel.CreateBounded<PosixSignal>(MaxSignals);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Catch);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Catch);
        using var process = Process.Start(start)!;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var stopping = StopOnSignalsAsync(process, socket, signals.Reader, ended.Token);
        await process.WaitForExitAsync(cancellation);
        await ended.CancelAsync();
        var isKilled = await stopping;
        return isKilled ? 1 : process.ExitCode;

        void Catch(PosixSignalContext caught)
        {
            caught.Cancel = true;
            signals.Writer.TryWrite(caught.Signal);
        }
    }

    /// <summary>Tells the plugin to stop at the first signal, and kills it if more follow before it exits.</summary>
    /// <returns>Whether the plugin was killed.</returns>
    private async Task<bool> StopOnSignalsAsync(
        Process process,
        PluginSocket socket,
        ChannelReader<PosixSignal> signals,
        CancellationToken ended
    )
    {
        var count = 0;
        try
        {
            await foreach (var signal in signals.ReadAllAsync(ended))
            {
                // The terminal sends SIGINT to both processes.
                if (signal == PosixSignal.SIGINT && session.Streams.IsTerminal)
                {
                    continue;
                }

                await socket.CloseAsync();
                if (++count == MaxSignals)
                {
                    await session.Error.WriteLineAsync($"got {count} SIGTERM/SIGINTs, forcefully exiting");
                    process.Kill();
                    return true;
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The plugin has exited.
        }

        return false;
    }
}
