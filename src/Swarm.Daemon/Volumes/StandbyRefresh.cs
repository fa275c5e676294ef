using Swarm.Engine.Volumes;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Volumes;

namespace Swarm.Daemon.Volumes;

/// <summary>One pass on the node of a standby: it fetches most changes while the tasks run, and the rest in one freeze.</summary>
internal sealed class StandbyRefresh(VolumeStore volumes, NodeVolumesClient source, StandbyPass pass, TimeProvider time)
{
    /// <summary>Returns the time for which the source was frozen, at most.</summary>
    internal async Task<TimeSpan> RunAsync(CancellationToken cancellation)
    {
        var copies = await NodeVolumes.RunBlockingAsync(() => Open(cancellation));
        TimeSpan freeze;
        try
        {
            // A comparison takes long. The ordinary round follows it, so that the freeze has no more to read than in other passes.
            foreach (var (pull, copy) in pass.Pulls.Zip(copies).Where(pair => pass.Compares && pair.Second.IsWhole))
            {
                await using var content = await NodeVolumes.RunBlockingAsync(() => copy.Scan(cancellation));
                await ReceiveAsync(pull, content, copy.TakeCompared, cancellation);
            }

            foreach (var (pull, copy) in pass.Pulls.Zip(copies).Where(pair => !pair.First.IsFinal))
            {
                await using var manifest = copy.OpenManifest();
                await ReceiveAsync(pull, manifest, copy.TakeFirst, cancellation);
            }

            freeze = await ReceiveFrozenAsync(copies, cancellation);
            await NodeVolumes.RunBlockingAsync(() => volumes.Commit(copies));
        }
        finally
        {
            await NodeVolumes.RunBlockingAsync(() => copies.ForEach(copy => volumes.Settle(copy.Record.CopyId!)));
        }

        await NodeVolumes.RunBlockingAsync(() => copies.ForEach(copy => volumes.Verify(copy, cancellation)));
        return freeze;
    }

    private List<StandbyCopy> Open(CancellationToken cancellation)
    {
        foreach (var pull in pass.Pulls)
        {
            volumes.Reuse(pull.BaseCopyId, pull.CopyId, pull.Name, staysWhole: true);
        }

        var copies = volumes.OpenStandby(pass.Pulls.Select(RecordOf));
        foreach (var (pull, copy) in pass.Pulls.Zip(copies))
        {
            copy.Files.Prepare(pull.Size, pull.IsFinal, cancellation);
        }

        return copies;
    }

    private VolumeRecord RecordOf(VolumePull pull) =>
        new()
        {
            Name = pull.Name,
            Created = time.GetUtcNow(),
            Labels = new(pull.Labels),
            CopyId = pull.CopyId,
            DataId = pull.Data?.Id,
            Generation = pull.Data?.Generation,
            TakenAt = pass.BegunAt,
        };

    private async Task<TimeSpan> ReceiveFrozenAsync(List<StandbyCopy> copies, CancellationToken cancellation)
    {
        await using var manifests = await NodeVolumes.RunBlockingAsync(() => StandbyCopy.OpenManifests(copies));
        var start = time.GetTimestamp();
        var pull = pass.Pulls[0] with { FrozenCopyIds = [.. pass.Pulls.Select(one => one.CopyId)] };
        TimeSpan? freeze = null;
        await ReceiveAsync(pull, manifests, changes => freeze = StandbyCopy.TakeLast(copies, changes), cancellation);
        return freeze ?? time.GetElapsedTime(start);
    }

    private Task ReceiveAsync(VolumePull pull, Stream manifest, Action<Stream> take, CancellationToken cancellation) =>
        source.ReceiveAsync(
            pull with
            {
                Images = [],
            },
            manifest,
            changes => NodeVolumes.RunBlockingAsync(() => take(changes)),
            cancellation
        );
}
