using System.CommandLine;
using Swarm.Cli.OwnCommands;
using Swarm.Lab;
using Swarm.Lab.Processes;

namespace Swarm.Commands.Labs;

/// <summary>
/// Selects the lab that a command works on: the one that its command line names, that of DOCKER_HOST, or the current one, which
/// is the one that was created or selected last.
/// </summary>
internal sealed class LabContext(CliContext cli, LabHost host)
{
    public CliContext Cli { get; } = cli;
    public LabHost Host { get; } = host;

    /// <summary>The setting that `swarm lab use` prints.</summary>
    public string? DockerHost { get; init; } = Environment.GetEnvironmentVariable("DOCKER_HOST");

    public Option<string?> Name { get; } =
        new("--lab")
        {
            Description = "Name of the lab (default, except for 'down': that of DOCKER_HOST, or else the one created or selected last)",
            Recursive = true,
            HelpName = "name",
        };

    /// <summary>Whether this process may change namespaces and mounts, at least those of a user's session.</summary>
    public bool IsRoot { get; init; } = Environment.IsPrivilegedProcess;

    /// <summary>Where the labs of this user run if this process is not root.</summary>
    public UserSession? Session { get; init; } = UserSession.OfUser();

    /// <summary>
    /// Output of `use` and `up` after a failure. A shell that evaluates it does not continue with another engine, such as this
    /// machine's own.
    /// </summary>
    public const string SettingAfterFailure = $"export DOCKER_HOST={NoLab}; false";

    public const string NoLab = "unix:///run/swarm/labs/no-lab-selected";

    /// <summary>Returns whether a shell evaluates the output of this command.</summary>
    public static bool PrintsSetting(Command command) =>
        command.Name is "use" or "up" && command.Parents.Any(parent => parent is Command { Name: "lab" });

    /// <summary>Sets the action of a command that needs root, or else the user's session.</summary>
    public Command Local(Command command, Func<ParseResult, CancellationToken, Task<int>> action) =>
        Cli.Local(command, async (parsed, cancellation) =>
        {
            if (await SudoLabs.AnswerAsync(this, parsed, cancellation) is { } answer)
            {
                await Cli.Out.WriteLineAsync(answer);
                return 0;
            }

            // The files that these write are the user's own.
            if (command.Name is not ("save" or "shell" or "logs"))
            {
                Linux.CreationMask.Reset();
            }

            await BecomeRootAsync($"swarm lab {command.Name}", cancellation);
            return await action(parsed, cancellation);
        });

    /// <summary>Returns if this process is root. Otherwise, replaces it by the same command in the user's session.</summary>
    /// <exception cref="MissingSupportException">This user cannot have a session.</exception>
    public Task BecomeRootAsync(string command, CancellationToken cancellation)
    {
        if (IsRoot)
        {
            LabNamespaces.Return();
            return Task.CompletedTask;
        }

        var session = Session ?? throw new MissingSupportException($"'{command}' needs root or HOME: run it with sudo");
        return new SessionKeeper(session, Cli.Time).RestartInsideAsync(cancellation);
    }

    public Swarm.Lab.Lab Open(ParseResult parsed) => Swarm.Lab.Lab.Open(Host, Choose(parsed));

    /// <summary>Opens the lab that an argument names, or else the selected one.</summary>
    /// <param name="forNode">The command that does the same to a node.</param>
    public Swarm.Lab.Lab OpenNamed(ParseResult parsed, string? argument, string? forNode = null)
    {
        RefuseNode(parsed, argument, forNode);
        return Swarm.Lab.Lab.Open(Host, Choose(parsed, argument));
    }

    /// <summary>Opens the selected lab for a command on some of its nodes.</summary>
    /// <param name="forLab">The command that does the same to a whole lab.</param>
    public Swarm.Lab.Lab OpenFor(ParseResult parsed, IEnumerable<string> nodes, string forLab)
    {
        var lab = Open(parsed);
        if (nodes.FirstOrDefault(name => IsLab(name) && !HasNode(lab.Name, name)) is { } mistaken)
        {
            throw new LabException($"{mistaken} is a lab, and not a node: use 'swarm lab {forLab} {mistaken}'");
        }

        return lab;
    }

    /// <summary>Opens the lab that LAB or LAB/NODE names, or the selected lab if the text names one of its nodes.</summary>
    public (Swarm.Lab.Lab Lab, string? Node) OpenNode(ParseResult parsed, string? text)
    {
        if (text?.Split('/') is [var lab, var node])
        {
            return (OpenNamed(parsed, lab), node);
        }

        if (text is null || !IsLab(text))
        {
            return (Open(parsed), text);
        }

        var isNode = Selected(parsed) is { } selected && HasNode(selected, text);
        if (isNode && Named(parsed) is null)
        {
            throw new LabException($"{text} is both a lab and a node of lab {Selected(parsed)}: write LAB/NODE, or --lab {text}");
        }

        return isNode ? (Open(parsed), text) : (OpenNamed(parsed, text), null);
    }

