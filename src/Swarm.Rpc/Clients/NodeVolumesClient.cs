using Grpc.Core;
using Swarm.Rpc.Consensus;
using Swarm.Rpc.Volumes;
using Swarm.Rpc.Wire;

namespace Swarm.Rpc.Clients;

/// <summary>The volumes of another node.</summary>
public sealed class NodeVolumesClient(RpcChannels channels, string address, string nodeId) : INodeVolumes
{
    /// <summary>Calls may measure or delete many files. The connection's pings find a silent node much earlier.</summary>
    private static readonly TimeSpan Timeout = RpcLimits.PruneTimeout;

    public static VolumeDialer Dialer(RpcChannels channels) => (address, nodeId) => new NodeVolumesClient(channels, address, nodeId);

    public Task<CopyList> ListAsync(CopyQuery query, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, VolumeMethods.List, query, query.Measures ? Timeout : RpcLimits.CallTimeout, cancellation);

    public Task<OfferedVolume> OfferAsync(VolumeOffer offer, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, VolumeMethods.Offer, offer, Timeout, cancellation);

    public Task<PassProgress> PullAsync(VolumePull pull, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, VolumeMethods.Pull, pull, RpcLimits.CommitTimeout, cancellation);

    public Task<PassProgress> RefreshAsync(StandbyPass pass, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, VolumeMethods.Refresh, pass, RpcLimits.CommitTimeout, cancellation);

    public Task ChangeAsync(CopyChange change, CancellationToken cancellation) =>
        channels.CallNodeAsync(address, nodeId, VolumeMethods.Change, change, Timeout, cancellation);

    public Task ImportAsync(VolumeImport import, Stream archive, CancellationToken cancellation) =>
        CallAsync(VolumeMethods.Import, import, archive, Stream.Null, cancellation);

    public async Task<bool> TryFillAsync(DataFill fill, Stream archive, CancellationToken cancellation)
    {
        using var answer = new MemoryStream();
        await CallAsync(VolumeMethods.Fill, fill, archive, answer, cancellation);
        return answer.ToArray() is [1];
    }

    public Task ExportAsync(VolumeExport export, Stream archive, CancellationToken cancellation) =>
        CallAsync(VolumeMethods.Export, export, Stream.Null, archive, cancellation);

    /// <summary>Calls <see cref="IVolumeHost.SendAsync"/>. <paramref name="read"/> gets the changes, and may block on them.</summary>
    public async Task ReceiveAsync(VolumePull pull, Stream manifest, Func<Stream, Task> read, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var changes = ByteCall.NewPipe();
        var call = ByteCall.FillAsync(changes.Writer, output => CallAsync(VolumeMethods.Send, pull, manifest, output, ended.Token));
        try
        {
            await read(changes.Reader.AsStream());
        }
        finally
        {
            await ended.CancelAsync();
            await call;
        }
    }

    private Task CallAsync<T>(
        RpcMethod<OpaqueBytes, OpaqueBytes> method,
        T request,
        Stream input,
        Stream output,
        CancellationToken cancellation
    ) =>
        ByteCall.InvokeAsync(
            (messages, token) => channels.DuplexAsync(address, method, messages, RpcLimits.CallTimeout, nodeId, token),
            request,
            input,
            output,
            cancellation
        );
}
