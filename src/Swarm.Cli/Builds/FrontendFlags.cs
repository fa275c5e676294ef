using System.Globalization;

namespace Swarm.Cli.Builds;

/// <summary>Turns flags into the options of BuildKit's Dockerfile frontend.</summary>
internal static class FrontendFlags
{
    /// <exception cref="CommandException">The flags contradict each other or are malformed.</exception>
    public static Dictionary<string, string> Read(BuildFlags flags, Session session)
    {
        if (flags.NoCache.Value && flags.NoCacheStages.Value.Count > 0)
        {
            throw new CommandException("--no-cache and --no-cache-filter cannot currently be used together");
        }

        var options = new Dictionary<string, string> { ["image-resolve-mode"] = flags.Pull.Value ? "pull" : "local" };
        foreach (var (name, value) in flags.ArgumentsOf(session))
        {
            options["build-arg:" + name] = value;
        }

        if (Environment.GetEnvironmentVariable("SOURCE_DATE_EPOCH") is { Length: > 0 } sourceDate)
        {
            options.TryAdd("build-arg:SOURCE_DATE_EPOCH", sourceDate);
        }

        foreach (var (name, value) in Values.Map(flags.Labels.Value))
        {
            options["label:" + name] = value;
        }

        foreach (var (type, fields) in Attestations(flags))
        {
            options["attest:" + type] = fields;
        }

        if (flags.NoCache.Value)
        {
            options["no-cache"] = "";
        }

        Add("no-cache", string.Join(',', flags.NoCacheStages.Value));
        Add("target", flags.Target.Value);
        Add("platform", string.Join(',', flags.Platforms.Value));
        Add("force-network-mode", flags.Network.Value == "default" ? "" : flags.Network.Value);
        Add("cgroup-parent", flags.CgroupParent.Value);
        Add("shm-size", flags.ShmSize.Value?.ToString(CultureInfo.InvariantCulture) ?? "");
        Add("ulimit", string.Join(',', flags.Ulimits.Value));
        Add("add-hosts", string.Join(',', flags.Hosts.Value.Select(Host)));
        return options;

        void Add(string name, string value)
        {
            if (value.Length > 0)
            {
                options[name] = value;
            }
        }
    }

    /// <summary>Turns NAME:IP into NAME=IP. An address of IPv6 may be in brackets.</summary>
    private static string Host(string text)
    {
        var end = text.IndexOfAny([':', '=']);
        return $"{text[..end]}={text[(end + 1)..].TrimStart('[').TrimEnd(']')}";
    }

    /// <summary>Returns the fields of each attestation by its type. The engine checks them.</summary>
    /// <exception cref="CommandException">An attestation has no type, or a type is given twice.</exception>
    private static Dictionary<string, string> Attestations(BuildFlags flags)
    {
        var shorthands = new[] { flags.Provenance, flags.Sbom }
            .Where(flag => flag.Value.Length > 0)
            .Select(flag =>
                flag.Value.ToLowerInvariant() switch
                {
                    "false" or "0" or "f" or "no" => $"type={flag.Name},disabled=true",
                    "true" or "1" or "t" => $"type={flag.Name}",
                    _ => $"type={flag.Name},{flag.Value}",
                }
            );
        var all = new Dictionary<string, string>();
        foreach (var text in flags.Attestations.Value.Concat(shorthands))
        {
            var type = FlagFields.Parse(text).GetValueOrDefault("type")
                ?? throw new CommandException("type is required for an attestation");
            if (!all.TryAdd(type, text))
            {
                throw new CommandException($"duplicate attestation of type {type}");
            }
        }

        // Like buildx. The engine attaches this provenance only to images for several platforms.
        if (GlobalOptions.Variable("BUILDX_NO_DEFAULT_ATTESTATIONS") is null or "" or "0" or "false")
        {
            all.TryAdd("provenance", "mode=min,inline-only=true");
        }

        return all;
    }
}
