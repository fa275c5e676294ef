using System.CommandLine;
using System.Text.Json;
using Swarm.Api.Wire;
using Swarm.Model;
using Command = System.CommandLine.Command;

namespace Swarm.Cli.OwnCommands.Cluster;

/// <summary>`swarm audit`: who changed or read what.</summary>
public static class AuditCommand
{
    public static Command Build(CliContext cli)
    {
        var since = new Option<string?>("--since")
        {
            Description = "Start at a time in UTC, or a duration ago such as 2h",
            HelpName = "time",
        };
        var until = new Option<string?>("--until") { Description = "End at a time in UTC, or a duration ago", HelpName = "time" };
        var tail = new Option<long?>("--tail", "-n") { Description = $"Number of newest records (default: {AuditQuery.DefaultLimit})" };
        var node = new Option<string?>("--node") { Description = "Show the records of this node only, which may be a worker" };
        var format = new Option<string>("--format") { Description = "table, or json for a line for each record" }.AcceptOnlyFromAmong(
            "table",
            "json"
        );
        var command = new Command("audit", "List changes, failed logins, backups and shells, from all managers")
        {
            since,
            until,
            tail,
            node,
            format,
        };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            var list = await client.AuditAsync(
                parsed.GetValue(since),
                parsed.GetValue(until),
                parsed.GetValue(tail),
                parsed.GetValue(node),
                cancellation
            );
            if (parsed.GetValue(format) == "json")
            {
                WriteLines(cli.Out, list.Records);
            }
            else
            {
                WriteTable(cli.Out, list.Records);
            }

            if (list.Missing.Count > 0)
            {
                throw new CommandException(string.Join('\n', list.Missing));
            }
        });
    }

    private static void WriteLines(TextWriter output, IEnumerable<AuditEntry> records)
    {
        foreach (var record in records)
        {
            output.WriteLine(JsonSerializer.Serialize(record, AutomationJson.Default.AuditEntry));
        }
    }

    private static void WriteTable(TextWriter output, IEnumerable<AuditEntry> records)
    {
        var table = new TextTable("TIME", "NODE", "WHO", "FROM", "RESULT", "WHAT");
        foreach (var one in records)
        {
            var result = one.Result.Length > 0 ? one.Result : "begun";
            table.Add($"{one.Time.UtcDateTime:s}Z", one.Node, one.Who, one.From, result, $"{one.Action} {one.Details}");
        }

        table.Write(output);
    }
}
