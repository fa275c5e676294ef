using System.CommandLine;
using System.Globalization;
using Swarm.Lab;
using Swarm.Lab.Nodes;
using LabApi = Swarm.Lab.Lab;

namespace Swarm.Commands.Labs;

/// <summary>`swarm lab logs`: shows the logs of daemons, or collects all logs of a lab.</summary>
internal sealed class LabLogsCommand(LabContext context)
{
    private readonly Argument<string[]> _nodes = new("NODE") { Arity = ArgumentArity.ZeroOrMore, Description = "Nodes (default: all)" };
    private readonly Option<bool> _follow = new("--follow", "-f") { Description = "Follow log output" };
    private readonly Option<string> _tail = new("--tail", "-n")
    {
        DefaultValueFactory = _ => "100",
        Description = "Number of lines to show from the end of each log, or all",
    };
    private readonly Option<string?> _output = new("--output", "-o")
    {
        HelpName = "directory",
        Description = "Save the whole logs of all daemons and containers there instead",
    };

    public Command Build() =>
        context.Local(
            new Command("logs", "Show the logs of daemons in the order of their times, or save all logs")
            {
                _nodes,
                _follow,
                _tail,
                _output,
            },
            (parsed, cancellation) =>
                parsed.GetValue(_output) is { } folder ? CollectAsync(parsed, folder, cancellation) : ShowAsync(parsed)
        );

    /// <summary>Sorts by the time with which a line begins. One without a time, as from a crash, stays behind the line before it.</summary>
    private static IEnumerable<string> Merged(LabApi lab, IEnumerable<string> nodes, int? count)
    {
        List<(string Time, string Text)> lines = [];
        foreach (var node in nodes)
        {
            var time = "";
            foreach (var line in LinesOf(lab.Paths(node).Log, count))
            {
                time = line is ['2', _, _, _, '-', ..] ? line.Split(' ', 2)[0] : time;
                lines.Add((time, $"{node, -5} {line}"));
            }
        }

        return lines.OrderBy(line => line.Time, StringComparer.Ordinal).Select(line => line.Text);
    }

    private static IEnumerable<string> LinesOf(string log, int? count) =>
        count is null ? Linux.OptionalFile.Lines(log) : LogFile.Tail(log, count.Value);

    /// <summary>Returns <c>null</c> for all lines.</summary>
    private static int? CountOf(string tail) =>
        tail switch
        {
            "all" => null,
            _ when int.TryParse(tail, NumberStyles.None, CultureInfo.InvariantCulture, out var count) => count,
            _ => throw new FormatException($"invalid --tail '{tail}': use a number of lines, or all"),
        };

    private async Task<int> ShowAsync(ParseResult parsed)
    {
        var (lab, count) = (context.Open(parsed), CountOf(parsed.GetRequiredValue(_tail)));
        var nodes = parsed.GetValue(_nodes) is [_, ..] named ? named : [.. lab.Record.Nodes.Select(node => node.Name)];
        if (parsed.GetValue(_follow))
        {
            var start = count?.ToString(CultureInfo.InvariantCulture) ?? "+1";
            NodeShell.Replace(["/usr/bin/tail", "-n", start, "-F", .. nodes.Select(node => lab.Paths(node).Log)]);
        }

        foreach (var line in parsed.GetValue(_nodes) is [var only] ? LinesOf(lab.Paths(only).Log, count) : Merged(lab, nodes, count))
        {
            await context.Cli.Out.WriteLineAsync(line);
        }

        return 0;
    }

    private async Task<int> CollectAsync(ParseResult parsed, string folder, CancellationToken cancellation)
    {
        var selectsLines = parsed.GetValue(_follow) || parsed.GetResult(_tail) is { Implicit: false };
        if (selectsLines || parsed.GetValue(_nodes) is [_, ..])
        {
            throw new LabException("--output saves the whole logs of all nodes, so it takes no node, --follow or --tail");
        }

        var lab = context.Open(parsed);
        foreach (var omission in await lab.CollectLogsAsync(folder, cancellation))
        {
            context.Progress(omission);
        }

        context.Progress($"the logs of lab {lab.Name} are in {folder}");
        return 0;
    }
}
