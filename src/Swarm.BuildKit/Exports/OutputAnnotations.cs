using System.Text.RegularExpressions;
using Swarm.Images;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Exports;

/// <summary>The annotations of an output. Its attributes name them as annotation[-PLACE][[PLATFORM]].KEY.</summary>
public sealed partial class OutputAnnotations
{
    public const string Manifest = "manifest",
        ManifestDescriptor = "manifest-descriptor",
        Index = "index",
        IndexDescriptor = "index-descriptor";

    private readonly List<(string Place, ImagePlatform? Platform, string Key, string Value)> _all = [];

    /// <summary>Whether an annotation has no place without an index.</summary>
    public bool NeedsIndex => _all.Exists(annotation => annotation.Place is Index or IndexDescriptor);

    /// <exception cref="EngineException">400: a place or a platform is invalid.</exception>
    public static OutputAnnotations Read(IReadOnlyDictionary<string, string> attributes)
    {
        var annotations = new OutputAnnotations();
        foreach (var (name, value) in attributes)
        {
            if (Grammar().Match(name) is not { Success: true, Groups: var parts })
            {
                continue;
            }

            var place = parts["place"].Success ? parts["place"].Value : Manifest;
            var platform = parts["platform"].Success ? ImagePlatform.Parse(parts["platform"].Value) : null;
            if (place is not (Manifest or ManifestDescriptor) && (place is not (Index or IndexDescriptor) || platform is not null))
            {
                throw EngineException.BadRequest(
                    $"invalid annotation {name}: use manifest, manifest-descriptor, index or index-descriptor"
                );
            }

            annotations._all.Add((place, platform, parts["key"].Value, value));
        }

        return annotations;
    }

    /// <summary>Returns the annotations of a place, or <c>null</c> if it has none. Those for the platform take precedence.</summary>
    public Dictionary<string, string>? At(string place, ImagePlatform? platform = null) =>
        _all.Where(annotation =>
                annotation.Place == place && (annotation.Platform is null || platform?.IsSame(annotation.Platform) == true)
            )
            .OrderBy(annotation => annotation.Key, StringComparer.Ordinal)
            .ThenBy(annotation => annotation.Platform is null)
            .DistinctBy(annotation => annotation.Key)
            .ToDictionary(annotation => annotation.Key, annotation => annotation.Value)
            is { Count: > 0 } found
            ? found
            : null;

    [GeneratedRegex(@"^annotation(?:-(?<place>[a-z-]+))?(?:\[(?<platform>[^\]]+)\])?\.(?<key>\S+)\z")]
    private static partial Regex Grammar();
}