    /// <exception cref="LabException">The argument is no lab, but a node of the selected one.</exception>
    public void RefuseNode(ParseResult parsed, string? argument, string? forNode)
    {
        if (argument is not null && !IsLab(argument) && Selected(parsed) is { } lab && HasNode(lab, argument))
        {
            var advice = forNode is null ? "" : $": use 'swarm lab {forNode} {argument}'";
            throw new LabException($"{argument} is a node of lab {lab}, and not a lab{advice}");
        }
    }

    /// <param name="argument">Name of the lab as an argument.</param>
    public string Choose(ParseResult parsed, string? argument = null) => Named(parsed, argument) ?? OfDockerHost() ?? Current(parsed);

    /// <summary>Returns the lab that the command line names, or the only one. `down` deletes, so it never guesses.</summary>
    public string ChooseForRemoval(ParseResult parsed) => Named(parsed) ?? Only();

    /// <summary>Returns the lab that an argument, --lab, --host or --context names, or <c>null</c>.</summary>
    /// <exception cref="LabException">They name different labs, or an engine that is in none.</exception>
    public string? Named(ParseResult parsed, string? argument = null)
    {
        string?[] names = [argument, parsed.GetValue(Name), OfNamedEngine(parsed)];
        return names.OfType<string>().Distinct().ToList() switch
        {
            [] => null,
            [var only] => only,
            var several => throw new LabException($"the command names several labs ({string.Join(", ", several)}): name only one"),
        };
    }

    public string? OfDockerHost() => LabOf(DockerHost) is { } lab && IsLab(lab) ? lab : null;

    /// <summary>Prints a line, and then what the user should repair in the lab.</summary>
    public async Task ReportAsync(Swarm.Lab.Lab lab, string line, CancellationToken cancellation)
    {
        Progress(line);
        foreach (var remark in (await lab.SurveyAsync(cancellation)).Remarks())
        {
            Progress(remark);
        }
    }

    /// <summary>For `up` and `load`, the engine is the source of images.</summary>
    private string? OfNamedEngine(ParseResult parsed) =>
        (parsed.CommandResult.Command.Name, Cli.NamedEngine(parsed)) switch
        {
            ("up" or "load", _) or (_, null) => null,
            (_, var engine) => LabOf(engine) ?? throw new LabException("the engine of --host or --context is no node of a lab: use --lab"),
        };

    /// <summary>Returns the lab in whose directory a socket is. It may no longer exist.</summary>
    private string? LabOf(string? engine) =>
        engine?.Split('/') is [.., var lab, var node, _] && Host.Paths(lab, node).DockerHost == engine ? lab : null;

    private bool IsLab(string name) => Swarm.Lab.Lab.Names(Host).Contains(name);

    private bool HasNode(string lab, string name) =>
        IsLab(lab) && Swarm.Lab.Lab.Open(Host, lab).Record.Nodes.Any(node => node.Name == name);

    private string? Selected(ParseResult parsed) => Named(parsed) ?? OfDockerHost() ?? Swarm.Lab.Lab.Current(Host);

    /// <summary>A script whose lab has failed or is gone must not continue by breaking the nodes of another lab.</summary>
    private string Current(ParseResult parsed)
    {
        var current = Swarm.Lab.Lab.Current(Host) ?? throw new LabException("no lab found: create one with 'swarm lab up'");
        return DockerHost switch
        {
            _ when PrintsSetting(parsed.CommandResult.Command) => current,
            NoLab => throw new LabException(
                "no lab is selected, because the last 'swarm lab up' or 'use' failed: repeat it, or pass --lab"
            ),
            _ when LabOf(DockerHost) is { } gone => throw new LabException(
                $"DOCKER_HOST points to lab {gone}, which no longer exists: run eval \"$(swarm lab use {current})\", or pass --lab"
            ),
            _ => current,
        };
    }

    private string Only()
    {
        var names = Swarm.Lab.Lab.Names(Host);
        return names.Count switch
        {
            1 => names[0],
            0 => throw new LabException("no lab found: create one with 'swarm lab up'"),
            _ => throw new LabException($"several labs found ({string.Join(", ", names)}): name the one to remove"),
        };
    }

    public void Progress(string line)
    {
        lock (Cli.Error)
        {
            Cli.Error.WriteLine(line);
        }
    }
}
