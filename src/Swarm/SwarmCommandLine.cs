using System.CommandLine;
using Swarm.Api.Client;
using Swarm.Cli.OwnCommands;
using Swarm.Cli.OwnCommands.Backups;
using Swarm.Cli.OwnCommands.Cluster;
using Swarm.Cli.OwnCommands.Registry;
using Swarm.Cli.OwnCommands.Services;
using Swarm.Cli.OwnCommands.Sites;
using Swarm.Cli.Sessions;
using Swarm.Commands;
using Swarm.Commands.Chaos;
using Swarm.Commands.Consensus;
using Swarm.Commands.Daemon;
using Swarm.Commands.Labs;
using Swarm.Commands.Machines;
using Swarm.Commands.Text;
using Swarm.Commands.Ui;
using Swarm.Daemon.Options;
using Swarm.Lab;
using Swarm.Lab.Processes;
using Swarm.Linux;
using Command = System.CommandLine.Command;
using CommandLine = Swarm.Cli.CommandLine;
using HelpLayout = Swarm.Cli.HelpLayout;
using OwnCommand = Swarm.Cli.OwnCommand;

namespace Swarm;

/// <summary>
/// Runs the command line of `swarm`: docker's commands, the daemon, and the commands that docker does not have.
/// </summary>
internal static class SwarmCommandLine
{
    /// <summary>Time that a command has to clean up after Ctrl-C, for example to remove a lab that was starting.</summary>
    private static readonly TimeSpan CleanUpTime = TimeSpan.FromMinutes(2);

    /// <param name="runDaemon">Runs the daemon until cancelled and returns the exit status.</param>
    public static async Task<int> InvokeAsync(
        string[] args,
        Func<DaemonOptions, CancellationToken, Task<int>> runDaemon,
        TextWriter? output = null,
        TextWriter? error = null
    )
    {
        if (DaemonCommand.ArgumentsOf(args) is { } daemonArgs)
        {
            return await InvokeDaemonAsync(NewCli(connect: null), DaemonDefaults.Swarm, daemonArgs, runDaemon);
        }

        return await new CommandLine("swarm", OwnCommands)
        {
            RefuseEndpoint = endpoint => Swarm.Lab.Lab.WhyUnreachable(Labs(), endpoint.Host),
            AdviseUnreachable = Advise,
        }.RunAsync(args);

        static string? Advise(string endpoint) =>
            SudoLabs.Advice(Labs(), endpoint) ?? MissingDaemon.Advice(MissingDaemon.Hosts(), endpoint);

        static LabHost Labs() =>
            (Environment.IsPrivilegedProcess ? null : UserSession.OfUser()?.Host(TimeProvider.System))
            ?? LabHost.Default(TimeProvider.System);

        IReadOnlyList<OwnCommand> OwnCommands() =>
            [
                .. Build(new CliContext(TextWriter.Null, TextWriter.Null, TimeProvider.System))
                    .Root.Subcommands.Select(command => new OwnCommand(command.Name, command.Description ?? "", (words, connect) =>
                        InvokeOwnAsync(NewCli(connect), [.. words])
                    )
                    {
                        Manual = () => Manuals.Of(command),
                        IsOfLab = command.Name is "lab" or "chaos",
                        Values = words => command.Name is "lab" or "chaos" ? LabValues(words) : [],
                    }),
            ];

        CliContext NewCli(Func<string?, EngineClient>? connect) =>
            new(output ?? Console.Out, error ?? Console.Error, TimeProvider.System, connect)
            {
                IsExpected = e => e is LabException,
                AdviseUnreachable = Advise,
                IsEngineNamedFirst = connect is not null && NamesEngine(args),
            };

        static bool NamesEngine(string[] args)
        {
            var options = new GlobalOptions();
            options.Parse(args);
            return (options.Host ?? options.Context) is not null;
        }

        static IEnumerable<string> LabValues(IReadOnlyList<string> words)
        {
            var cli = new CliContext(TextWriter.Null, TextWriter.Null, TimeProvider.System);
            var host = Swarm.Lab.Lab.Names(Labs()).Count > 0 ? Labs() : LabHost.Default(cli.Time);
            return new LabCandidates(new LabContext(cli, host), Build(cli).Root).After(words);
        }
    }

