using Swarm.Chaos.Faults;
using Swarm.Chaos.Probes;
using Swarm.Chaos.Stacks;
using Swarm.Chaos.Yaml;
using Swarm.Lab;
using Swarm.Lab.Network;

namespace Swarm.Chaos.Scenarios;

/// <summary>Reads a line of <c>faults</c>.</summary>
/// <param name="stack">Knows the services. <c>null</c> if the scenario has no stack, and thus no targets in it.</param>
internal sealed class FaultReader(ClusterShape cluster, TimeSpan duration, CallReader? stack)
{
    private const int MaxPercent = 10_000;
    private const int MaxPort = 65_535;

    /// <summary>The defaults for a stack leave it time to recover between two faults of a line.</summary>
    private static readonly Span DefaultPause = new(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(8));
    private static readonly Span DefaultLength = new(TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(5));
    private static readonly Span DefaultOverlap = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(2));

    public FaultSpec Read(YamlMap map) => Read(map, map.Has("at") ? map.Read("at", Units.Duration, Units.ADuration) : null);

    /// <summary>Reads a line without keys for its time.</summary>
    public FaultSpec ReadSingle(YamlMap map, TimeSpan at) => Read(map, at);

    private FaultSpec Read(YamlMap map, TimeSpan? at)
    {
        var kind = map.Text("kind");
        var target = TargetOf(map, kind);
        var fault = Find(map, kind, target);
        if (at >= duration)
        {
            throw map.Wrong("at", $"'at' is after the end of the faults ('duration' is {duration.TotalSeconds:0.#}s)");
        }

        var writes = stack is null || map.HasMap("which") ? null : map.ReadOrNull("which", IsWriter, "'writer', 'follower' or a command");
        var spec = new FaultSpec
        {
            Kind = kind,
            Target = target,
            At = at,
            Every =
                at is not null ? default
                : stack is null ? map.Read("every", ReadSpan, Units.ASpan)
                : map.Read("every", ReadSpan, Units.ASpan, DefaultPause),
            For = Length(map, fault),
            From = at is null ? map.Read("from", Units.Duration, Units.ADuration, TimeSpan.Zero) : default,
            Until =
                at is null
                && map.Read("until", Units.Duration, Units.ADuration, TimeSpan.MaxValue) is var until
                && until < TimeSpan.MaxValue
                    ? until
                    : null,
            Chance = at is null ? map.Read("chance", Units.Share, Units.AShare, 1) : 1,
            Ratio = Ratio(map, fault),
            By =
                fault.HasAmount ? map.Read("by", ReadSpan, Units.ASpan)
                : Takes(FaultOptions.Delay) ? map.Read("delay", ReadSpan, Units.ASpan)
                : default,
            To = Takes(FaultOptions.To) ? Services(map, "to") : null,
            File = Takes(FaultOptions.File) ? map.TextOrNull("file") : null,
            Which = stack is not null && map.HasMap("which") && map.Map("which") is var which ? which.Ended(stack.Command(which)) : null,
            HitsWriter = writes == true,
            HitsFollower = writes == false,
            IfCalled = stack is not null && map.Says("if", "called"),
            RestartsCallers = stack is not null && (fault.Lasts || fault is TaskEndFault) ? Services(map, "restart-callers") : null,
            Backoff = stack is null ? null : map.ReadOrNull("backoff", Units.Positive, Units.APositive),
            Answer = Takes(FaultOptions.Http) ? WrongAnswerReader.Read(map) : null,
            Failover = stack is not null && fault.Lasts ? map.ReadOrNull("failover", Units.Positive, Units.APositive) : null,
            Outlasts = stack is not null && (fault.Lasts || fault is TaskEndFault) ? Services(map, "outlast") : null,
            Timeouts = stack is not null && fault is TaskPauseFault ? map.ReadOrNull("timeouts", Units.Positive, Units.APositive) : null,
            Name = Takes(FaultOptions.Name) ? map.Text("name") : null,
            Amount =
                Takes(FaultOptions.Port) ? map.Number("port", 1, MaxPort, 0)
                : Takes(FaultOptions.Percent) ? map.Number("percent", 1, MaxPercent, 0)
                : Takes(FaultOptions.Operations) ? map.Number("iops", 1, int.MaxValue, 0)
                : Takes(FaultOptions.Limit) ? map.Read("limit", Units.Size, Units.ASize)
                : Takes(FaultOptions.Rate) ? map.Read("rate", Rate, "a rate such as 500kbit or 20mbit")
                : 0,
        };
        if (Takes(FaultOptions.Command))
        {
            var calls = stack ?? throw map.Wrong("kind", $"'{kind}' needs an application: add 'stack' with a compose file");
            spec = spec with { Command = calls.Line(map, "command") ?? throw map.Missing("command"), Undo = calls.Line(map, "undo") };
        }

        if (fault is VersionFault)
        {
            spec = spec with { Version = Version(map), For = map.Read("for", ReadSpan, Units.ASpan, DefaultOverlap) };
        }

        if (spec.IsAimed && target != Target.Node && (TaskTarget.Parse(target) ?? TaskTarget.ParseNodes(target)) is null)
        {
            throw map.Wrong("which", "'which' names a task: set 'target' to 'task' for its container, or to 'node' for its node");
        }

        if ((spec.IfCalled || spec.RestartsCallers is not null) && TaskTarget.ServicesOf(target).Length == 0)
        {
            throw map.Wrong("target", "'if' and 'restart-callers' concern the calls to a service: name it in 'target'");
        }

        if (spec.RestartsCallers is not null && spec.For.High == TimeSpan.Zero)
        {
            throw map.Wrong("restart-callers", "'restart-callers' needs the time for which they run without the target: add 'for'");
        }

        if (
            fault is UpdateFault
            && (spec.IsAimed || TaskTarget.Parse(target) is not { IsAll: true } all || Target.Names(all.Service).Except(stack!.Names).Any())
        )
        {
            throw map.Wrong("target", $"'{kind}' replaces whole services: set 'target' to 'service SERVICE', without 'which'");
        }

        if (fault.NeedsDisks && cluster.DiskBytes is null && stack is null)
        {
            throw map.Wrong("kind", $"'{kind}' needs nodes with separate disks: set 'disk' in 'cluster', such as 128MiB");
        }

        if (kind == "cut" && spec.To is null)
        {
            throw map.Wrong("kind", "'cut' needs the other service: add 'to'");
        }

        if (at is null && spec.Every.High + spec.For.High <= TimeSpan.Zero)
        {
            throw map.Wrong("every", "'every' must be greater than 0s for faults without a duration");
        }

        map.End();
        return spec;

        bool Takes(FaultOptions option) => fault.Options.HasFlag(option);
    }

    private string? Services(YamlMap map, string key) => stack!.Services(map, key) is [_, ..] names ? string.Join(", ", names) : null;

    private Span Length(YamlMap map, IFault fault)
    {
        if (fault is TaskEndFault)
        {
            return map.Read("for", ReadSpan, Units.ASpan, default);
        }

        if (!fault.Lasts || (fault.Options.HasFlag(FaultOptions.Command) && !map.Has("undo")))
        {
            return default;
        }

        return stack is null ? map.Read("for", ReadSpan, Units.ASpan) : map.Read("for", ReadSpan, Units.ASpan, DefaultLength);
    }

    private static bool? IsWriter(string role) => role is "writer" or "follower" ? role == "writer" : null;

    private static double Ratio(YamlMap map, IFault fault)
    {
        if (fault.Kind is TaskRulesFault.LostAnswer or TaskHttpFault.Name)
        {
            return map.Read<double>(
                "ratio",
                text => Units.Share(text) is > 0 and var share ? share : null,
                "a share above 0, such as 30%",
                fault is TaskHttpFault ? 1 : TaskRulesFault.UsualLoss
            );
        }

        return fault.HasRatio || fault.Options.HasFlag(FaultOptions.Ratio) ? map.Read("ratio", Units.Share, Units.AShare) : 0;
    }

    /// <summary>A command names its service with <c>in</c>, as the other commands of a scenario do.</summary>
    private static string? TargetOf(YamlMap map, string kind)
    {
        if (map.TextsOrNull("target") is { } parts)
        {
            return string.Join(", ", parts);
        }

        return kind == CommandFault.Name && map.TextOrNull("in") is { } service ? $"task of {service}" : null;
    }

    private StackVersion Version(YamlMap map)
    {
        var files = map.TextsOrNull("stack")!;
        var calls = stack ?? throw map.Wrong("kind", "'update' needs an application: add 'stack' to the scenario, too");
        return new StackVersion(files, StackReader.Compose(map, [.. files.Select(file => Path.GetFullPath(file, calls.Folder))]));
    }

    private IFault Find(YamlMap map, string kind, string? target)
    {
        if (kind == UpdateFault.Name && (map.Has("stack") || map.Has("image")))
        {
            if (target is not null || map.Has("image"))
            {
                throw map.Wrong("kind", "an update to another version has only 'stack', with the compose files of that version, and 'for'");
            }

            return new VersionFault();
        }

        if (!FaultCatalog.Kinds.Contains(kind))
        {
            var near = Model.Suggestions.Nearest(kind, FaultCatalog.Kinds) is { } meant ? $" (did you mean {meant}?)" : "";
            throw map.Wrong("kind", $"unknown fault '{kind}'{near}: use one of {string.Join(", ", FaultCatalog.Kinds)}");
        }

        if (TaskTarget.Parse(target) is { } tasks)
        {
            Require(map, tasks.Service);
            return FaultCatalog.Find(kind, target)
                ?? throw map.Wrong(
                    "target",
                    $"'{kind}' cannot hit '{target}': tasks support {string.Join(", ", FaultCatalog.OnTasks.Select(f => f.Kind))}"
                );
        }

        var fault = FaultCatalog.Find(kind, target)
            ?? throw map.Wrong("kind", $"'{kind}' hits containers of a stack: set 'target' to {TaskTarget.Examples}");
        var names = Target.Names(target);
        var namesNodes = !names.Except(cluster.Nodes).Any() && fault.Targets.Contains(names.Length > 1 ? Target.Nodes : Target.Node);
        if (TaskTarget.ParseNodes(target) is { } hosts && fault.Targets.Contains(hosts.IsAll ? Target.Nodes : Target.Node))
        {
            Require(map, hosts.Service);
        }
        else if (target is not null && !namesNodes && !fault.Targets.Contains(target))
        {
            throw map.Wrong(
                "target",
                fault.Targets.Count == 0
                    ? $"'{kind}' does not take a target"
                    : $"'{kind}' does not support target '{target}': use one of {string.Join(", ", fault.Targets)}"
            );
        }

        return fault;
    }

    /// <param name="list">The services and tasks that the target names. <c>null</c> for any.</param>
    private void Require(YamlMap map, string? list)
    {
        if (stack is null)
        {
            throw map.Wrong("target", "this target needs an application: add 'stack' with a compose file");
        }

        stack.Require(map, "target", Target.Names(list).Except(stack.Names).Select(TaskTarget.WithoutSlot));
    }

    private static long? Rate(string text)
    {
        try
        {
            return LinkQuality.ParseRate(text) is > 0 and var rate ? rate : null;
        }
        catch (LabException)
        {
            return null;
        }
    }

    private static Span? ReadSpan(string text)
    {
        var parts = text.Split("..");
        return parts.Length is 1 or 2 && Units.Duration(parts[0]) is { } low && Units.Duration(parts[^1]) is { } high && low <= high
            ? new Span(low, high)
            : null;
    }
}
