using Swarm.Api.Client;

namespace Swarm.Cli;

/// <summary>Docker's command line: parses the arguments, runs the matching command and reports errors.</summary>
/// <param name="program">The name by which the program was invoked: docker or swarm. Help and messages show it.</param>
/// <param name="createOwnCommands">
/// Returns the commands that docker does not have, such as lab. Called only if needed.
/// </param>
public sealed class CommandLine(string program, Func<IReadOnlyList<OwnCommand>> createOwnCommands)
{
    /// <summary>Exit status for an invalid flag.</summary>
    private const int WrongFlag = 125;

    /// <summary>Exit status for an unknown command or a wrong number of arguments.</summary>
    private const int WrongCommand = 1;

    private readonly CommandTree _tree = new(program);
    private readonly Lazy<IReadOnlyList<OwnCommand>> _ownCommands = new(createOwnCommands);

    /// <param name="program">docker or swarm.</param>
    /// <param name="ownCommands">Commands that docker does not have.</param>
    public CommandLine(string program, IReadOnlyList<OwnCommand> ownCommands)
        : this(program, () => ownCommands) { }

    /// <summary>Returns why a TCP address must not be used, or <c>null</c>. Called before a connection is opened.</summary>
    public Func<EngineEndpoint, string?> RefuseEndpoint { get; init; } = static _ => null;

    /// <summary>Returns a sentence of advice for an address at which no daemon answers, or <c>null</c>.</summary>
    public Func<string, string?> AdviseUnreachable { get; init; } = static _ => null;

    /// <summary>Runs the command of a process, with its standard streams.</summary>
    /// <returns>The exit status.</returns>
    public Task<int> RunAsync(IReadOnlyList<string> words) =>
        RunAsync(words, StandardStreams.OfProcess(), TimeProvider.System, CancellationToken.None);

    internal async Task<int> RunAsync(
        IReadOnlyList<string> words,
        StandardStreams streams,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        var options = new GlobalOptions();
        using var session = new Session(program, streams, options, time)
        {
            RefuseEndpoint = RefuseEndpoint,
            AdviseUnreachable = AdviseUnreachable,
        };
        try
        {
            var status = await RunAsync(session, words, cancellation);
            await session.FlushAsync();
            return status;
        }
        catch (Exception e)
        {
            await ReportAsync(session, e, cancellation);
            return e is OperationCanceledException && !cancellation.IsCancellationRequested ? 1 : Failures.StatusOf(e);
        }
    }

    /// <summary>Prints the pending output, and then the failure.</summary>
    private static async Task ReportAsync(Session session, Exception failure, CancellationToken cancellation)
    {
        var isInterrupted = failure is OperationCanceledException && cancellation.IsCancellationRequested;
        List<string> lines =
        [
            isInterrupted ? "" : Failures.Describe(failure, session) ?? Failures.Internal(failure, session.Options.IsDebug),
        ];
        try
        {
            await session.FlushAsync();
        }
        catch (IOException unwritten)
        {
            lines.Add(unwritten.Message);
        }

        try
        {
            foreach (var line in lines.Where(line => line.Length > 0).Distinct())
            {
                await session.Error.WriteLineAsync(line);
            }
        }
        catch (IOException)
        {
            // The standard error cannot be written either, so only the exit status reports the failure.
        }
    }

    private async Task<int> RunAsync(Session session, IReadOnlyList<string> words, CancellationToken cancellation)
    {
        var options = session.Options;
        try
        {
            var rest = options.Parse(words);
            if (rest is ["help", var topic, ..] && FindOwn(topic) is not null)
            {
                rest = [.. rest.Skip(1), "--help"];
            }

            if (rest.Count > 0 && FindOwn(rest[0]) is { } own)
            {
                return await own.Run(rest, Connect);
            }

            return await DispatchAsync(session, rest, cancellation);
        }
        catch (HelpException)
        {
            NewHelp(session).WriteRoot(options, _ownCommands.Value, InstalledPlugin.FindAll(session));
            return 0;
        }
        catch (UsageException e)
        {
            return await RefuseAsync(session, e.Message, $"{program} [OPTIONS] COMMAND [ARG...]", program, WrongFlag);
        }

        // An address after the command's name counts as if it came before it.
        EngineClient Connect(string? host)
        {
            if (host is not null)
            {
                options.Flags.Parse(["--host", host]);
            }

            return EngineConnection.Open(session);
        }
    }

