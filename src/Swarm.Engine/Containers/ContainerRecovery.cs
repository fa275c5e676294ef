using Microsoft.Extensions.Logging;
using Swarm.Engine.Records;
using Swarm.Engine.Volumes;

namespace Swarm.Engine.Containers;

/// <summary>Recovers the containers of earlier daemons when the daemon starts.</summary>
internal sealed partial class ContainerRecovery(
    ContainerStore store,
    ContainerIndex index,
    RunAdoption adoption,
    ContainerSupervisor supervisor,
    ContainerTeardown teardown,
    ContainerRemoval removal,
    ContainerStates states,
    VolumeStore volumes,
    VolumeMounts volumeMounts,
    ILogger logger
)
{
    /// <summary>Containers to start once the rest of the daemon is ready.</summary>
    private readonly List<Container> _restarting = [];

    /// <summary>
    /// Completes interrupted creations and removals, adopts running containers and records the exits of others.
    /// </summary>
    public async Task RecoverAsync(CancellationToken cancellation)
    {
        var found = store.Load().Select(pair => new Container(WithCurrentVolumePaths(pair.Record), pair.State)).ToList();
        foreach (var container in found)
        {
            index.Reserve(container.Record.Name, container.Id);
            index.Add(container);
        }

        await CompleteInterruptedAsync(cancellation);
        CopyUp.Recover(volumes, VolumeNotFilled);

        // The probes of adopted containers make new ones.
        store.RemoveBundles(id => index.Find(id) is null);
        foreach (var container in found)
        {
            await RecoverAsync(container, cancellation);
        }

        volumeMounts.ReleaseUnused();
    }

    /// <summary>Starts the containers that their restart policies want running.</summary>
    public void RestartWanted()
    {
        foreach (var container in _restarting)
        {
            _ = supervisor.RestartLaterAsync(container, TimeSpan.Zero);
        }

        _restarting.Clear();
    }

    private async Task CompleteInterruptedAsync(CancellationToken cancellation)
    {
        foreach (var (id, record) in store.Interrupted())
        {
            Interrupted(id);
            if (record is null)
            {
                store.Forget(id); // without a durable record nothing else was created
                continue;
            }

            await teardown.DestroyAsync(record, store.RemovesVolumes(id), shimGone: null, cancellation);
        }
    }

    private async Task RecoverAsync(Container container, CancellationToken cancellation)
    {
        var before = container.State;
        if (await adoption.AdoptAsync(container, cancellation))
        {
            return;
        }

        // No client will start a container that the daemon created for itself, without an image.
        if (container.Record.HostConfig.AutoRemove && (container.State.FinishedAt is not null || container.Record.ImageId.Length == 0))
        {
            await removal.RemoveAsync(container, removeVolumes: true);
        }
        else if (
            RestartDecision.RestartsWithDaemon(container.Record.HostConfig.RestartPolicy, container.State)
            || before is { Status: ContainerStatus.Restarting, StoppedByUser: false }
        )
        {
            states.Save(container, container.State with { Status = ContainerStatus.Restarting, StoppedByUser = false });
            _restarting.Add(container);
        }
    }

    /// <summary>
    /// Recomputes the paths of volumes, because the data root may have been moved since the container was created.
    /// </summary>
    private ContainerRecord WithCurrentVolumePaths(ContainerRecord record) =>
        record with
        {
            Mounts =
            [
                .. record.Mounts.Select(mount =>
                    mount.Kind == MountKind.Volume ? mount with { Source = volumes.DataPath(mount.Name) } : mount
                ),
            ],
        };
}
