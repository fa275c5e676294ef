using Swarm.Lab.Nodes;
using Swarm.Lab.Snapshots;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab;

public sealed partial class Lab
{
    private SnapshotStore SnapshotStore => new(Host, Name);

    /// <summary>Returns the lab's snapshots, oldest first.</summary>
    public IReadOnlyList<LabSnapshot> Snapshots() =>
        [
            .. from name in SnapshotStore.Names()
            let saved = SnapshotStore.Get(name)
            orderby saved.Created
            select new LabSnapshot(name, saved.Created, [.. saved.Lab.Nodes.Select(node => node.Name)]),
        ];

    /// <summary>
    /// Saves all nodes with their images, volumes and faults. They are shut down for that, as by <see cref="StopAsync"/>. Returns when
    /// the services run again.
    /// </summary>
    /// <exception cref="LabException">The name is taken.</exception>
    /// <exception cref="IOException">The disk has no room. The nodes run again.</exception>
    public Task CreateSnapshotAsync(string name, CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                record.RequireWhole();
                if (SnapshotStore.Names().Contains(LabName.Snapshot(name)))
                {
                    throw new LabException($"lab {Name} already has a snapshot '{name}': remove it with 'swarm lab snapshot rm {name}'");
                }

                SnapshotStore.Delete(name);
                var on = record.Nodes.Where(node => Machine(record, node).Condition != NodeCondition.Off).Select(node => node.Name);
                var survey = await SurveyAsync(cancellation);
                var tasks = await new TaskCensus(this, survey).CountAsync(cancellation);
                var saved = new SnapshotRecord(Host.Time.GetUtcNow(), record, [.. on], survey.Clusters.Count > 0 ? tasks : null);
                await ShutDownAsync(record, cancellation);
                try
                {
                    await OnFilesAsync(record, machine => SnapshotStore.FilesOf(name, machine.Paths).Save(cancellation));
                    SnapshotStore.Commit(name, saved);
                }
                catch (Exception)
                {
                    SnapshotStore.Delete(name);
                    await ContinueAsync(record, saved with { Tasks = null }, CancellationToken.None);
                    throw;
                }

                await ContinueAsync(record, saved, cancellation);
            },
            cancellation
        );

    /// <summary>
    /// Returns the lab to a snapshot, and discards everything since, including added nodes. Published ports stay as they are. Returns when
    /// each service has as many running tasks as it had then.
    /// </summary>
    /// <exception cref="LabException">There is no such snapshot, or the services do not run.</exception>
    public Task RestoreSnapshotAsync(string name, CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                var saved = SnapshotStore.Get(name);
                _store.Save(record = record with { Restoring = name });
                KillAll(record);
                var added = record.Nodes.ExceptBy(saved.Lab.Nodes.Select(node => node.Name), node => node.Name).Select(node => node.Name);
                await OnEachAsync(record, [.. record.Nodes.Select(node => node.Name)], machine => machine.CutPower());
                await OnEachAsync(record, [.. added], machine => machine.Destroy());
                _store.Save(record = record.WithNodesOf(saved.Lab));
                await OnFilesAsync(record, machine =>
                {
                    SnapshotStore.FilesOf(name, machine.Paths).Restore(cancellation);

                    // A manager refuses a copy of its log, because the others may know later entries. Here they all return together.
                    if (Path.Combine(machine.Paths.Data, "swarm", OwnNames.LogIdentity) is var identity && File.Exists(identity))
                    {
                        File.Delete(identity);
                    }
                });
                await ContinueAsync(await ApplyAsync(record with { Restoring = null }), saved, cancellation);
            },
            cancellation
        );

    /// <exception cref="LabException">There is no such snapshot, or the lab has not finished returning to it.</exception>
    public Task RemoveSnapshotAsync(string name, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                SnapshotStore.Require(name);
                if (record.Restoring == name)
                {
                    record.RequireWhole();
                }

                SnapshotStore.Delete(name);
                return Task.CompletedTask;
            },
            cancellation
        );

    /// <summary>Runs an action for each node, once the kernel has finished with its disk. All nodes must be off.</summary>
    private Task OnFilesAsync(LabRecord record, Action<NodeMachine> action) =>
        OnEachAsync(record, [.. record.Nodes.Select(node => node.Name)], machine =>
        {
            machine.Disk?.RequireReleased();
            action(machine);
        });

    /// <summary>A snapshot that was taken without a leader has no tasks to wait for.</summary>
    private async Task ContinueAsync(LabRecord record, SnapshotRecord saved, CancellationToken cancellation)
    {
        if (saved.On.Count == 0)
        {
            EndOwnProcesses(record);
            return;
        }

        await SwitchOnAsync(record, saved.On, cancellation);
        if (saved.Tasks is { } tasks && await WaitForLeaderAsync(cancellation) is { Clusters.Count: > 0 } survey)
        {
            await new TaskCensus(this, survey).WaitAsync(tasks, cancellation);
        }
    }
}
