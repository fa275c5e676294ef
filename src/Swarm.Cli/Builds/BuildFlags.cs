using Swarm.Cli.Containers;

namespace Swarm.Cli.Builds;

/// <summary>The flags of `docker build`: those of buildx, and the older ones of the classic builder.</summary>
internal sealed class BuildFlags(FlagSet flags)
{
    public Flag<IReadOnlyList<string>> Hosts { get; } =
        flags.List("add-host", null, "Add a name to the hosts file of the steps, as NAME:IP", check: CheckHost);

    public Flag<IReadOnlyList<string>> Allowed { get; } =
        flags.List("allow", null, "Allow privileges, such as network.host or security.insecure", "strings");

    public Flag<IReadOnlyList<string>> Arguments { get; } = flags.List("build-arg", null, "Set build arguments", check: Checks.Variable);

    public Flag<IReadOnlyList<string>> Attestations { get; } =
        flags.List("attest", null, "Attach an attestation, as type=provenance,mode=max", "stringArray");

    public Flag<IReadOnlyList<string>> Contexts { get; } =
        flags.List("build-context", null, "Additional context, as NAME=PATH, NAME=URL or NAME=docker-image://IMAGE", "stringArray");

    public Flag<IReadOnlyList<string>> CacheFrom { get; } =
        flags.List("cache-from", null, "Take steps from an image, from type=registry,ref=NAME or from type=local,src=FOLDER", "strings");
    public Flag<IReadOnlyList<string>> CacheTo { get; } =
        flags.List("cache-to", null, "Export the steps to type=inline, type=registry,ref=NAME or type=local,dest=FOLDER", "strings");

    public Flag<string> Call { get; } =
        flags.Text("call", null, "What to do with the Dockerfile: build, check, outline or targets; as JSON with ,format=json", "build");

    public Flag<string> CgroupParent { get; } = flags.Text("cgroup-parent", null, "Parent control group of the steps");
    public Flag<bool> Check { get; } = flags.Switch("check", null, "Check the Dockerfile without building it (short for --call=check)");
    public Flag<bool> Compress { get; } = flags.Switch("compress", null, "Accepted for compatibility");
    public Flag<long?> CpuPeriod { get; } = flags.Number("cpu-period", null, "Period of the CPU scheduler in microseconds" + ClassicOnly);
    public Flag<long?> CpuQuota { get; } = flags.Number("cpu-quota", null, "CPU time for each period in microseconds" + ClassicOnly);
    public Flag<long?> CpuShares { get; } = flags.Number("cpu-shares", 'c', "Relative weight of CPU time" + ClassicOnly);
    public Flag<string> CpusetCpus { get; } = flags.Text("cpuset-cpus", null, "CPUs to run on, such as 0-3 or 0,1" + ClassicOnly);
    public Flag<string> CpusetMems { get; } = flags.Text("cpuset-mems", null, "Memory nodes to use, such as 0-3 or 0,1" + ClassicOnly);

    public Flag<bool> ForceRemove { get; } =
        flags.Switch("force-rm", null, "Remove the containers of the steps although the build fails" + ClassicOnly);

    public Flag<string> File { get; } =
        flags.Text("file", 'f', "Dockerfile, or - for the standard input (default: Dockerfile in the context)");
    public Flag<string> IdFile { get; } = flags.Text("iidfile", null, "Write the image's ID to a file");
    public Flag<IReadOnlyList<string>> Labels { get; } = flags.List("label", null, "Set metadata of the image");
    public Flag<bool> Load { get; } = flags.Switch("load", null, "Store the image in the engine (short for --output=type=docker)");
    public Flag<long?> Memory { get; } = flags.Size("memory", 'm', "Memory limit of the steps" + ClassicOnly);

    public Flag<long?> MemorySwap { get; } =
        flags.Size("memory-swap", null, "Limit of memory and swap together; -1 for unlimited swap" + ClassicOnly, mayBeUnlimited: true);

    public Flag<string> MetadataFile { get; } = flags.Text("metadata-file", null, "Write the result's metadata to a file");
    public Flag<string> Network { get; } = flags.Text("network", null, "Network of the steps", "default");
    public Flag<bool> NoCache { get; } = flags.Switch("no-cache", null, "Do not use the build cache");
    public Flag<IReadOnlyList<string>> NoCacheStages { get; } = flags.List("no-cache-filter", null, "Do not cache these stages", "strings");

