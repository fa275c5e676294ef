using System.Globalization;
using Swarm.Chaos.Faults;
using Swarm.Chaos.Probes;
using YamlDotNet.Core.Events;
using YamlDotNet.RepresentationModel;

namespace Swarm.Chaos.Scenarios;

/// <summary>Writes faults as lines of a scenario, so that a timeline can be repeated by a file.</summary>
public static class FaultWriter
{
    /// <summary>Returns a copy of a scenario file that has the name, the seed, the timing and the faults of a variation.</summary>
    /// <remarks>The file's comments are lost.</remarks>
    public static string Replace(TextReader scenario, Scenario varied)
    {
        var faults = varied.Faults;
        (string Key, string Value)[] settings =
        [
            ("name", varied.Name),
            ("seed", $"{varied.Seed}"),
            ("duration", Time(varied.Duration)),
            ("at-once", $"{varied.AtOnce}"),
        ];
        var stream = new YamlStream();
        stream.Load(scenario);
        var document = stream.Documents.First(document => document.RootNode is YamlMappingNode);
        var root = (YamlMappingNode)document.RootNode;

        // Cycles keep their form, because a timeline would enforce limits that the user did not set.
        var hasCycles = root.Children.Remove(new YamlScalarNode("cycles")) && faults.All(fault => fault.At is not null);
        foreach (var (key, value) in settings.Where(setting => setting.Value.Length > 0 && (!hasCycles || setting.Key is "name" or "seed")))
        {
            root.Children[new YamlScalarNode(key)] = new YamlScalarNode(value);
        }

        var lines = hasCycles ? faults.OrderBy(fault => fault.At).GroupBy(fault => fault.At).SelectMany(Cycle) : faults.Select(Write);
        root.Children[new YamlScalarNode(hasCycles ? "cycles" : "faults")] = new YamlSequenceNode(lines);
        using var text = new StringWriter();
        new YamlStream(document).Save(text, assignAnchors: false);

        // The last line is the marker of the document's end.
        var written = text.ToString();
        return written[..(written.LastIndexOf("\n...", StringComparison.Ordinal) + 1)];
    }

    internal static YamlMappingNode Write(FaultSpec fault)
    {
        var options = FaultCatalog.Of(fault).Options;
        var map = new YamlMappingNode { Style = MappingStyle.Flow };
        Add("kind", fault.Kind);
        Add("target", fault.Target);
        Add("to", fault.To);
        Add("name", fault.Name);
        Add("at", fault.At is { } at ? Time(at) : null);
        Add("every", fault.At is null ? Range(fault.Every) : null);
        Add("for", fault.For.High > TimeSpan.Zero ? Range(fault.For) : null);
        Add("from", fault.From > TimeSpan.Zero ? Time(fault.From) : null);
        Add("until", fault.Until is { } until ? Time(until) : null);
        Add("chance", fault.Chance < 1 ? Number(fault.Chance) : null);
        Add("ratio", fault.Ratio > 0 ? Number(fault.Ratio) : null);
        Add(options.HasFlag(FaultOptions.Delay) ? "delay" : "by", fault.By.High > TimeSpan.Zero ? Range(fault.By) : null);
        Add("port", options.HasFlag(FaultOptions.Port) && fault.Amount > 0 ? Number(fault.Amount) : null);
        Add("percent", options.HasFlag(FaultOptions.Percent) && fault.Amount > 0 ? Number(fault.Amount) : null);
        Add("iops", options.HasFlag(FaultOptions.Operations) && fault.Amount > 0 ? Number(fault.Amount) : null);
        Add("limit", options.HasFlag(FaultOptions.Limit) ? Number(fault.Amount) + "B" : null);
        Add("rate", options.HasFlag(FaultOptions.Rate) ? Number(fault.Amount / 1000.0) + "kbit" : null);
        Add("timeouts", fault.Timeouts is { } timeouts ? Time(timeouts) : null);
        Add("failover", fault.Failover is { } failover ? Time(failover) : null);
        Add("outlast", fault.Outlasts);
        Add("which", fault.HitsWriter ? "writer" : null);
        Add("which", fault.HitsFollower ? "follower" : null);
        Add("if", fault.IfCalled ? "called" : null);
        Add("backoff", fault.Backoff is { } backoff ? Time(backoff) : null);
        Add("restart-callers", fault.RestartsCallers);
        Add("status", fault.Answer?.Status is { } status ? Number(status) : null);
        Add("retry-after", fault.Answer?.RetryAfter is { } wait ? Time(wait) : null);
        Add("truncate", fault.Answer is { Status: null } ? "true" : null);
        Add("path", fault.Answer?.Path);
        Add("file", fault.File);
        AddCommand(map, "command", fault.Command);
        AddCommand(map, "undo", fault.Undo);
        if (fault.Version is { } version)
        {
            map.Add("stack", new YamlSequenceNode(version.Files.Select(file => new YamlScalarNode(file))));
        }

        if (fault.Which is not null)
        {
            var which = new YamlMappingNode();
            AddCommand(which, "command", fault.Which);
            map.Add("which", which);
        }

        return map;

        void Add(string key, string? value)
        {
            if (value is not null)
            {
                map.Add(key, value);
            }
        }
    }

    private static IEnumerable<YamlMappingNode> Cycle(IEnumerable<FaultSpec> together)
    {
        foreach (var (i, line) in together.Select(Write).Index())
        {
            line.Children.Remove(new YamlScalarNode("at"));
            if (i > 0)
            {
                line.Add("with", "previous");
            }

            yield return line;
        }
    }

    private static void AddCommand(YamlMappingNode map, string key, CommandSpec? command)
    {
        if (command is not null)
        {
            map.Add(
                key,
                new YamlSequenceNode(
                    command.Arguments.Select(word => new YamlScalarNode(word) { Style = YamlDotNet.Core.ScalarStyle.DoubleQuoted })
                )
            );
        }

        if (command?.In is { } service)
        {
            map.Add("in", service);
        }
    }

    private static string Range(Span span) => span.Low == span.High ? Time(span.High) : $"{Time(span.Low)}..{Time(span.High)}";

    private static string Time(TimeSpan time) => Number(time.TotalMilliseconds) + "ms";

    private static string Number(double number) => number.ToString("0.######", CultureInfo.InvariantCulture);
}