    /// <summary>Runs a command that docker's client does not have.</summary>
    private static async Task<int> InvokeOwnAsync(CliContext cli, string[] args)
    {
        var (root, passThrough) = Build(cli);
        var configuration = new ParserConfiguration { ResponseFileTokenReplacer = null };
        string[] arguments;
        try
        {
            arguments = PassThroughArguments.Separate(args, root, passThrough);
        }
        catch (UnknownFlagException e)
        {
            return await RefuseAsync(cli, e.Command, e.Message, CliContext.UsageError);
        }

        var parsed = root.Parse(arguments, configuration);
        var command = parsed.CommandResult.Command;
        var path = PassThroughArguments.CommandLineOf(command);
        var isGroup = command.Subcommands.Count > 0;
        if (parsed.Action is System.CommandLine.Help.HelpAction || (isGroup && parsed.UnmatchedTokens.Count == 0))
        {
            new HelpLayout(cli.Out, StandardStreams.ColumnsOfProcess).Write(path, Manuals.Of(command));
            return 0;
        }

        if (isGroup)
        {
            var word = parsed.UnmatchedTokens[0];
            var near = Model.Suggestions.Nearest(word, command.Subcommands.Where(inner => !inner.Hidden).Select(inner => inner.Name));
            var message = $"swarm: unknown command: {path} {word}{(near is null ? "" : $" (did you mean {near}?)")}";
            return await RefuseAsync(cli, command, message, CliContext.UnknownCommand);
        }

        if (parsed.Errors.Count > 0)
        {
            return await RefuseAsync(cli, command, "swarm: " + Message(parsed), CliContext.UsageError);
        }

        var invocation = new InvocationConfiguration
        {
            // The caller reports unexpected exceptions, as for docker's commands.
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = CleanUpTime,
            Output = cli.Out,
            Error = cli.Error,
        };
        int? status = null;
        try
        {
            status = await parsed.InvokeAsync(invocation);
            return status.Value;
        }
        finally
        {
            if (status != 0)
            {
                await PrintFailedSettingAsync(cli, command);
            }
        }
    }

    private static Task PrintFailedSettingAsync(CliContext cli, Command command) =>
        LabContext.PrintsSetting(command) ? cli.Out.WriteLineAsync(LabContext.SettingAfterFailure) : Task.CompletedTask;

    /// <summary>Returns the first error of a command line. If an argument is missing, names it.</summary>
    private static string Message(ParseResult parsed)
    {
        var missing = parsed.CommandResult.Command.Arguments.FirstOrDefault(argument =>
            (parsed.GetResult(argument)?.Tokens.Count ?? 0) < argument.Arity.MinimumNumberOfValues
        );
        return missing is null || parsed.UnmatchedTokens.Count > 0
            ? parsed.Errors[0].Message
            : $"{missing.HelpName ?? missing.Name} is missing"
                + (missing.Description is null ? "" : $" ({char.ToLowerInvariant(missing.Description[0])}{missing.Description[1..]})");
    }

    /// <summary>Runs the daemon with dockerd's command line and defaults, for a binary called `dockerd`.</summary>
    public static Task<int> InvokeDockerdAsync(
        string[] args,
        Func<DaemonOptions, CancellationToken, Task<int>> runDaemon,
        TextWriter? output = null,
        TextWriter? error = null
    ) =>
        InvokeDaemonAsync(
            new CliContext(output ?? Console.Out, error ?? Console.Error, TimeProvider.System),
            DaemonDefaults.Dockerd,
            args,
            runDaemon
        );

    private static async Task<int> InvokeDaemonAsync(
        CliContext cli,
        DaemonDefaults defaults,
        IReadOnlyList<string> arguments,
        Func<DaemonOptions, CancellationToken, Task<int>> runDaemon
    )
    {
        var own = ProgramVersion.Current.Text;
        var version = defaults == DaemonDefaults.Dockerd ? Api.Wire.DockerRelease.Of(own) : own;
        using var stop = new StopSignals();
        return await DaemonCommand.RunAsync(cli, defaults, arguments, version, options => runDaemon(options, stop.Token));
    }

    private static async Task<int> RefuseAsync(CliContext cli, Command command, string message, int status)
    {
        var path = PassThroughArguments.CommandLineOf(command);
        await cli.Error.WriteLineAsync(HelpLayout.Refusal(message, HelpLayout.Usage(path, Manuals.Of(command)), path));
        await PrintFailedSettingAsync(cli, command);
        return status;
    }

    /// <summary>
    /// Builds the tree of the commands that docker does not have. `PassThrough` are the commands whose arguments end
    /// with another command line.
    /// </summary>
    internal static (RootCommand Root, IReadOnlySet<Command> PassThrough) Build(CliContext cli)
    {
        var passThrough = new HashSet<Command>();
        var root = new RootCommand("Container runtime for small clusters, compatible with the Docker Engine API")
        {
            cli.Host,
            DaemonCommand.HelpEntry(),
            MachineCommands.Build(cli),
            DoctorCommand.Build(cli),
            AlertCommands.Build(cli),
            AuditCommand.Build(cli),
            RecoverCommand.Build(cli),
            LeaderCommands.Build(cli),
            new RaftCommand(cli).Build(),
            PeerCommands.Build(cli),
            RebalanceCommand.Build(cli),
            CronCommands.Build(cli),
            AutoUpdateCommands.Build(cli),
            BackupCommand.Build(cli),
            RestoreCommand.Build(cli),
            ProxyCommands.Build(cli),
            RegistryCommands.Build(cli),
            UiCommand.Build(cli),
            LabCommands.Build(cli, passThrough),
            ChaosCommands.Build(cli),
        };
        return (root, passThrough);
    }
}