    public Flag<IReadOnlyList<string>> Outputs { get; } =
        flags.List("output", 'o', "Where the result goes: a folder, - for an archive, or type=TYPE,dest=PATH", "stringArray");

    public Flag<IReadOnlyList<string>> Platforms { get; } =
        flags.List("platform", null, "Platforms of the image, such as linux/amd64,linux/arm64", "strings");

    public Flag<string> Progress { get; } =
        flags.Text(
            "progress",
            null,
            "Form of the progress: auto, plain, tty, quiet or rawjson",
            GlobalOptions.Variable("BUILDKIT_PROGRESS") ?? "auto"
        );

    public Flag<string> Provenance { get; } = flags.Text("provenance", null, "Attach provenance: true, false, mode=min or mode=max");
    public Flag<bool> Pull { get; } = flags.Switch("pull", null, "Pull newer versions of the base images");
    public Flag<bool> Push { get; } = flags.Switch("push", null, "Push the image to its registry (short for --output=type=registry)");
    public Flag<bool> Quiet { get; } = flags.Switch("quiet", 'q', "Show only the image's ID");
    public Flag<bool> Remove { get; } = flags.Switch("rm", null, "Remove the containers of the steps" + ClassicOnly, initial: true);
    public Flag<string> Sbom { get; } = flags.Text("sbom", null, "Only false is supported: images get no SBOM");

    public Flag<IReadOnlyList<string>> Secrets { get; } =
        flags.List("secret", null, "Secret for the steps, as id=ID,src=FILE or id=ID,env=VARIABLE", "stringArray");

    public Flag<long?> ShmSize { get; } = flags.Size("shm-size", null, "Size of /dev/shm of the steps");

    public Flag<IReadOnlyList<string>> Ssh { get; } =
        flags.List("ssh", null, "SSH agent or keys for the steps: default, or ID=SOCKET or ID=KEY[,KEY]", "stringArray");

    public Flag<IReadOnlyList<string>> Tags { get; } = flags.List("tag", 't', "Name of the image, as NAME[:TAG]");
    public Flag<string> Target { get; } = flags.Text("target", null, "Stage to build");
    public Flag<IReadOnlyList<string>> Ulimits { get; } = flags.List("ulimit", null, "Limit of the steps, as NAME=SOFT[:HARD]", "ulimit");

    /// <summary>Ends the help of flags that BuildKit ignores.</summary>
    private const string ClassicOnly = " (only with DOCKER_BUILDKIT=0)";

    /// <summary>Flags that the classic builder does not have.</summary>
    private IEnumerable<Flag> BuildKitOnly =>
        [
            Allowed,
            Attestations,
            Contexts,
            CacheTo,
            Call,
            Check,
            Load,
            MetadataFile,
            NoCacheStages,
            Outputs,
            Progress,
            Provenance,
            Push,
            Sbom,
            Secrets,
            Ssh,
            Ulimits,
        ];

    /// <summary>Returns the build arguments: those of the flags, and the proxies of the user's configuration.</summary>
    public Dictionary<string, string> ArgumentsOf(Session session)
    {
        var arguments = session.Configuration.ProxyVariables(EngineConnection.DefaultHost(session)).ToDictionary();
        foreach (var (name, value) in Values.Map(VariableFiles.Environment([], Arguments.Value).Where(text => text.Contains('='))))
        {
            arguments[name] = value;
        }

        return arguments;
    }

    /// <exception cref="CommandException">A flag needs BuildKit.</exception>
    public void CheckClassic()
    {
        if (BuildKitOnly.FirstOrDefault(flag => flag.IsSet) is { } flag)
        {
            throw new CommandException($"--{flag.Name} needs BuildKit: unset DOCKER_BUILDKIT");
        }
    }

    private static void CheckHost(string text)
    {
        if (text.IndexOfAny([':', '=']) <= 0)
        {
            throw new FormatException($"bad format for add-host: \"{text}\"");
        }
    }
}
