using System.CommandLine;
using Swarm.Cli.OwnCommands;
using Swarm.Commands.Text;
using Swarm.Lab;
using Swarm.Lab.Processes;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab ...`: clusters of several nodes on this machine, and simulated faults.</summary>
internal static class LabCommands
{
    public static Command Build(CliContext cli, HashSet<Command> passThrough)
    {
        var context = new LabContext(cli, LabHost.Default(cli.Time));
        var command = new SectionedCommand("lab", "Run clusters of several nodes on this machine and simulate faults")
        {
            context.Name,
            LabPortCommands.Forward(context),
            LabOutsideCommands.ServeImages(context),
            LabNetworkCommands.Relay(context),
            Keep(context),
            Sweep(context),
        };
        command.AddSection(
            "Lab Commands",
            LabLifeCommands.Demo(context),
            LabLifeCommands.Up(context),
            LabViewCommands.Use(context),
            LabLifeCommands.Add(context),
            LabLifeCommands.Remove(context),
            LabLifeCommands.Stop(context),
            LabLifeCommands.Start(context),
            LabLifeCommands.Down(context),
            LabFileCommands.Save(context),
            LabSnapshotCommands.Build(context)
        );
        command.AddSection(
            "Inspection Commands",
            LabViewCommands.List(context),
            LabViewCommands.Status(context),
            LabViewCommands.Endpoints(context),
            new LabLogsCommand(context).Build(),
            LabViewCommands.Shell(context, passThrough)
        );
        command.AddSection(
            "Access Commands",
            LabImageCommands.Load(context),
            LabPortCommands.Publish(context),
            LabPortCommands.Unpublish(context),
            LabOutsideCommands.Internet(context)
        );
        command.AddSection(
            "Node Faults",
            Kill(context),
            Restart(context),
            Fault(context, "pause", "Freeze all processes of nodes, as if the machines hang", (lab, nodes, c) => lab.PauseAsync(nodes, c)),
            OnNodes(context, "resume", "Resume paused nodes", (lab, nodes, c) => lab.ResumeAsync(nodes, c)),
            LabDiskCommands.Squeeze(context),
            LabDiskCommands.Clock(context)
        );
        command.AddSection(
            "Network Faults",
            LabNetworkCommands.Partition(context),
            LabNetworkCommands.Cut(context),
            LabNetworkCommands.Lose(context),
            LabNetworkCommands.Link(context),
            LabNetworkCommands.Heal(context),
            LabDiskCommands.Move(context)
        );
        command.AddSection("Disk Faults", LabDiskCommands.OfDisks(context));
        return command;
    }

    /// <summary>Runs after a process that had labs of its own. Only other commands start it.</summary>
    private static Command Sweep(LabContext context) =>
        context.Local(
            new Command(Swarm.Lab.Lab.SweepCommand, "Take down the labs whose process has ended") { Hidden = true },
            async (_, cancellation) =>
            {
                await Swarm.Lab.Lab.SweepAsync(context.Host, context.Progress, cancellation);
                return 0;
            }
        );

    /// <summary>Runs the process that keeps the namespaces of a user's labs alive. Only other commands start it.</summary>
    private static Command Keep(LabContext context) =>
        context.Cli.Local(
            new Command("keep", "Keep the namespaces of labs without root alive") { Hidden = true },
            async (_, cancellation) =>
            {
                var session = UserSession.Current ?? throw new LabException("this command is started by other commands of labs");
                await new SessionKeeper(session, context.Cli.Time).KeepAsync(cancellation);
                return 0;
            }
        );

    private static Command Kill(LabContext context)
    {
        var daemonOnly = new Option<bool>("--daemon-only") { Description = "Kill only the daemon and leave its containers running" };
        var command = OnNodes(context, "kill", "Crash nodes: kill daemon, shims and containers, and keep the disk", null);
        command.Add(daemonOnly);
        var nodes = (Argument<string[]>)command.Arguments[0];
        return context.Local(command, async (parsed, cancellation) =>
        {
            var lab = context.OpenFor(parsed, parsed.GetRequiredValue(nodes), forLab: "stop");
            await new QuorumWarning(context, lab).BeforeLossAsync(parsed.GetRequiredValue(nodes), cancellation);
            await lab.KillAsync(parsed.GetRequiredValue(nodes), parsed.GetValue(daemonOnly), cancellation);
            foreach (var node in parsed.GetRequiredValue(nodes).Distinct())
            {
                context.Progress(parsed.GetValue(daemonOnly) ? $"the daemon of {node} is killed" : $"{node} is off");
            }

            return 0;
        });
    }

    private static Command Restart(LabContext context)
    {
        var binary = new Option<string?>("--binary")
        {
            HelpName = "path",
            Description = "Binary that the nodes run from now on, for example to simulate an upgrade",
        };
        var command = OnNodes(context, "restart", "Power on nodes, or restart the daemons of running ones", null);
        command.Add(binary);
        var nodes = (Argument<string[]>)command.Arguments[0];
        return context.Local(command, async (parsed, cancellation) =>
        {
            var lab = context.OpenFor(parsed, parsed.GetRequiredValue(nodes), forLab: "start");
            await new QuorumWarning(context, lab).BeforeRestartAsync(parsed.GetRequiredValue(nodes), cancellation);
            await lab.RestartAsync(parsed.GetRequiredValue(nodes), cancellation, parsed.GetValue(binary));
            foreach (var node in parsed.GetRequiredValue(nodes).Distinct())
            {
                context.Progress($"{node} is on, with a new daemon");
            }

            return 0;
        });
    }

    /// <summary>Builds a command after which its nodes cannot vote. It first warns if that ends the quorum.</summary>
    public static Command Fault(
        LabContext context,
        string name,
        string description,
        Func<Swarm.Lab.Lab, string[], CancellationToken, Task> action
    ) => OnNodes(context, name, description, async (lab, nodes, cancellation) =>
        {
            await new QuorumWarning(context, lab).BeforeLossAsync(nodes, cancellation);
            await action(lab, nodes, cancellation);
        });

    /// <summary>Builds a command that acts on one or more nodes.</summary>
    /// <param name="action">If null, the caller sets the action.</param>
    public static Command OnNodes(
        LabContext context,
        string name,
        string description,
        Func<Swarm.Lab.Lab, string[], CancellationToken, Task>? action
    )
    {
        var nodes = new Argument<string[]>("NODE") { Arity = ArgumentArity.OneOrMore, Description = "Node of the lab, for example m1" };
        var command = new Command(name, description) { nodes };
        return action is null ? command : context.Local(command, async (parsed, cancellation) =>
            {
                await action(context.Open(parsed), parsed.GetRequiredValue(nodes), cancellation);
                return 0;
            });
    }
}
