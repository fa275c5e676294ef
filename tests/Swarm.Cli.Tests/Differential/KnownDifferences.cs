using System.Text.RegularExpressions;

namespace Swarm.Cli.Tests.Differential;

/// <summary>Where our client differs on purpose. Each entry is in the table of docs/reference/client.md.</summary>
internal static class KnownDifferences
{
    /// <summary>Lines for which facts that match the pattern may differ. All their other facts must agree.</summary>
    private static readonly (Func<GeneratedLine, bool> Applies, string Facts)[] InFacts =
    [
        // Docker's client drops these settings in silence.
        (line => line.Compose.Any(setting => setting.Key == "oom_score_adj"), "OomScoreAdj"),
        (line => line.Command == "service update" && line.Has("health-start-interval"), "Healthcheck"),
        (line => IsOfService(line) && line.Has("log-opt") && line["log-driver"].LastOrDefault("") == "", "LogDriver.Options"),
        (line => line["env-rm"].Any(value => value.Contains('=')), @"\.Env has"),
        // Docker's client adds first and removes then.
        (line => line.Has("mount-add") && line.Has("mount-rm"), @"\.Mounts has"),
        (line => line.Has("group-add") && line.Has("group-rm"), @"\.Groups has"),
        (line => line.Has("generic-resource-add") && line.Has("generic-resource-rm"), @"\.GenericResources has"),
        (line => line.Has("constraint-add") && line.Has("constraint-rm"), @"\.Constraints has"),
        (line => line.Flags.Count(given => given.Flag.Name.StartsWith("dns", StringComparison.Ordinal)) > 1, @"\.DNSConfig\..* has"),
        // An entry that is there already replaces itself.
        (line => line.Has("placement-pref", "placement-pref-add"), @"\.Preferences\[[1-9]"),
        (line => line.Has("secret-add", "config-add"), @"\.(Secrets|Configs) has .*\.File\.Name = key,"),
        // An image with a digest needs no registry.
        (line => line["image"].Any(image => image.Contains('@')), @"\.Platforms"),
        // A stack's job runs again when it changes, and a missing source of a bind mount is created.
        (line => line.Compose.Contains(("deploy.mode", "replicated-job")), @"swarm\.stack\.spec|ForceUpdate"),
        (line => line.Compose.Any(setting => setting.Value.Contains("type: bind")), "Type = bind"),
        // The engine adds a capability that both lists have, with or without the entry in the second.
        (line => line.Compose.Any(setting => setting.Key == "cap_add"), "CapabilityDrop has CHOWN"),
        // RESET means nothing to a container, and the engine refuses it in both spellings.
        (line => !IsOfService(line) && line["cap-add"].Concat(line["cap-drop"]).Contains("RESET"), @"\.Cap(Add|Drop)\["),
    ];

    /// <summary>Our errors for lines that docker's client accepts although they cannot do what they say.</summary>
    private static readonly string[] Refusals =
    [
        " is not supported: ",
        "invalid mode specified",
        "take only name, alias and driver-opt",
        "max-concurrent can only be used",
        "can be specified only once",
        "cannot attach both",
        "duplicate mount target",
        "rollback_config are not supported for jobs",
        "could not find generic-resource",
    ];

    /// <summary>Docker's errors for lines that have one clear meaning, and that our client accepts.</summary>
    private static readonly string[] Accepted = ["cannot attach both"];

    public static bool Explain(GeneratedLine line, Outcome ours, Outcome theirs)
    {
        if (ours.Run.Status != theirs.Run.Status)
        {
            return Refusals.Any(ours.Run.Error.Contains) || (ours.Run.Status == 0 && Accepted.Any(theirs.Run.Error.Contains));
        }

        var patterns = InFacts.Where(known => known.Applies(line)).Select(known => known.Facts).ToList();
        var different = ours.Facts.Except(theirs.Facts).Concat(theirs.Facts.Except(ours.Facts));
        return ours.Run.Status == 0
            ? different.All(fact => patterns.Exists(pattern => Regex.IsMatch(fact, pattern)))
            : ours.Facts.IsSubsetOf(theirs.Facts); // Ours finds the fault before it creates anything.
    }

    private static bool IsOfService(GeneratedLine line) => line.Command.StartsWith("service", StringComparison.Ordinal);
}