    private OwnCommand? FindOwn(string name) => _tree.Has(name) ? null : _ownCommands.Value.FirstOrDefault(command => command.Name == name);

    private async Task<int> DispatchAsync(Session session, IReadOnlyList<string> words, CancellationToken cancellation)
    {
        if (session.Options.ShowsVersion && (words.Count == 0 || InstalledPlugin.Find(session, words[0]) is not { Error: null }))
        {
            await session.Out.WriteLineAsync(ClientVersion.Describe(session));
            return 0;
        }

        var topic = words.Count > 1 && words[0] == "help" ? words.Skip(1).ToList() : null;
        if (words.Count > 0 && words[0] == "help")
        {
            words = [.. words.Skip(1), "--help"];
        }

        if (words.Count == 0 && session.IsDocker)
        {
            NewHelp(session, session.Error).WriteRoot(session.Options, _ownCommands.Value, InstalledPlugin.FindAll(session));
            return 0;
        }

        if (words.Count == 0 || words is ["--help"])
        {
            throw new HelpException();
        }

        switch (words[0])
        {
            case CompletionScripts.Command or ManualPages.Command when words is [_, "--help" or "-h"]:
                var argument = words[0] == ManualPages.Command ? "DIRECTORY" : "bash|fish|zsh";
                await session.Out.WriteLineAsync($"Usage:  {session.Program} {words[0]} {argument}");
                return 0;
            case CompletionScripts.Command when words.Count == 2:
                await session.Out.WriteLineAsync(CompletionScripts.For(words[1], session.Program));
                return 0;
            case ManualPages.Command when words.Count == 2:
                new ManualPages(session.Program, _tree, session.Options, _ownCommands.Value).Write(words[1]);
                return 0;
            case CompletionScripts.Hidden:
                return await CompleteAsync(session, [.. words.Skip(1)], cancellation);
        }

        if (words[0] == Help.Bake)
        {
            words = [Help.BakePlugin, .. words];
        }

        var group = _tree.Group(words[0]);
        if (group?.Plugin == words[0] && PluginCommand.Find(session, words[0]) is { } replacement)
        {
            return await replacement.RunAsync(words, cancellation);
        }

        if (_tree.Find(words) is { } found)
        {
            return await RunAsync(session, found, cancellation);
        }

        if (group is not null)
        {
            return group.Plugin is { } name && FindPlugin(session, name) is { } owner
                ? await owner.RunAsync([name, .. words.Skip(1)], cancellation)
                : await GroupAsync(session, group, words);
        }

        if (PluginCommand.Find(session, words[0], warns: !session.IsDocker) is { } plugin)
        {
            return await plugin.RunAsync(topic is null ? words : ["help", .. topic], cancellation);
        }

        if (topic is not null)
        {
            await session.Error.WriteLineAsync($"unknown help topic: {string.Join(' ', topic)}");
            return WrongCommand;
        }

        if (session.IsDocker && words.Contains("--help"))
        {
            throw new HelpException();
        }

        var known = _tree
            .Shortcuts.Select(one => one.Name)
            .Concat(_tree.Single.Select(one => one.Name))
            .Concat(_tree.Groups.Select(one => one.Name))
            .Concat(_ownCommands.Value.Select(one => one.Name));
        await session.Error.WriteLineAsync(
            $"{session.Program}: unknown command: {session.Program} {words[0]}{DidYouMean(words[0], known)}\n\n"
                + $"Run '{session.Program} --help' for more information"
        );
        return WrongCommand;
    }

    /// <summary>
    /// Prints completions in the format of docker's client, so that its completion scripts work, too.
    /// </summary>
    private async Task<int> CompleteAsync(Session session, IReadOnlyList<string> words, CancellationToken cancellation)
    {
        const string noFiles = ":4",
            files = ":0";
        var candidates = new Candidates(session, _tree, _ownCommands.Value);
        var finding =
            words.Count > 1 && FindOwn(words[0]) is { Manual: not null } own
                ? OwnCandidates.FindAsync(own, words, candidates, cancellation)
                : candidates.FindAsync(words, cancellation);

        // Others choose the names of objects. A line feed in one would begin another candidate.
        var found = (await finding).Where(candidate => !candidate.Text.Any(char.IsControl)).ToList();
        foreach (var (text, description) in found)
        {
            await session.Out.WriteLineAsync(description.Length > 0 ? $"{text}\t{Model.TerminalText.Printable(description)}" : text);
        }

        await session.Out.WriteLineAsync(found.Count > 0 ? noFiles : files);
        return 0;
    }

