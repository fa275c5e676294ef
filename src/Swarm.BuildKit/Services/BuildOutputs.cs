using Swarm.Builder;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Exports;
using Swarm.BuildKit.Protocol;
using Swarm.BuildKit.Sessions;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Services;

/// <summary>Writes all outputs of a build, and then its caches.</summary>
internal sealed class BuildOutputs(ImageBuilder builder, ImageStore images, ClientSessions sessions)
{
    /// <param name="outcome"><c>null</c> if the client returned no result.</param>
    public async Task<SolveResponse> WriteAsync(BuildJob job, SolveRequest request, BuildOutcome? outcome, CancellationToken cancellation)
    {
        if (outcome is null)
        {
            return new SolveResponse();
        }

        var exports = ExportRequest.Read(request);
        var provenance = ProvenanceRequest.Read(outcome.Options) is { } wanted ? new Provenance(wanted, request.Ref, outcome) : null;
        using var content = new ImageExport(images);
        var context = new ExportContext(outcome, job.Progress, content, provenance, async () =>
            await sessions.GetAsync(request.Session, cancellation)
        );

        // The response describes the last image. The client needs the one in its folder, to write the folder's index.json.
        foreach (var output in exports.Outputs.OrderBy(output => output.IsFolder))
        {
            var dated = context with { Outcome = await DateAsync(outcome, output, content, cancellation) };
            await (
                output.Type switch
                {
                    "local" => new FileOutputs(builder, dated).SendFolderAsync(output, cancellation),
                    "tar" => new FileOutputs(builder, dated).SendArchiveAsync(output, cancellation),
                    "oci" or "docker" => new ImageOutputs(images, dated).SendAsync(output, cancellation),
                    _ => new ImageOutputs(images, dated).StoreAsync(output, cancellation),
                }
            );
        }

        await new CacheExports(context).WriteAsync(exports.Caches, cancellation);
        return new SolveResponse { ExporterResponse = { context.Response } };
    }

    /// <summary>Applies the source date of an output to the images.</summary>
    private async Task<BuildOutcome> DateAsync(
        BuildOutcome outcome,
        OutputRequest output,
        ImageExport content,
        CancellationToken cancellation
    )
    {
        outcome = outcome with { SourceDate = output.OwnSourceDate ?? outcome.SourceDate };
        if (outcome.SourceDate is not { } time || output.Type is "local" or "tar")
        {
            return outcome;
        }

        var dating = new ImageDating(images, content, time, output.RewritesLayers);
        List<BuiltImage> dated = [];
        foreach (var image in outcome.Images)
        {
            dated.Add(image with { Id = await dating.RunAsync(image.Id, image.Base, cancellation) });
        }

        return outcome with
        {
            Images = dated,
        };
    }
}
