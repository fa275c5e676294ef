using System.Globalization;
using Grpc.Core;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Sessions;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Exports;

/// <summary>What the exports of one build share.</summary>
/// <param name="Content">Holds the manifests and compressed layers until all exports have ended.</param>
/// <param name="Provenance"><c>null</c> if the client asked for none.</param>
/// <param name="Client">Returns the client's session.</param>
public sealed record ExportContext(
    BuildOutcome Outcome,
    BuildProgress Progress,
    ImageExport Content,
    Provenance? Provenance,
    Func<Task<ClientSession>> Client
)
{
    /// <summary>Header that tells the client which output the files belong to.</summary>
    public const string OutputHeader = "buildkit-attachable-exporter-id";

    /// <summary>What the client learns about the exports, such as the digest of the image.</summary>
    public Dictionary<string, string> Response { get; } = [];

    public static Metadata HeadersOf(OutputRequest output) =>
        new() { { OutputHeader, output.Number.ToString(CultureInfo.InvariantCulture) } };
}