    /// <summary>
    /// Handles a group without a valid command: shows the group's help, or reports the unknown command.
    /// </summary>
    private async Task<int> GroupAsync(Session session, CommandGroup group, IReadOnlyList<string> words)
    {
        var path = $"{session.Program} {group.Name}";
        if (words.Count == 1 || words[1] is "--help" or "-h")
        {
            // Requested help goes to stdout. Help in place of a missing command goes to stderr.
            NewHelp(session, words.Count == 1 ? session.Error : session.Out).WriteGroup(group);
            return 0;
        }

        if (words[1].StartsWith('-'))
        {
            return await RefuseAsync(session, $"unknown flag: {words[1]}", $"{path} COMMAND", path, WrongFlag);
        }

        if (group.Plugin == group.Name)
        {
            await session.Error.WriteLineAsync(
                $"{session.Program}: '{path} {words[1]}' needs docker's {group.Plugin} plugin, which is not installed. "
                    + $"Without it, there is only '{path} {group.Commands[0].Name}'"
            );
            return WrongCommand;
        }

        await session.Error.WriteLineAsync(
            $"{session.Program}: unknown command: {path} {words[1]}{DidYouMean(words[1], group.Commands.SelectMany(one => one.Names))}\n\n"
                + $"Usage:  {path}\n\nRun '{path} --help' for more information"
        );
        return WrongCommand;
    }

    private async Task<int> RunAsync(Session session, FoundCommand found, CancellationToken cancellation)
    {
        var command = found.Command;
        if (command.Plugin is { } words && FindPlugin(session, words[0]) is { } plugin)
        {
            return await plugin.RunAsync([.. words, .. found.Rest], cancellation);
        }

        IReadOnlyList<string> arguments;
        try
        {
            // Commands of swarm also accept --host after their name.
            arguments = command.Flags.Parse(found.Rest, session.IsDocker ? null : session.Options.Flags);
        }
        catch (HelpException)
        {
            NewHelp(session).WriteCommand(found);
            return 0;
        }
        catch (UsageException e)
        {
            return await RefuseAsync(session, e.Message + HintFor(session, found), Help.Usage(found), found.Path, WrongFlag);
        }

        // Global flags are also parsed after a command, where -v is a mistake and not a request for the version.
        if (session.Options.ShowsVersion)
        {
            var hint = found.Path.Contains(" service ", StringComparison.Ordinal) ? " (for a volume, use --mount)" : "";
            return await RefuseAsync(session, $"unknown flag: -v, --version{hint}", Help.Usage(found), found.Path, WrongFlag);
        }

        if (command.Count.Check(arguments.Count) is { } wrong)
        {
            return await RefuseAsync(
                session,
                $"{session.Program}: '{found.Path}' {wrong}{HintFor(session, found)}",
                Help.Usage(found),
                found.Path,
                WrongCommand,
                command.Count.HelpVerb
            );
        }

        var hasEndOfFlags = found.Rest.SkipLast(arguments.Count).LastOrDefault() == "--";
        return await command.Run(new Invocation(session, found.Path, arguments, cancellation) { HasEndOfFlags = hasEndOfFlags });
    }

    /// <summary>Returns `null` with DOCKER_BUILDKIT=0, which selects the client's own builder.</summary>
    private static PluginCommand? FindPlugin(Session session, string name) =>
        GlobalOptions.DisablesBuildKit ? null : PluginCommand.Find(session, name);

    /// <summary>`docker update` changes a container, so its users try the same here.</summary>
    private static string HintFor(Session session, FoundCommand found) =>
        !session.IsDocker && found.Path == $"{session.Program} update"
            ? $"\n'{found.Path}' changes the cluster. For a container, use '{session.Program} container update'"
            : "";

    private static string DidYouMean(string word, IEnumerable<string> known) =>
        Model.Suggestions.Nearest(word, known) is { } near ? $" (did you mean {near}?)" : "";

    private Help NewHelp(Session session, TextWriter? output = null) =>
        new(output ?? session.Out, session.Program, session.Streams.Columns, _tree);

    private static async Task<int> RefuseAsync(Session session, string message, string usage, string path, int status, string verb = "Run")
    {
        await session.Error.WriteLineAsync(HelpLayout.Refusal(message, usage, path, verb));
        return status;
    }
}
