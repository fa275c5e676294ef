using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Volumes;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes.Moves;

/// <summary>One pass that brings the standby copies of a group of volumes up to date.</summary>
internal sealed class StandbyRun(IObjectStore store, VolumeNodes nodes, IReadOnlyList<ServiceVolume> volumes, TimeProvider time)
{
    private readonly DateTimeOffset _begun = store.View.Now;

    /// <summary>The node records it, and knows the pass by it.</summary>
    private readonly DateTimeOffset _begunByClock = time.GetUtcNow();

    /// <inheritdoc cref="StandbyPass.Compares"/>
    internal required bool Compares { get; init; }

    internal static ServiceVolume Failed(ServiceVolume volume, string reason) =>
        volume with
        {
            Standby = volume.Standby! with { Error = VolumeTexts.Printable(reason) },
        };

    /// <summary>Runs the pass and records its outcome. Returns why it has failed, or <c>null</c>.</summary>
    internal async Task<RpcFault?> RunAsync(CancellationToken cancellation)
    {
        try
        {
            var result = await PassAsync(isFinal: false, cancellation);
            await RecordAsync(
                volume =>
                    volume with
                    {
                        Standby = volume.Standby! with
                        {
                            TakenAt = _begun,
                            ComparedAt = result.HasCompared ? _begun : volume.Standby.ComparedAt,
                            Freeze = result.Freeze,
                            Error = VolumeTexts.Printable(result.Warning),
                        },
                    },
                cancellation
            );
            return null;
        }
        catch (RpcFault fault)
        {
            await RecordAsync(volume => Failed(volume, fault.Message), cancellation);
            return fault;
        }
    }

    /// <param name="isFinal">Whether the tasks have stopped for a move.</param>
    /// <exception cref="RpcFault">The pass has failed, and the copies are as they were.</exception>
    internal async Task<PassProgress> PassAsync(bool isFinal, CancellationToken cancellation)
    {
        while (Unchanged() is [var first, ..] current)
        {
            List<VolumePull> pulls = [];
            foreach (var volume in current)
            {
                pulls.Add(await OfferAsync(volume, isFinal, cancellation));
            }

            var pass = new StandbyPass
            {
                Pulls = [.. pulls],
                BegunAt = _begunByClock,
                Compares = Compares,
            };
            var progress = await nodes.Of(first.Standby!.NodeId).RefreshAsync(pass, cancellation);
            if (progress.IsDone)
            {
                return progress;
            }
        }

        throw new RpcFault(RpcStatus.FailedPrecondition, "the volume has changed during the refresh");
    }

    private async Task<VolumePull> OfferAsync(ServiceVolume volume, bool isFinal, CancellationToken cancellation)
    {
        var map = new VolumeMap(store.View);
        var limit = StandbySettings.Of(map, VolumeGroup.Of(map, volume))?.FreezeLimit ?? StandbySettings.DefaultFreezeLimit;
        var offer = Pulls.OfferOf(volume, volume.Standby!.NodeId, volume.Standby.CopyId, isFinal) with
        {
            FreezeLimit = isFinal ? TimeSpan.MaxValue : limit,
        };
        var offered = await nodes.Of(volume.NodeId).OfferAsync(offer, cancellation);
        return Pulls.Of(map, volume, offer, offered, nodes.AddressOf(volume.NodeId));
    }

    /// <summary>Returns the present records, or none if one of them has got other data, another standby or another move.</summary>
    private List<ServiceVolume> Unchanged()
    {
        var view = store.View;
        var current = volumes.Select(volume => view.Volumes.Find(volume.Id)).OfType<ServiceVolume>().ToList();
        return current.Select(KeyOf).SequenceEqual(volumes.Select(KeyOf)) ? current : [];

        static (string?, string?, string?, VolumeDoubt) KeyOf(ServiceVolume volume) =>
            (volume.Identity?.CopyId, volume.Standby?.CopyId, volume.Move?.Id, volume.Doubt);
    }

    private Task RecordAsync(Func<ServiceVolume, ServiceVolume> change, CancellationToken cancellation) =>
        store.UpdateAllAsync(() => Unchanged().Select(change), time, cancellation);
}
