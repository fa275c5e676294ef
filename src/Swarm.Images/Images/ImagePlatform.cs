using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>A platform in the notation of clients: linux/amd64, arm64, linux/arm/v7.</summary>
public sealed record ImagePlatform(string Os, string Architecture, string Variant)
{
    private static readonly HashSet<string> Systems = ["linux", "windows", "darwin", "freebsd", "netbsd", "openbsd", "plan9", "solaris"];

    private static readonly Dictionary<string, (string, string)> Architectures = new()
    {
        ["amd64"] = ("amd64", ""),
        ["x86_64"] = ("amd64", ""),
        ["x86-64"] = ("amd64", ""),
        ["386"] = ("386", ""),
        ["i386"] = ("386", ""),
        ["arm64"] = ("arm64", ""),
        ["aarch64"] = ("arm64", ""),
        ["arm"] = ("arm", "v7"),
        ["armhf"] = ("arm", "v7"),
        ["armel"] = ("arm", "v6"),
        ["ppc64le"] = ("ppc64le", ""),
        ["s390x"] = ("s390x", ""),
        ["riscv64"] = ("riscv64", ""),
        ["mips64le"] = ("mips64le", ""),
        ["loong64"] = ("loong64", ""),
    };

    /// <summary>The baseline of this host's platform, such as linux/amd64.</summary>
    public static ImagePlatform Own { get; } = new(ImagePull.Os, ImagePull.Architecture, "");

    /// <summary>This host's platform with the level of its processor, such as linux/amd64/v3.</summary>
    public static ImagePlatform Processor { get; } = Own with { Variant = ProcessorLevel.Read() };

    /// <summary>Whether this host can run images of this platform.</summary>
    public bool IsOwn => Os == Own.Os && Architecture == Own.Architecture;

    /// <summary>Returns whether an image matches this platform. Recognizes alternative names of the architecture.</summary>
    /// <param name="os"><c>null</c> for linux.</param>
    public bool Fits(string? os, string? architecture) =>
        Os == (os ?? ImagePull.Os) && Architecture == Architectures.GetValueOrDefault(architecture ?? "", (architecture ?? "", "")).Item1;

    /// <summary>
    /// Returns whether this platform runs an image. Unlike <see cref="Fits"/>, it accepts other architectures that the processor
    /// supports, such as 386 on amd64.
    /// </summary>
    /// <param name="os"><c>null</c> for linux.</param>
    public bool Runs(string? os, string? architecture) =>
        Os == (os ?? ImagePull.Os)
        && CompatiblePlatforms.Normalize(architecture ?? "", "").Architecture is var name
        && CompatiblePlatforms.Of(Architecture, Variant).Any(compatible => compatible.Architecture == name);

    /// <summary>Returns whether both name the same platform, such as arm64 and arm64/v8.</summary>
    public bool IsSame(ImagePlatform other) =>
        Os == other.Os
        && CompatiblePlatforms.Normalize(Architecture, Variant) == CompatiblePlatforms.Normalize(other.Architecture, other.Variant);

    public static ImagePlatform Of(ImageConfigDocument image) =>
        new(image.Os is { Length: > 0 } os ? os : ImagePull.Os, image.Architecture ?? "", image.Variant ?? "");

    /// <summary>Returns the best image of an index for this platform, or <c>null</c> if none runs on it.</summary>
    public Descriptor? Choose(Manifest index) => index.For(Os, Architecture, Variant);

    /// <exception cref="EngineException">400: invalid platform.</exception>
    public static ImagePlatform Parse(string text)
    {
        var parts = text.ToLowerInvariant().Split('/');
        if (parts[0].Length == 0 || parts[0].Any(c => !char.IsAsciiLetterOrDigit(c) && c is not ('_' or '-')))
        {
            throw EngineException.BadRequest(
                $"\"{parts[0]}\" is an invalid OS component of \"{text}\": OSAndVersion specifier component must match "
                    + "\"^([A-Za-z0-9_-]+)(?:\\(([A-Za-z0-9_.-]*)\\))?$\": invalid argument"
            );
        }

        parts[0] = parts[0] == "macos" ? "darwin" : parts[0]; // like containerd
        if (parts is [var single])
        {
            return Systems.Contains(single) ? Own with { Os = single }
                : Architectures.TryGetValue(single, out var known) ? new ImagePlatform(ImagePull.Os, known.Item1, known.Item2)
                : throw EngineException.BadRequest($"\"{text}\": unknown operating system or architecture: invalid argument");
        }

        if (
            parts.Length > 3
            || parts.Any(part => part.Length == 0 || part.Any(c => !char.IsAsciiLetterOrDigit(c) && c is not ('_' or '.' or '-')))
        )
        {
            throw EngineException.BadRequest($"\"{text}\" is an invalid OS/architecture pair: invalid platform: invalid argument");
        }

        var (architecture, variant) = Architectures.GetValueOrDefault(parts[1], (parts[1], ""));
        return new ImagePlatform(parts[0], architecture, parts.ElementAtOrDefault(2) ?? variant);
    }

    public override string ToString() => Variant.Length > 0 ? $"{Os}/{Architecture}/{Variant}" : $"{Os}/{Architecture}";
}
