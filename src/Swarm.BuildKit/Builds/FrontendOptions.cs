using System.Globalization;
using Swarm.Builder;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Builds;

/// <summary>The options that a client passes to the Dockerfile frontend, a map of strings.</summary>
internal sealed class FrontendOptions(IReadOnlyDictionary<string, string> values)
{
    private const int MaxPlatforms = 32;

    public IReadOnlyDictionary<string, string> All => values;

    /// <summary>Whether the client wants an index, also for a single platform.</summary>
    public bool ForcesIndex => (Find("multi-platform") ?? Find("build-arg:BUILDKIT_MULTI_PLATFORM")) is "1" or "true";

    /// <summary>The name of a subrequest about the Dockerfile, or empty for a build.</summary>
    public string Request => Find("requestid") ?? "";

    /// <summary>Path of the Dockerfile in its folder or in the context.</summary>
    public string FileName => Find("filename") is { Length: > 0 } name ? name : BuildOptions.DefaultDockerfile;

    /// <summary>The client's name for the folder with the Dockerfile.</summary>
    public string DockerfileFolder => Find("dockerfilekey") ?? "dockerfile";

    /// <summary>Whether the Dockerfile is in a folder of its own instead of the context.</summary>
    public bool HasOwnDockerfile => values.ContainsKey("dockerfilekey");

    /// <summary>Returns the session that provides a folder, or <c>null</c> for the build's own session.</summary>
    public string? SessionOf(string folder) => Find("local-sessionid:" + folder);

    /// <exception cref="EngineException">400: an option is malformed. 501: an option is not supported.</exception>
    public BuildOptions Read(ClientSession client, IBuildSession session)
    {
        var platforms = Platforms();
        if (Find("contextsubdir") is { Length: > 0 } && Find("context") is { Length: > 0 })
        {
            throw EngineException.NotImplemented("contextsubdir is not supported: for a git repository, use URL#REF:DIRECTORY");
        }

        // The names of stages, or an empty value for all stages.
        var uncached = Find("no-cache");
        return new BuildOptions
        {
            Dockerfile = FileName,
            Address = Find("context") ?? "",
            Target = Find("target") ?? "",
            Platform = platforms.FirstOrDefault(),
            Platforms = platforms,
            Arguments = Arguments(),
            Hostname = Find("hostname") ?? Find("build-arg:BUILDKIT_SANDBOX_HOSTNAME"),
            Labels = WithPrefix("label:"),
            NoCache = uncached is "",
            UncachedStages = (uncached ?? "")
                .Split(',', StringSplitOptions.RemoveEmptyEntries)
                .Select(name => name.ToLowerInvariant())
                .ToHashSet(),
            Pull = Find("image-resolve-mode") == "pull",
            ForceRemove = true,
            Host = new HostConfig
            {
                NetworkMode = Find("force-network-mode") ?? "",
                CgroupParent = Find("cgroup-parent"),
                ShmSize = Number("shm-size"),
                ExtraHosts = [.. Pairs("add-hosts").Select(pair => $"{pair.Key}:{pair.Value}")],
                Ulimits = [.. Pairs("ulimit").Select(pair => Limit(pair.Key, pair.Value))],
                LogConfig = new LogConfig { Type = "none" },
            },
            RegistryAuth = client.RegistryAuthAsync,
            Session = session,
        };
    }

    /// <summary>Returns the named contexts, which replace images or stages of the same name.</summary>
    public IReadOnlyDictionary<string, NamedContext> Contexts(
        IReadOnlyDictionary<string, Definition> inputs,
        Func<string, LocalSource> localSource
    ) =>
        WithPrefix("context:")
            .ToDictionary(
                context => context.Key,
                context =>
                    context.Value.Split(':', 2) switch
                    {
                        ["docker-image", var image] => new NamedContext(Image: image.TrimStart('/')),
                        ["input", var input] when inputs.TryGetValue(input, out var definition) => SourceDefinition.Read(definition),
                        ["local", var folder] => new NamedContext(Local: localSource(folder)),
                        ["oci-layout" or "input", _] => throw EngineException.NotImplemented(
                            $"unsupported build context {context.Value}: use a directory, an image, another target, a git "
                                + "repository or an HTTP URL"
                        ),
                        _ => new NamedContext(Remote: new RemoteSource(context.Value)),
                    }
            );

    /// <summary>
    /// Returns the build arguments. A proxy variable is set in lower and upper case, because programs read either.
    /// </summary>
    private Dictionary<string, string?> Arguments()
    {
        var arguments = WithPrefix("build-arg:").ToDictionary(pair => pair.Key, pair => (string?)pair.Value);
        foreach (var (name, value) in arguments.Where(pair => pair.Key.EndsWith("_proxy", StringComparison.OrdinalIgnoreCase)).ToList())
        {
            arguments.TryAdd(name.ToLowerInvariant(), value);
            arguments.TryAdd(name.ToUpperInvariant(), value);
        }

        return arguments;
    }

    /// <summary>Returns the target platforms, each once.</summary>
    private List<ImagePlatform> Platforms()
    {
        var names = (Find("platform") ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        if (names.Length > MaxPlatforms)
        {
            throw EngineException.BadRequest($"the build has {names.Length} platforms; the limit is {MaxPlatforms}");
        }

        var all = names.Select(ImagePlatform.Parse).ToList();
        return [.. all.Where((platform, index) => all.FindIndex(platform.IsSame) == index)];
    }

    private string? Find(string name) => values.GetValueOrDefault(name);

    private Dictionary<string, string> WithPrefix(string prefix) =>
        values
            .Where(pair => pair.Key.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary(pair => pair.Key[prefix.Length..], pair => pair.Value);

    /// <summary>Parses NAME=VALUE,NAME=VALUE.</summary>
    private IEnumerable<KeyValuePair<string, string>> Pairs(string name) =>
        (Find(name) ?? "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair =>
                pair.Split('=', 2) is [var key, var value] ? KeyValuePair.Create(key.Trim(), value.Trim()) : throw Invalid(name)
            );

    private long Number(string name) =>
        Find(name) is not { Length: > 0 } text ? 0
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number
        : throw Invalid(name);

    /// <summary>Parses SOFT[:HARD].</summary>
    private static Ulimit Limit(string name, string text)
    {
        var limits = text.Split(':')
            .Select(limit => long.TryParse(limit, CultureInfo.InvariantCulture, out var number) ? number : throw Invalid("ulimit"))
            .ToList();
        return new Ulimit
        {
            Name = name,
            Soft = limits[0],
            Hard = limits[^1],
        };
    }

    private static EngineException Invalid(string name) => EngineException.BadRequest($"invalid value for frontend option {name}");
}
