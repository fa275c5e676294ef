using System.CommandLine;
using Swarm.Cli;
using Swarm.Cli.OwnCommands;
using Swarm.Daemon.Options;
using Swarm.Linux;
using Failures = Swarm.Cli.Sessions.Failures;

namespace Swarm.Commands.Daemon;

/// <summary>`swarm daemon` and `dockerd`: runs one node.</summary>
internal static class DaemonCommand
{
    private const int Failure = 1;
    private const string Summary = "Run a container engine, standalone or as a node of a swarm";

    /// <summary>Returns an entry for `swarm --help`. <see cref="FlagReader"/> parses the daemon's arguments, not this command.</summary>
    public static Command HelpEntry() => new("daemon", Summary);

    /// <summary>Returns the daemon's arguments, including a -H before `daemon`, or `null` if the command is a different one.</summary>
    public static IReadOnlyList<string>? ArgumentsOf(string[] args)
    {
        var index = 0;
        while (index < args.Length && args[index].StartsWith('-'))
        {
            index +=
                args[index] is "-H" or "--host" ? 2
                : args[index].StartsWith("--host=", StringComparison.Ordinal) || args[index].StartsWith("-H", StringComparison.Ordinal) ? 1
                : args.Length;
        }

        return index < args.Length && args[index] == "daemon" ? [.. args[..index], .. args[(index + 1)..]] : null;
    }

    /// <summary>Prints help or version, validates the configuration, or runs the daemon until it stops.</summary>
    public static async Task<int> RunAsync(
        CliContext cli,
        DaemonDefaults defaults,
        IReadOnlyList<string> arguments,
        string version,
        Func<DaemonOptions, Task<int>> run
    )
    {
        var isRunning = false;
        try
        {
            var commandLine = new FlagReader(DaemonFlags.All).Read(arguments, defaults.Program);
            if (commandLine.Bool("help"))
            {
                new HelpLayout(cli.Out, Swarm.Cli.Sessions.StandardStreams.ColumnsOfProcess).Write(defaults.Program, Manual(defaults));
                return 0;
            }

            if (commandLine.Bool("version"))
            {
                var build = ProgramVersion.Current.Commit;
                await cli.Out.WriteLineAsync(
                    defaults.Program == DaemonDefaults.Dockerd.Program ? $"Docker version {version}, build {build}" : version
                );
                return 0;
            }

            var options = new DaemonOptionsReader(defaults, commandLine).Read();
            if (commandLine.Bool("validate"))
            {
                if (options.IgnoredInFile.Count > 0)
                {
                    var lines = options.IgnoredInFile.Select(line => $"\n  {Model.TerminalText.Printable(line)}");
                    throw new FlagException($"the daemon would start, but ignore a part of its configuration file:{string.Concat(lines)}");
                }

                await cli.Out.WriteLineAsync("configuration OK");
                return 0;
            }

            isRunning = true;
            return await run(options);
        }
        catch (Exception e) when (e is FlagException or IOException)
        {
            await cli.Error.WriteLineAsync(
                e is FlagException { PointsToHelp: true } ? $"{e.Message}\nSee '{defaults.Program} --help'." : e.Message
            );
            return Failure;
        }
        catch (Exception e) when (!isRunning)
        {
            // A running daemon that fails leaves its stack trace in the log instead.
            await cli.Error.WriteLineAsync(Failures.Internal(e, withStack: arguments.Contains("--debug") || arguments.Contains("-D")));
            return Failure;
        }
    }

    public static CommandManual Manual(DaemonDefaults defaults) =>
        new("daemon", Summary, "[OPTIONS]", [.. DaemonFlags.All.Where(flag => !flag.Hidden).Select(Describe)], [])
        {
            Examples =
            [
                defaults.Program,
                $"{defaults.Program} --data-root /srv/containers --label zone=a",
                $"{defaults.Program} --config-file daemon.json --validate",
            ],
        };

    private static (string Name, string Text) Describe(DaemonFlag flag) =>
        (
            $"{(flag.Short is { } letter ? $"-{letter}, " : "")}--{flag.Name} {flag.Placeholder}".TrimEnd(),
            flag.Remark is null ? flag.Help : $"{flag.Help} ({flag.Remark})"
        );
}
