using Google.Protobuf;
using Grpc.Core;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Exports;
using Swarm.BuildKit.Protocol;
using Swarm.Images.Images;
using Swarm.Registry;

namespace Swarm.BuildKit.History;

/// <summary>Fills the records of the build history. A record has no credentials and a limited size.</summary>
internal static class HistoryRecords
{
    private const int MaxOptions = 256,
        MaxOutputs = 8;

    /// <summary>Maximum length of a name, a value or a message, in characters.</summary>
    private const int MaxText = 1024;

    /// <summary>Maximum size of all attachments of a build, in bytes.</summary>
    private const int MaxAttachments = 1 << 20;

    public static BuildHistoryRecord Started(SolveRequest request, Google.Protobuf.WellKnownTypes.Timestamp now) =>
        new()
        {
            Ref = request.Ref,
            Frontend = Cut(request.Frontend),
            FrontendAttrs = { Options(request.FrontendAttrs) },
            Exporters =
            {
                ExportRequest
                    .Exporters(request)
                    .Take(MaxOutputs)
                    .Select(output => new Exporter { Type = Cut(output.Type), Attrs = { Options(output.Attrs) } }),
            },
            CreatedAt = now,
        };

    /// <summary>Adds the result of a build, with the provenance of each platform as an attachment.</summary>
    public static void AddResult(BuildHistoryRecord record, BuildDetails details, BuildOutcome outcome, SolveResponse response)
    {
        record.ExporterResponse.Add(Options(response.ExporterResponse));
        var provenance = new Provenance(new ProvenanceRequest(IsMax: true), record.Ref, outcome);
        var size = 0;
        foreach (var image in outcome.Dockerfile.Length > 0 ? outcome.Images : [])
        {
            var attestation = provenance.Of(image);
            if ((size += attestation.Predicate.Length) > MaxAttachments)
            {
                return;
            }

            var attachment = new Attachment
            {
                MediaType = Attestation.MediaType,
                Digest = Digest.Of(attestation.Predicate).ToString(),
                Size = attestation.Predicate.Length,
                Annotations = { [Attestation.TypeAnnotation] = attestation.PredicateType },
            };
            details.Attachments[attachment.Digest] = ByteString.CopyFrom(attestation.Predicate);
            var result = new BuildResultInfo { Attestations = { attachment } };
            if (outcome.IsMultiPlatform)
            {
                record.Results[image.Platform.ToString()] = result;
            }
            else
            {
                record.Result = result;
            }
        }
    }

    public static BuildError ErrorOf(Exception failure) =>
        failure switch
        {
            OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled } => new BuildError
            {
                Code = (int)StatusCode.Cancelled,
                Message = "context canceled",
            },
            RpcException call => new BuildError { Code = (int)call.StatusCode, Message = Cut(Redaction.Text(call.Status.Detail)) },
            _ => new BuildError { Code = (int)StatusCode.Unknown, Message = Cut(Redaction.Text(failure.Message)) },
        };

    public static bool HasAttachment(BuildHistoryRecord record, string digest) =>
        record.Results.Values.Append(record.Result).Any(result => result?.Attestations.Any(one => one.Digest == digest) == true);

    private static Dictionary<string, string> Options(IReadOnlyDictionary<string, string> options) =>
        Redaction
            .Options(options)
            .Where(pair => pair.Key.Length <= MaxText)
            .Take(MaxOptions)
            .ToDictionary(pair => pair.Key, pair => Cut(pair.Value));

    private static string Cut(string text) => text.Length > MaxText ? text[..MaxText] + "..." : text;
}
