using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Swarm.Registry;

namespace Swarm.Images.Images;

/// <summary>
/// A claim about the result of a build, such as its provenance. In an index, it is an in-toto statement that is the layer of
/// a manifest for the platform unknown/unknown (BuildKit's page "Image attestation storage").
/// </summary>
/// <param name="PredicateType">URI of the kind of claim.</param>
/// <param name="Predicate">The claim as a JSON object.</param>
public sealed record Attestation(string PredicateType, byte[] Predicate)
{
    public const string MediaType = "application/vnd.in-toto+json",
        TypeAnnotation = "in-toto.io/predicate-type";

    /// <summary>Annotation with the digest of the manifest that an attestation is about.</summary>
    internal const string SubjectAnnotation = "vnd.docker.reference.digest";

    /// <summary>Maximum size of a statement in bytes.</summary>
    internal const int MaxSize = 80 << 20;

    private const string KindAnnotation = "vnd.docker.reference.type",
        Kind = "attestation-manifest",
        Unknown = "unknown";

    /// <summary>Returns the in-toto statement that makes this claim about the subjects.</summary>
    public byte[] ToStatement(IEnumerable<(string Name, Digest Digest)> subjects) =>
        Serialize(
            new JsonObject
            {
                ["_type"] = "https://in-toto.io/Statement/v0.1",
                ["predicateType"] = PredicateType,
                ["subject"] = new JsonArray([
                    .. subjects.Select(subject => new JsonObject
                    {
                        ["name"] = subject.Name,
                        ["digest"] = new JsonObject { ["sha256"] = subject.Digest.Hex },
                    }),
                ]),
                ["predicate"] = JsonNode.Parse(Predicate),
            }
        );

    /// <summary>Returns the package URL by which attestations name an image (purl-spec, type docker).</summary>
    public static string PackageUrl(ImageReference name, ImagePlatform platform)
    {
        var version = name.Tag is { } tag ? "@" + tag : "";
        var digest = name.Digest is { } pinned ? $"digest={pinned}&" : "";
        var path = name.FamiliarName.Replace(":", "%3A", StringComparison.Ordinal);
        return $"pkg:docker/{path}{version}?{digest}platform={Uri.EscapeDataString(platform.ToString())}";
    }

    internal static bool IsAttestation(Descriptor entry) => entry.Annotations?.GetValueOrDefault(KindAnnotation) == Kind;

    /// <summary>Returns the entry of an index for a manifest of attestations.</summary>
    internal static Descriptor Entry(Descriptor manifest, Descriptor subject) =>
        manifest with
        {
            Platform = new Platform { Architecture = Unknown, Os = Unknown },
            Annotations = new Dictionary<string, string> { [SubjectAnnotation] = subject.Digest, [KindAnnotation] = Kind },
        };

    /// <summary>Returns the configuration of a manifest whose layers are statements.</summary>
    internal static byte[] Config(IEnumerable<Descriptor> statements) =>
        new ImageConfigDocument
        {
            Architecture = Unknown,
            Os = Unknown,
            Config = JsonElement.Parse("{}"),
            RootFs = new RootFsSection { Type = "layers", DiffIds = [.. statements.Select(statement => statement.Digest)] },
        }.ToJson();

    /// <summary>Returns a statement in which the subjects with one digest have another.</summary>
    /// <exception cref="InvalidDataException">The content is not a statement.</exception>
    internal static byte[] ReplaceSubject(byte[] statement, Digest before, Digest after)
    {
        try
        {
            var document = JsonNode.Parse(statement) ?? throw new JsonException("it is null");
            foreach (var subject in document["subject"]?.AsArray() ?? [])
            {
                if (subject?["digest"] is { } digests && (string?)digests["sha256"] == before.Hex)
                {
                    digests["sha256"] = after.Hex;
                }
            }

            return Serialize(document);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            throw new InvalidDataException($"invalid in-toto statement: {e.Message}", e);
        }
    }

    private static byte[] Serialize(JsonNode document) => Encoding.UTF8.GetBytes(document.ToJsonString());
}
