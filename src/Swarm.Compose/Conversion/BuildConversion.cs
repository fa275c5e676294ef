using Swarm.Compose.Loading;
using Swarm.Compose.Tree;

namespace Swarm.Compose.Conversion;

/// <summary>Converts the `build` of a service to a call of `swarm build`.</summary>
internal static class BuildConversion
{
    private static readonly string[] IgnoredKeys = ["cache_from", "cache_to", "platforms", "tags", "provenance", "sbom", "isolation"];

    private static readonly string[] UnsupportedKeys = ["privileged", "entitlements", "ulimits", "extra_hosts", "no_cache_filter"];

    internal static StackBuild Convert(string image, Section build, ConversionContext context)
    {
        build.Ignore(IgnoredKeys, "the image only runs in this cluster");
        Array.ForEach(UnsupportedKeys, key => build.Reject(key, "not supported here: run `swarm build` yourself, and name the image"));
        var folder = build.Text("context") ?? context.Folder;
        var (file, inline) = (build.Text("dockerfile"), build.Text("dockerfile_inline"));
        if (file is not null && inline is not null)
        {
            throw build.Error("dockerfile_inline", "cannot be combined with dockerfile");
        }

        var arguments = new List<string>();
        var variables = new Dictionary<string, string>(StringComparer.Ordinal);
        Add("file", inline is null ? null : "-");
        Add("file", file is null || !Path.IsPathRooted(folder) ? file : ComposePaths.Absolute(folder, file));
        Add("target", build.Text("target"));
        Add("network", build.Text("network"));
        Add("shm-size", build.Text("shm_size"));
        Add("no-cache", build.Flag("no_cache") == true ? "true" : null);
        Add("pull", build.Flag("pull") == true ? "true" : null);
        foreach (var (name, value) in Pairs(build, "args"))
        {
            AddArgument(name, value ?? context.Variables(name));
        }

        foreach (var (name, value) in Pairs(build, "labels"))
        {
            Add("label", $"{name}={value}");
        }

        foreach (var (name, value) in Pairs(build, "additional_contexts"))
        {
            if (value is null || value.StartsWith("service:", StringComparison.Ordinal))
            {
                throw build.Error("additional_contexts", $"{name} must be a folder, an image or a URL");
            }

            Add("build-context", $"{name}={value}");
        }

        foreach (var agent in build.Texts("ssh") ?? [])
        {
            Add("ssh", agent);
        }

        foreach (var reference in build.Maps("secrets"))
        {
            Add("secret", Secret(reference, context, variables));
        }

        build.End();
        return new StackBuild(image, [.. arguments, "--", folder], variables, inline ?? "") { SecretFiles = context.SecretFiles };

        void Add(string option, string? value)
        {
            if (value is not null)
            {
                arguments.Add($"--{option}={value}");
            }
        }

        // Values may be tokens, so they stay out of the list of processes, unless they would change a variable such as PATH.
        void AddArgument(string name, string? value)
        {
            if (value is null)
            {
                return;
            }

            var isFree = (Environment.GetEnvironmentVariable(name) ?? value) == value;
            if (isFree)
            {
                variables[name] = value;
            }

            Add("build-arg", isFree ? name : $"{name}={value}");
        }
    }

    private static IReadOnlyDictionary<string, string?> Pairs(Section build, string key) =>
        build.Pairs(key) ?? new Dictionary<string, string?>();

    private static string Secret(Section reference, ConversionContext context, Dictionary<string, string> variables)
    {
        var source = reference.Text("source") ?? throw reference.Error("source is missing");
        var secret = context.Copy("secrets", source) ?? throw reference.Error($"undefined secret '{source}'");
        var id = reference.Text("target") ?? source;
        reference.Ignore(["uid", "gid", "mode"], "set it in the Dockerfile, with RUN --mount=type=secret");
        reference.End();
        if (secret.Text("file") is { } file)
        {
            return $"id={id},src={ComposePaths.Absolute(context.Folder, file)}";
        }

        var name = secret.Text("environment") ?? throw reference.Error($"secret '{source}' needs a file or an environment variable");
        variables[name] = context.Variables(name) ?? throw reference.Error($"variable {name} of secret '{source}' is not set");
        return $"id={id},env={name}";
    }
}
