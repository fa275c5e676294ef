using System.Collections.Immutable;
using MessagePack;
using Swarm.Rpc.Work;
using Swarm.Security;

namespace Swarm.Rpc.Images;

/// <summary>The managers' endpoint for nodes that need an image. All managers respond.</summary>
public interface IImageDirectory
{
    /// <summary>Finds other nodes that have an image.</summary>
    Task<FindHoldersResponse> FindHoldersAsync(NodeIdentity caller, FindHoldersRequest request, CancellationToken cancellation);

    /// <summary>Finds the image that was last built, loaded or tagged with a name on a manager.</summary>
    Task<FindImageResponse> FindTagAsync(NodeIdentity caller, FindImageRequest request, CancellationToken cancellation);
}

[MessagePackObject]
public sealed record FindHoldersRequest
{
    /// <summary>Digest (sha256:...) of the image's manifest, or of an index with the image.</summary>
    [Key(0)]
    public string Digest { get; init; } = "";
}

[MessagePackObject]
public sealed record FindHoldersResponse
{
    [Key(0)]
    public ImmutableArray<ImageHolder> Holders { get; init; } = [];
}

/// <summary>A node that has an image.</summary>
[MessagePackObject]
public sealed record ImageHolder
{
    [Key(0)]
    public string NodeId { get; init; } = "";

    /// <summary>The node's host:port.</summary>
    [Key(1)]
    public string Address { get; init; } = "";
}
