using System.Text.Json.Nodes;
using Google.Protobuf;
using Swarm.Builder;
using Swarm.BuildKit.Builds;
using Swarm.BuildKit.Protocol.Gateway;
using Swarm.Images.Images;

namespace Swarm.BuildKit.Services;

/// <summary>Converts the outcome of a build to the gateway's result, and finds it again when the client returns that result.</summary>
internal static class GatewayResults
{
    private const string Config = "containerimage.config";

    public static Result Of(BuildOutcome outcome, ImageStore images)
    {
        if (!outcome.IsMultiPlatform)
        {
            var image = outcome.Images[0].Id;
            return new Result { Ref = RefOf(image), Metadata = { [Config] = ByteString.CopyFrom(images.ReadConfig(image)) } };
        }

        var result = new Result { Refs = new RefMap() };
        foreach (var image in outcome.Images)
        {
            result.Refs.Refs[image.Platform.ToString()] = RefOf(image.Id);
            result.Metadata[$"{Config}/{image.Platform}"] = ByteString.CopyFrom(images.ReadConfig(image.Id));
        }

        var platforms = new JsonObject { ["Platforms"] = new JsonArray([.. outcome.Images.Select(image => Describe(image.Platform))]) };
        result.Metadata["refs.platforms"] = ByteString.CopyFromUtf8(platforms.ToJsonString());
        return result;
    }

    /// <summary>Returns what the client wants exported, or <c>null</c> if it returned no result.</summary>
    /// <exception cref="Grpc.Core.RpcException">The client returned an error.</exception>
    public static BuildOutcome? Read(ReturnRequest returned, BuildJob job) =>
        returned switch
        {
            { Error: { } error } => throw Failures.Of(error),
            { Result.Ref.Id: { Length: > 0 } image } => job.FindOutcome([image]) ?? BuildOutcome.Of(image),
            { Result.Refs.Refs: { Count: > 0 } refs } => job.FindOutcome([.. refs.Values.Select(one => one.Id)])
                ?? new BuildOutcome([.. refs.Select(pair => new BuiltImage(pair.Value.Id, ImagePlatform.Parse(pair.Key), [], []))])
                {
                    IsMultiPlatform = true,
                },
            _ => null,
        };

    public static Ref RefOf(string image) => new() { Id = image, Def = SourceDefinition.Of(image) };

    private static JsonObject Describe(ImagePlatform platform) =>
        new()
        {
            ["ID"] = platform.ToString(),
            ["Platform"] = new JsonObject
            {
                ["os"] = platform.Os,
                ["architecture"] = platform.Architecture,
                ["variant"] = platform.Variant,
            },
        };
}
