using Swarm.Images;
using Swarm.Images.Dockerfiles;
using Swarm.Images.Images;

namespace Swarm.Builder;

/// <summary>The build arguments that FROM can use.</summary>
internal static class GlobalArguments
{
    /// <summary>Returns the values of the ARGs before the first FROM and of those that BuildKit predefines there.</summary>
    /// <exception cref="EngineException">400: an ARG is malformed.</exception>
    public static IReadOnlyDictionary<string, string?> Of(Stages stages, BuildOptions options, Dockerfile file)
    {
        var values = new Dictionary<string, string?>();
        foreach (var (side, platform) in new[] { ("BUILD", ImagePlatform.Own), ("TARGET", options.Platform ?? ImagePlatform.Own) })
        {
            Set(side + "PLATFORM", platform.ToString());
            Set(side + "OS", platform.Os);
            Set(side + "OSVERSION", "");
            Set(side + "ARCH", platform.Architecture);
            Set(side + "VARIANT", platform.Variant);
        }

        Set("TARGETSTAGE", new[] { options.Target, stages.List[^1].Name, "default" }.First(name => name.Length > 0));
        foreach (
            var (name, value) in stages.Arguments.SelectMany(argument =>
                BuildArguments.Read(argument, values.GetValueOrDefault, IsOverridden, file)
            )
        )
        {
            Set(name, value);
        }

        return values;

        // An ARG without a default keeps the value that the name has, such as that of TARGETARCH.
        void Set(string name, string? value) =>
            values[name] = options.Arguments.GetValueOrDefault(name) ?? value ?? values.GetValueOrDefault(name);

        bool IsOverridden(string name) => options.Arguments.GetValueOrDefault(name) is not null;
    }
}
