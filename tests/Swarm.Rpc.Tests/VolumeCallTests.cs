using System.IO.Compression;
using Swarm.Model;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Hosting;
using Swarm.Rpc.Volumes;

namespace Swarm.Rpc.Tests;

/// <summary>The calls that carry the bytes of volumes. Neither side may take a part for the whole.</summary>
public sealed class VolumeCallTests : IAsyncLifetime, IVolumeHost
{
    private static readonly byte[] Content = new Random(1).GetItems<byte>([1, 2, 3], 20 << 20);

    private readonly TestCluster _cluster = new();
    private string _address = "";
    private bool _hasImported;

    public async ValueTask InitializeAsync() =>
        _address = await _cluster.ServeAsync(_cluster.Node("w1", NodeRole.Worker), new RpcServices { Volumes = this });

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Both_directions_stream_at_once()
    {
        using var received = new MemoryStream();

        await ClientOf(NodeRole.Worker)
            .ReceiveAsync(new(), new MemoryStream(Content), changes => changes.CopyToAsync(received), _cluster.Token);

        Assert.True(Content.SequenceEqual(received.ToArray()));
    }

    [Fact]
    public async Task A_failure_after_the_first_bytes_reaches_the_caller()
    {
        var fault = await Assert.ThrowsAsync<RpcFault>(() => ClientOf(NodeRole.Manager).ExportAsync(new(), Stream.Null, _cluster.Token));

        Assert.Equal("the disk broke", fault.Message);
    }

    [Fact]
    public async Task An_input_that_fails_is_not_taken_for_its_end()
    {
        await using var damaged = new GZipStream(new MemoryStream(Content), CompressionMode.Decompress);

        await Assert.ThrowsAsync<InvalidDataException>(() => ClientOf(NodeRole.Manager).ImportAsync(new(), damaged, _cluster.Token));

        Assert.False(_hasImported);
    }

    [Fact]
    public async Task A_worker_may_make_none_of_the_managers_calls()
    {
        var (worker, token) = (ClientOf(NodeRole.Worker), _cluster.Token);
        Task[] calls =
        [
            worker.ListAsync(new(), token),
            worker.OfferAsync(new(), token),
            worker.PullAsync(new(), token),
            worker.ChangeAsync(new(), token),
            worker.ImportAsync(new(), Stream.Null, token),
            worker.ExportAsync(new(), Stream.Null, token),
        ];

        await Assert.AllAsync(calls, async call =>
            Assert.Equal(RpcStatus.PermissionDenied, (await Assert.ThrowsAsync<RpcFault>(() => call)).Status)
        );
    }

    Task IVolumeHost.SendAsync(string callerNodeId, VolumePull pull, Stream manifest, Stream changes, CancellationToken cancellation) =>
        manifest.CopyToAsync(changes, cancellation);

    async Task INodeVolumes.ImportAsync(VolumeImport import, Stream archive, CancellationToken cancellation)
    {
        await archive.CopyToAsync(Stream.Null, cancellation);
        _hasImported = true;
    }

    async Task INodeVolumes.ExportAsync(VolumeExport export, Stream archive, CancellationToken cancellation)
    {
        await archive.WriteAsync(Content, cancellation);
        throw new RpcFault(RpcStatus.FailedPrecondition, "the disk broke");
    }

    Task<CopyList> INodeVolumes.ListAsync(CopyQuery query, CancellationToken cancellation) => Task.FromResult(new CopyList());

    Task<OfferedVolume> INodeVolumes.OfferAsync(VolumeOffer offer, CancellationToken cancellation) => Task.FromResult(new OfferedVolume());

    Task<PassProgress> INodeVolumes.PullAsync(VolumePull pull, CancellationToken cancellation) => Task.FromResult(new PassProgress());

    Task INodeVolumes.ChangeAsync(CopyChange change, CancellationToken cancellation) => Task.CompletedTask;

    Task<PassProgress> INodeVolumes.RefreshAsync(StandbyPass pass, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.FailedPrecondition, "this fake keeps no standby copies");

    Task<bool> INodeVolumes.TryFillAsync(DataFill fill, Stream archive, CancellationToken cancellation) =>
        throw new RpcFault(RpcStatus.FailedPrecondition, "this fake restores no local data");

    private NodeVolumesClient ClientOf(NodeRole role) => new(_cluster.Channels(_cluster.Node("caller", role)), _address, "w1");
}
