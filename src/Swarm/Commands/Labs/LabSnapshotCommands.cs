using System.CommandLine;
using Swarm.Cli.OwnCommands;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab snapshot`: saved states of a whole lab.</summary>
internal static class LabSnapshotCommands
{
    public static Command Build(LabContext context) =>
        new("snapshot", "Save a whole lab with its volumes, and return to it")
        {
            OnSnapshot(context, "create", "Shut the nodes down, save them, and start them again", async (lab, name, cancellation) =>
            {
                await new QuorumWarning(context, lab).BeforeRestartAsync(lab.Running(), cancellation);
                await lab.CreateSnapshotAsync(name, cancellation);
                await context.ReportAsync(lab, $"lab {lab.Name} is saved as {name}", cancellation);
            }),
            OnSnapshot(context, "restore", "Return to a snapshot, and discard all later changes", async (lab, name, cancellation) =>
            {
                await new QuorumWarning(context, lab).BeforeRestartAsync(lab.Running(), cancellation);
                await lab.RestoreSnapshotAsync(name, cancellation);
                await context.ReportAsync(lab, $"lab {lab.Name} has returned to {name}", cancellation);
            }),
            List(context),
            OnSnapshot(context, "rm", "Delete a snapshot", (lab, name, cancellation) => lab.RemoveSnapshotAsync(name, cancellation)),
        };

    private static Command List(LabContext context)
    {
        var format = TextTable.FormatOption();
        return context.Local(new Command("ls", "List the snapshots of a lab") { format }, (parsed, _) =>
        {
            var table = new TextTable("NAME", "NODES", "CREATED");
            foreach (var snapshot in context.Open(parsed).Snapshots())
            {
                table.Add(snapshot.Name, string.Join(',', snapshot.Nodes), $"{snapshot.Created:u}");
            }

            table.Write(context.Cli.Out, parsed.GetValue(format));
            return Task.FromResult(0);
        });
    }

    private static Command OnSnapshot(
        LabContext context,
        string verb,
        string description,
        Func<LabApi, string, CancellationToken, Task> action
    )
    {
        var name = new Argument<string>("SNAPSHOT");
        return context.Local(new Command(verb, description) { name }, async (parsed, cancellation) =>
        {
            await action(context.Open(parsed), parsed.GetRequiredValue(name), cancellation);
            return 0;
        });
    }
}
