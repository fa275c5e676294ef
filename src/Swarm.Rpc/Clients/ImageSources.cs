using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Swarm.Rpc.Images;
using Swarm.Rpc.Wire;
using Swarm.Rpc.Work;

namespace Swarm.Rpc.Clients;

/// <summary>Connects to nodes of the cluster that have an image.</summary>
/// <param name="random">Accessed under a lock.</param>
public sealed partial class ImageSources(
    RpcChannels channels,
    PeerAddressBook managers,
    Random random,
    TimeProvider time,
    ILogger<ImageSources> logger
)
{
    /// <summary>Maximum number of nodes to try for one image.</summary>
    public const int MaxNodes = 5;

    private readonly ManagerCalls _calls = new(managers, random, time) { Rounds = 1 };

    /// <summary>Returns clients for the endpoints of such nodes, in random order. The caller disposes each of them.</summary>
    /// <param name="digest">Digest (sha256:...) of the image's manifest, or of an index with the image.</param>
    public async IAsyncEnumerable<HttpClient> ConnectAsync(string digest, [EnumeratorCancellation] CancellationToken cancellation)
    {
        foreach (var holder in await FindAsync(digest, cancellation))
        {
            if (TryConnect(holder) is { } node)
            {
                yield return node;
            }
        }
    }

    /// <summary>Finds an image that a manager has built, loaded or tagged. Returns an empty response if there is none.</summary>
    public async Task<FindImageResponse> FindTagAsync(string tag, CancellationToken cancellation)
    {
        try
        {
            var request = new FindImageRequest { Reference = tag };
            return await _calls.CallAsync(
                (address, token) => channels.CallAsync(address, RpcMethods.FindImageTag, request, RpcLimits.CallTimeout, token),
                cancellation
            );
        }
        catch (RpcFault fault)
        {
            LogNoAnswer(tag, fault.Message);
            return new FindImageResponse();
        }
    }

    private HttpClient? TryConnect(ImageHolder holder)
    {
        try
        {
            return channels.Connect(holder.Address, holder.NodeId);
        }
        catch (RpcFault fault)
        {
            LogNotConnected(holder.NodeId, fault.Message);
            return null;
        }
    }

    private async Task<IReadOnlyList<ImageHolder>> FindAsync(string digest, CancellationToken cancellation)
    {
        try
        {
            var request = new FindHoldersRequest { Digest = digest };
            var found = await _calls.CallAsync(
                (address, token) => channels.CallAsync(address, RpcMethods.FindImageHolders, request, RpcLimits.CallTimeout, token),
                cancellation
            );
            var holders = found.Holders.ToArray();
            lock (random)
            {
                random.Shuffle(holders);
            }

            return [.. holders.Take(MaxNodes)];
        }
        catch (RpcFault fault)
        {
            LogNoAnswer(digest, fault.Message);
            return [];
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "No manager could say which nodes have image {Image}: {Reason}")]
    private partial void LogNoAnswer(string image, string reason);

    [LoggerMessage(2, LogLevel.Warning, "Cannot load images from node {Node}: {Reason}")]
    private partial void LogNotConnected(string node, string reason);
}
