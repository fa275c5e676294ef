using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Connections;
using Swarm.Images;

namespace Swarm.BuildKit.Services;

/// <summary>Converts errors to gRPC, including the position in the Dockerfile that clients show.</summary>
internal static class Failures
{
    private const string Details = "grpc-status-details-bin",
        SourceType = "github.com/moby/buildkit/errdefs.Source+json";

    public static async Task<T> RunAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (Exception e) when (e is EngineException or StepFailure or IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw Of(e);
        }
    }

    /// <summary>Returns the position in the Dockerfile that an error from a daemon has, or <c>null</c>.</summary>
    public static SourceDetail? SourceOf(RpcException failure) =>
        failure.Trailers.GetValueBytes(Details) is { } bytes
        && Protocol.Gateway.Status.Parser.ParseFrom(bytes).Details.FirstOrDefault(detail => detail.TypeUrl == SourceType) is { } source
            ? JsonSerializer.Deserialize(source.Value.Span, BuildKitJson.Default.SourceDetail)
            : null;

    /// <summary>Converts the error that the client's gateway function returned.</summary>
    public static RpcException Of(Protocol.Gateway.Status status) =>
        new(new Grpc.Core.Status((StatusCode)status.Code, status.Message), new Metadata { { Details, status.ToByteArray() } });

    private static RpcException Of(Exception failure)
    {
        // Clients print any other code in front of the message.
        var status = new Protocol.Gateway.Status { Code = (int)StatusCode.Unknown, Message = Shortened(failure.Message) };
        if (failure is StepFailure { Text.Length: > 0 and <= MessageLimits.MaxSourceLength } step)
        {
            var lines = Enumerable.Range(step.Lines.First, step.Lines.Last - step.Lines.First + 1).Select(line => new SourcePosition(line));
            var source = new SourceDetail(
                new SourceFile(step.File, Encoding.UTF8.GetBytes(step.Text), "Dockerfile", new SourceGraph()),
                [.. lines.Select(line => new SourceRange(line, line))]
            );
            status.Details.Add(
                new Any
                {
                    TypeUrl = SourceType,
                    Value = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(source, BuildKitJson.Default.SourceDetail)),
                }
            );
        }

        return Of(status);
    }

    /// <summary>A message may quote a whole script. Its end tells what went wrong.</summary>
    private static string Shortened(string message)
    {
        const int half = MessageLimits.MaxErrorLength / 2;
        return message.Length > MessageLimits.MaxErrorLength ? $"{message[..half]}...{message[^half..]}" : message;
    }
}
