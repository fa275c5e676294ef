using Swarm.Builder;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Builds;

/// <summary>The images of a build, and what its provenance says about them.</summary>
/// <param name="Images">One image for each platform.</param>
public sealed record BuildOutcome(IReadOnlyList<BuiltImage> Images)
{
    /// <summary>Whether the result is one for each platform. A client may ask for this with a single platform, too.</summary>
    public bool IsMultiPlatform { get; init; } = Images.Count > 1;

    /// <summary>Options of the frontend. They may contain credentials.</summary>
    public IReadOnlyDictionary<string, string> Options { get; init; } = new Dictionary<string, string>();

    /// <summary>Text of the Dockerfile, or empty if the client named the images itself.</summary>
    public string Dockerfile { get; init; } = "";

    /// <summary>The time that the exported images and files get; <c>null</c> to keep theirs.</summary>
    public DateTimeOffset? SourceDate { get; init; }

    public DateTimeOffset Started { get; init; }

    public DateTimeOffset Finished { get; init; }

    /// <summary>Returns the outcome for an image that the client named instead of building it.</summary>
    public static BuildOutcome Of(string image) => new([new BuiltImage(image, ImagePlatform.Own, [], [])]);
}
