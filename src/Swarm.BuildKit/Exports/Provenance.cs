using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Swarm.Builder;
using Swarm.BuildKit.Builds;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Exports;

/// <summary>
/// Writes the SLSA provenance of an image with the fields that BuildKit defines (its page "SLSA definitions"). It
/// never claims to know all inputs, because steps can use the network. Everything in it has passed <see cref="Redaction"/>.
/// </summary>
/// <param name="build">Id of the build.</param>
public sealed class Provenance(ProvenanceRequest request, string build, BuildOutcome outcome)
{
    private const string Vcs = "vcs:";

    /// <summary>Options that describe the node or the request's form, or that have a field of their own.</summary>
    private static readonly string[] Omitted = ["cgroup-parent", "image-resolve-mode", "platform", "context", "filename", "frontend.caps"];

    private readonly Dictionary<string, string> _options = Redaction.Options(outcome.Options);

    public ProvenanceRequest Request => request;

    private string Context => _options.GetValueOrDefault("context", "");

    private string FileName => new FrontendOptions(_options).FileName;

    public Attestation Of(BuiltImage image) =>
        new(
            request.IsVersion1 ? "https://slsa.dev/provenance/v1" : "https://slsa.dev/provenance/v0.2",
            Encoding.UTF8.GetBytes((request.IsVersion1 ? Version1(image) : Version02(image)).ToJsonString())
        );

    private JsonObject Version02(BuiltImage image) =>
        new()
        {
            ["builder"] = new JsonObject { ["id"] = Redaction.Text(request.BuilderId) },
            ["buildType"] = "https://mobyproject.org/buildkit@v1",
            ["materials"] = Materials(image),
            ["invocation"] = new JsonObject
            {
                ["configSource"] = ConfigSource(image, "entryPoint"),
                ["parameters"] = Parameters(),
                ["environment"] = new JsonObject { ["platform"] = ImagePlatform.Own.ToString() },
            },
            ["metadata"] = new JsonObject
            {
                ["buildInvocationID"] = build,
                ["buildStartedOn"] = Time(outcome.Started),
                ["buildFinishedOn"] = Time(outcome.Finished),
                ["completeness"] = new JsonObject
                {
                    ["parameters"] = HasAllParameters(),
                    ["environment"] = true,
                    ["materials"] = false,
                },
                ["reproducible"] = request.IsReproducible,
                ["https://mobyproject.org/buildkit@v1#metadata"] = Details(),
            },
        };

    private JsonObject Version1(BuiltImage image) =>
        new()
        {
            ["buildDefinition"] = new JsonObject
            {
                ["buildType"] = "https://github.com/moby/buildkit/blob/master/docs/attestations/slsa-definitions.md",
                ["resolvedDependencies"] = Materials(image),
                ["externalParameters"] = new JsonObject { ["configSource"] = ConfigSource(image, "path"), ["request"] = Parameters() },
                ["internalParameters"] = new JsonObject { ["builderPlatform"] = ImagePlatform.Own.ToString() },
            },
            ["runDetails"] = new JsonObject
            {
                ["builder"] = new JsonObject { ["id"] = Redaction.Text(request.BuilderId) },
                ["metadata"] = new JsonObject
                {
                    ["invocationId"] = build,
                    ["startedOn"] = Time(outcome.Started),
                    ["finishedOn"] = Time(outcome.Finished),
                    ["buildkit_metadata"] = Details(),
                    ["buildkit_completeness"] = new JsonObject { ["request"] = HasAllParameters(), ["resolvedDependencies"] = false },
                    ["buildkit_reproducible"] = request.IsReproducible,
                },
            },
        };

    private static JsonArray Materials(BuiltImage image) => new([.. image.Materials.Select(Material)]);

    private static JsonObject Material(BuildMaterial material) =>
        new()
        {
            ["uri"] = Redaction.Text(material.Uri),
            ["digest"] = new JsonObject { [material.Algorithm] = material.Hash },
        };

    /// <summary>Returns where the Dockerfile came from. A remote context has the commit or the hash that was fetched.</summary>
    private JsonObject ConfigSource(BuiltImage image, string pathField)
    {
        var source =
            image.Materials.FirstOrDefault(material => Bare(material.Uri) == Bare(Context)) is { } fetched ? Material(fetched)
            : Context.Length > 0 ? new JsonObject { ["uri"] = Context }
            : [];
        source[pathField] = FileName;
        return source;

        // The address of a git repository has lost its user information.
        static string Bare(string address) => Redaction.Text(address).Replace("://REDACTED@", "://", StringComparison.Ordinal);
    }

    private JsonObject Parameters() =>
        new()
        {
            ["frontend"] = "dockerfile.v0",
            ["args"] = Map(
                _options.Where(option =>
                    !Omitted.Contains(option.Key) && !HasPrefix(option, Vcs, "attest:") && (request.IsMax || !IsUserValue(option))
                )
            ),
        };

    private bool HasAllParameters() =>
        _options.All(option => request.IsMax ? option.Value == outcome.Options[option.Key] : !IsUserValue(option));

    private JsonObject Details()
    {
        var details = new JsonObject();
        var vcs = _options
            .Where(option => HasPrefix(option, Vcs))
            .Select(option => KeyValuePair.Create(option.Key[Vcs.Length..], option.Value));
        if (Map(vcs) is { Count: > 0 } repository)
        {
            details["vcs"] = repository;
        }

        if (request.IsMax)
        {
            var file = new JsonObject
            {
                ["filename"] = FileName,
                ["language"] = "Dockerfile",
                ["data"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(Redaction.Text(outcome.Dockerfile))),
            };
            details["source"] = new JsonObject { ["infos"] = new JsonArray(file) };
        }

        return details;
    }

    private static bool IsUserValue(KeyValuePair<string, string> option) => HasPrefix(option, "build-arg:", "label:");

    private static bool HasPrefix(KeyValuePair<string, string> option, params string[] prefixes) =>
        prefixes.Any(prefix => option.Key.StartsWith(prefix, StringComparison.Ordinal));

    private static JsonObject Map(IEnumerable<KeyValuePair<string, string>> values) =>
        new(values.Select(pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));

    private static string Time(DateTimeOffset time) => time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture);
}
