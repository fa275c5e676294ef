using Swarm.Images;

namespace Swarm.BuildKit.Exports;

/// <summary>What a client asks for with `--provenance` or `--attest type=provenance`.</summary>
/// <param name="IsMax">Whether the provenance includes build arguments, labels and the Dockerfile.</param>
public sealed record ProvenanceRequest(bool IsMax)
{
    private const string Prefix = "attest:";

    /// <summary>Whether the schema is that of SLSA 1.0 instead of 0.2.</summary>
    public bool IsVersion1 { get; init; }

    /// <summary>
    /// Whether the client added the request by itself. Such provenance is attached only to results that are an index anyway,
    /// so that an ordinary build gives an ordinary image.
    /// </summary>
    public bool IsDefault { get; init; }

    public string BuilderId { get; init; } = "";

    public bool IsReproducible { get; init; }

    /// <summary>Name of the file in the outputs local and tar.</summary>
    public string FileName { get; init; } = "provenance.json";

    /// <summary>Reads the options of the frontend. Returns <c>null</c> if they ask for no provenance.</summary>
    /// <exception cref="EngineException">400: a value is invalid. 501: another kind of attestation is requested.</exception>
    public static ProvenanceRequest? Read(IReadOnlyDictionary<string, string> options)
    {
        ProvenanceRequest? provenance = null;
        foreach (var (name, text) in options.Where(option => option.Key.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            var fields = new Dictionary<string, string>();
            foreach (var field in text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(field => field.Trim('"').Split('=', 2)))
            {
                fields[field[0]] = field.ElementAtOrDefault(1) ?? "";
            }

            if (ExportRequest.Switch(fields, "disabled") != true)
            {
                provenance = name[Prefix.Length..] switch
                {
                    "provenance" => Of(fields),
                    "sbom" => throw EngineException.NotImplemented(
                        "SBOM attestations are not supported: build without --sbom, and run a scanner on the image"
                    ),
                    var type => throw EngineException.NotImplemented($"unsupported attestation type \"{type}\": use provenance"),
                };
            }
        }

        return provenance;
    }

    private static ProvenanceRequest Of(Dictionary<string, string> fields)
    {
        var (mode, version) = (fields.GetValueOrDefault("mode", "min"), fields.GetValueOrDefault("version", "v0.2"));
        var file = fields.GetValueOrDefault("filename", "provenance.json");
        var refusal =
            mode is not ("min" or "max") ? $"invalid provenance mode \"{mode}\": use min or max"
            : version is not ("v0.2" or "v1") ? $"invalid provenance version \"{version}\": use v0.2 or v1"
            : file is "" or "." or ".." || file.AsSpan().ContainsAny('/', '\0')
                ? $"invalid provenance filename \"{file}\": use a plain name"
            : null;
        return refusal is not null
            ? throw EngineException.BadRequest(refusal)
            : new ProvenanceRequest(mode == "max")
            {
                IsVersion1 = version == "v1",
                IsDefault = ExportRequest.Switch(fields, "inline-only") ?? false,
                BuilderId = fields.GetValueOrDefault("builder-id", ""),
                IsReproducible = ExportRequest.Switch(fields, "reproducible") ?? false,
                FileName = file,
            };
    }
}
