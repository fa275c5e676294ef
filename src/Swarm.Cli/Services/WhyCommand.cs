using Swarm.Api.Wire;
using Swarm.Cli.Output;

namespace Swarm.Cli.Services;

/// <summary>`swarm service why`, which prints the manager's sentences.</summary>
internal static class WhyCommand
{
    public static Command Create()
    {
        var flags = new FlagSet();
        var format = flags.Text("format", null, "Format of the output: json or TEMPLATE");
        return new Command("SERVICE", "Show why each task is on its node, or has none", flags, ArgumentCount.Exactly(1), async call =>
        {
            var explanations = await call.Session.Engine.ExplainServiceAsync(call.Arguments[0], call.Cancellation);
            if (format.Value.Length > 0)
            {
                await Formats().WriteAsync(call.Session, format.Value, explanations);
                return 0;
            }

            foreach (var line in explanations.SelectMany(LinesOf))
            {
                await call.Session.Out.WriteLineAsync(Model.TerminalText.Printable(line));
            }

            return 0;
        });
    }

    private static IEnumerable<string> LinesOf(TaskExplanation explanation) =>
        explanation.Lacks.Concat(explanation.Remedies).Select(line => "  " + line).Prepend(explanation.Text);

    private static ListFormat<TaskExplanation> Formats()
    {
        var fields = new FieldList<TaskExplanation>
        {
            { "Tasks", "TASKS", explanation => explanation.Tasks },
            { "Node", "NODE", explanation => explanation.Node },
            { "Text", "TEXT", explanation => explanation.Text },
            { "Lacks", "LACKS", explanation => explanation.Lacks },
            { "Remedies", "REMEDIES", explanation => explanation.Remedies },
        };
        return new(fields, "{{.Node}}\t{{.Text}}");
    }
}
