using Swarm.Api.Client;
using Swarm.Api.Wire;

namespace Swarm.Cli.Output;

/// <summary>Prints the conditions of nodes below a table. They go to standard error, so the table stays as Docker's.</summary>
internal static class NodeWarnings
{
    private const int MaxLines = 10;

    /// <param name="format">The table's format. Programs read all but the default one, and get no warnings.</param>
    public static void Write(Session session, string format, IEnumerable<Node> nodes, bool onlyFailures = false)
    {
        if (format is not ("" or "table"))
        {
            return;
        }

        var lines = nodes
            .SelectMany(node => node.Status?.Conditions ?? [], (node, condition) => (node.Description?.Hostname, Condition: condition))
            .Where(one => !onlyFailures || one.Condition.Level == "failure")
            .Select(one => $"{one.Hostname}: {one.Condition.Message} ({one.Condition.Remedy})")
            .ToList();
        foreach (var line in lines.Take(MaxLines))
        {
            session.Warn(Model.TerminalText.Printable(line));
        }

        if (lines.Count > MaxLines)
        {
            session.Warn($"{Plural.Of(lines.Count - MaxLines, "more condition")}; swarm doctor shows all");
        }
    }
}
