using System.CommandLine;
using Swarm.Cli.OwnCommands;
using Swarm.Lab;
using Swarm.Lab.Processes;

namespace Swarm.Commands.Labs;

/// <summary>
/// Selects the lab that a command works on: the one given by --lab, that of DOCKER_HOST, or the current one, which is the one
/// that was created or selected last.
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
            Description = "Name of the lab (default: that of DOCKER_HOST, or else the one that was created or selected last)",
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
            if (SudoLabs.Answer(this, parsed) is { } answer)
            {
                await Cli.Out.WriteLineAsync(answer);
                return 0;
            }

            // The files that these two write are the user's own.
            if (command.Name is not ("save" or "shell"))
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

    /// <summary>Opens the lab that LAB or LAB/NODE names, or the selected lab if the text names one of its nodes.</summary>
    public (Swarm.Lab.Lab Lab, string? Node) OpenNode(ParseResult parsed, string? text)
    {
        if (text?.Split('/') is [var lab, var node])
        {
            return (Swarm.Lab.Lab.Open(Host, lab), node);
        }

        return text is not null && parsed.GetValue(Name) is null && Swarm.Lab.Lab.Names(Host).Contains(text)
            ? (Swarm.Lab.Lab.Open(Host, text), null)
            : (Open(parsed), text);
    }

    /// <param name="named">Name of the lab as an argument.</param>
    public string Choose(ParseResult parsed, string? named = null) => named ?? parsed.GetValue(Name) ?? OfDockerHost() ?? Current(parsed);

    /// <summary>Returns the name given by --lab or the only lab. `down` deletes, so it never guesses.</summary>
    public string ChooseForRemoval(ParseResult parsed) => parsed.GetValue(Name) ?? Only();

    public string? OfDockerHost()
    {
        var node = Path.GetFileName(Path.GetDirectoryName(DockerHost));
        return string.IsNullOrEmpty(node)
            ? null
            : Swarm.Lab.Lab.Names(Host).FirstOrDefault(lab => Host.Paths(lab, node).DockerHost == DockerHost);
    }

    /// <summary>A script whose `lab up` has failed must not continue by breaking the nodes of another lab.</summary>
    private string Current(ParseResult parsed)
    {
        var current = Swarm.Lab.Lab.Current(Host) ?? throw new LabException("no lab found: create one with 'swarm lab up'");
        if (DockerHost == NoLab && !PrintsSetting(parsed.CommandResult.Command))
        {
            throw new LabException("no lab is selected, because the last 'swarm lab up' or 'use' failed: repeat it, or pass --lab");
        }

        return current;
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
