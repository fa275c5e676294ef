using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Probes;

/// <summary>Reads the keys that all probes have, with the defaults of a kind.</summary>
internal sealed class ProbeLimits(TimeSpan every, TimeSpan defaultP99, TimeSpan timeout)
{
    private const double DefaultErrors = 0.01;
    private static readonly TimeSpan ShortestInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan DefaultGap = TimeSpan.FromSeconds(2);

    /// <summary>At this rate, one second has enough requests to prove a recovery.</summary>
    private static readonly TimeSpan CycleInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Calls with a timeout of five seconds end before this one.</summary>
    private static readonly TimeSpan CycleTimeout = TimeSpan.FromSeconds(6);

    /// <summary>Network requests are cheap and fast, but a lost first packet is repeated only after a second.</summary>
    public static ProbeLimits Request { get; } = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(1.5), TimeSpan.FromSeconds(3));

    /// <summary>A command starts a process in a container.</summary>
    public static ProbeLimits Process { get; } = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(6));

    /// <summary>Applies the defaults of a scenario with cycles, where only the limits that the user wrote are enforced.</summary>
    public static ProbeSpec ForCycles(ProbeSpec spec, YamlMap map) =>
        spec with
        {
            Every = map.Has("every") || spec.Command is not null ? spec.Every : CycleInterval,
            Timeout = map.Has("timeout") || spec.Timeout > CycleTimeout ? spec.Timeout : CycleTimeout,
            MaxOpen = MaxOpen(spec, map),
            ExcusesForced = spec.ExcusesForced || !map.Has("errors"),
            Unset =
                Unset(map, "timeout", ProbeLimit.Timeout)
                | Unset(map, "errors", ProbeLimit.Errors)
                | Unset(map, "longest-gap", ProbeLimit.LongestGap)
                | Unset(map, "p99", ProbeLimit.P99),
        };

    public ProbeSpec Read(YamlMap map, string name)
    {
        var p99 = map.Read("p99", Units.Duration, Units.ADuration, defaultP99);
        var spec = new ProbeSpec
        {
            Name = name,
            Every = map.Read("every", Units.Duration, Units.ADuration, every),
            Errors = map.Read("errors", Units.Share, Units.AShare, DefaultErrors),
            LongestGap = map.Read("longest-gap", Units.Duration, Units.ADuration, DefaultGap),
            P99 = p99,
            ExcusesForced = map.Says("excuse", "forced"),
            Timeout = map.Read("timeout", Units.Positive, Units.APositive, p99 * 2 > timeout ? p99 * 2 : timeout),
        };
        if (spec.Every < ShortestInterval)
        {
            throw map.Wrong("every", "'every' must be at least 10ms");
        }

        return spec;
    }

    /// <summary>Only times and shares need a fixed rate. Finding any error needs a few requests that an update can interrupt.</summary>
    private static int? MaxOpen(ProbeSpec spec, YamlMap map)
    {
        if (Array.Exists(["every", "timeout", "longest-gap", "p99"], map.Has) || (map.Has("errors") && spec.Errors > 0))
        {
            return null;
        }

        return map.Has("errors") ? 4 : 1;
    }

    private static ProbeLimit Unset(YamlMap map, string key, ProbeLimit limit) => map.Has(key) ? ProbeLimit.None : limit;
}
