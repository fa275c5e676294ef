using Swarm.Api.Images;
using Swarm.Images.Images;

namespace Swarm.Cli.Images;

/// <summary>The two forms of --platform.</summary>
internal static class PlatformFlag
{
    /// <summary>The platform of an image to pull, import or run. Its default is in the environment.</summary>
    public static Flag<string> WithDefault(FlagSet flags) =>
        flags.Text("platform", null, "Platform of the image, such as linux/arm64", GlobalOptions.Variable("DOCKER_DEFAULT_PLATFORM") ?? "");

    /// <summary>Returns one of the platforms of a stored image as the API names it, or `null` for an empty text.</summary>
    public static DistributionPlatform? Parse(string text)
    {
        if (text.Length == 0)
        {
            return null;
        }

        var platform = ImagePlatform.Parse(text);
        return new DistributionPlatform
        {
            Os = platform.Os,
            Architecture = platform.Architecture,
            Variant = platform.Variant.Length > 0 ? platform.Variant : null,
        };
    }
}
