using System.CommandLine;
using System.Net;
using System.Text.Json;
using Swarm.Api.Client;
using Swarm.Cli.OwnCommands;
using Swarm.Commands.Labs;
using Swarm.Daemon.Checkups;
using Swarm.Daemon.Options;
using Swarm.Manager.Operations.Checkups;
using Swarm.Rpc.Work;

namespace Swarm.Commands.Machines;

/// <summary>`swarm doctor`.</summary>
internal static class DoctorCommand
{
    /// <summary>These findings come first, and are about no node.</summary>
    private const string ServiceTopic = "service";

    public static Command Build(CliContext cli)
    {
        var all = new Option<bool>("--all", "-a") { Description = "Also list the checks that passed" };
        var format = new Option<string>("--format") { Description = "Format of the output: table or json" }.AcceptOnlyFromAmong(
            "table",
            "json"
        );
        var command = new Command("doctor", "Check the services, the nodes and the paths between them, and say what to do") { all, format };
        return cli.OnEngine(command, async (parsed, client, cancellation) =>
        {
            IReadOnlyList<NodeFindings> nodes;
            try
            {
                nodes = await AskAsync(client, cancellation);
            }
            catch (EngineUnreachableException) when (client.Endpoint.Text == EngineEndpoint.Default)
            {
                nodes = [await WithoutDaemonAsync(cli.Time, cancellation)];
            }

            if (parsed.GetValue(format) == "json")
            {
                await cli.Out.WriteLineAsync(JsonSerializer.Serialize(nodes, CheckupJson.Default.IReadOnlyListNodeFindings));
            }
            else
            {
                Write(cli.Out, nodes, parsed.GetValue(all));
            }

            return Count(nodes, FindingLevel.Failure) > 0 ? 1 : 0;
        });
    }

    public static async Task<IReadOnlyList<NodeFindings>> AskAsync(EngineClient client, CancellationToken cancellation)
    {
        try
        {
            var body = await client.BytesAsync(HttpMethod.Get, CheckupEndpoint.Path, cancellation);
            return JsonSerializer.Deserialize(body, CheckupJson.Default.IReadOnlyListNodeFindings) ?? [];
        }
        catch (EngineClientException e) when (e.Status == HttpStatusCode.NotFound)
        {
            var info = await client.InfoAsync(cancellation);
            var text = $"{info.ServerVersion} is not Swarm, so it cannot be checked";
            return [new(info.Name ?? "", [Finding.Warning("version", text, "install the current version of Swarm")])];
        }
    }

    public static void Write(TextWriter output, IReadOnlyList<NodeFindings> nodes, bool listsPassed)
    {
        var table = new TextTable("NODE", "CHECK", "RESULT", "DETAILS");
        var rows = nodes
            .SelectMany(node => node.Findings.Select(finding => (Node: finding.Topic == ServiceTopic ? "-" : node.Node, Finding: finding)))
            .OrderBy(row => row.Finding.Topic != ServiceTopic)
            .Where(row => listsPassed || row.Finding.Level != FindingLevel.Ok)
            .ToList();
        foreach (var (node, finding) in rows)
        {
            table.Add(node, finding.Topic, finding.Level.ToString().ToLowerInvariant(), finding.Text);
            if (finding.Advice.Length > 0)
            {
                table.Add("", "", "", "to do: " + finding.Advice);
            }
        }

        if (rows.Count > 0)
        {
            table.Write(output);
        }

        output.WriteLine(
            $"{Plural.Of(nodes.Count, "node")} checked: {Count(nodes, FindingLevel.Ok)} passed, "
                + $"{Plural.Of(Count(nodes, FindingLevel.Warning), "warning")}, {Plural.Of(Count(nodes, FindingLevel.Failure), "failure")}"
        );
    }

    /// <summary>Checks this machine from the client, since the reason why no daemon runs may be among the findings.</summary>
    private static async Task<NodeFindings> WithoutDaemonAsync(TimeProvider time, CancellationToken cancellation)
    {
        var defaults = DaemonDefaults.Swarm;
        var response = await new NodeCheckup(defaults.DataRoot, "crun", defaults.Bridge, trial: null, time).RunAsync(new(), cancellation);
        var advice = Environment.IsPrivilegedProcess
            ? "systemctl start swarm; if it fails, journalctl -u swarm says why"
            : "run this as root or as a member of the group swarm";
        if (MissingDaemon.UseRunning(MissingDaemon.Hosts()) is { } lab)
        {
            advice += $". {lab}";
        }

        return new(Environment.MachineName, [.. response.Findings, Finding.Failure("daemon", $"no answer at {defaults.Socket}", advice)]);
    }

    private static int Count(IReadOnlyList<NodeFindings> nodes, FindingLevel level) =>
        nodes.Sum(node => node.Findings.Count(finding => finding.Level == level));
}
