using Swarm.Lab.Disks;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>
    /// Cuts the power of the nodes at the same moment, so that data that was not fsynced is lost.
    /// <see cref="RestartAsync"/> switches the nodes on again with the data that their journals preserved. The daemons
    /// are stopped before their disks fail, so that they cannot report the failure.
    /// </summary>
    /// <exception cref="LabException">The lab has no virtual disks.</exception>
    public Task PowerCutAsync(IReadOnlyList<string> nodes, CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                RequireDisks(record);
                var machines = Machines(record, nodes);
                using (var held = HeldProcesses.Find([.. machines.Select(m => m.Processes)]))
                {
                    var roots = new List<int>();
                    try
                    {
                        roots.AddRange(machines.Where(m => m.Disk!.Mounted).Select(m => Ext4.OpenRoot(m.Paths.Data)));
                        held.Signal(Signal.Stop);
                        Parallel.ForEach(roots, Ext4.ShutDown);
                        machines.ForEach(machine => machine.Unplug());
                        held.Kill();
                    }
                    finally
                    {
                        roots.ForEach(FileDescriptors.Close);
                    }
                }

                await OnEachAsync(record, nodes, machine => machine.CutPower());
            },
            cancellation
        );

    /// <summary>
    /// Fills the node's disk, so that writes that need a new block fail with ENOSPC. The disk stays full after a
    /// restart, until <see cref="FreeDiskAsync"/> is called.
    /// </summary>
    /// <exception cref="LabException">The node is off, or the lab has no virtual disks.</exception>
    public Task FillDiskAsync(string node, CancellationToken cancellation) => OnDiskAsync(node, disk => disk.Fill(), cancellation);

    /// <summary>Writes everything to the node's disk, so that a power cut loses only later changes.</summary>
    /// <exception cref="LabException">The node is off, or the lab has no virtual disks.</exception>
    public Task FlushDiskAsync(string node, CancellationToken cancellation) => OnDiskAsync(node, disk => disk.Flush(), cancellation);

    /// <summary>Frees the space that <see cref="FillDiskAsync"/> occupied.</summary>
    /// <exception cref="LabException">The node is off, or the lab has no virtual disks.</exception>
    public Task FreeDiskAsync(string node, CancellationToken cancellation) => OnDiskAsync(node, disk => disk.Free(), cancellation);

    /// <summary>
    /// Makes every write and fsync of the running node fail with EIO, as if its disk had died or been pulled. Data that
    /// was not fsynced is lost. <see cref="RestartAsync"/> repairs the disk.
    /// </summary>
    /// <exception cref="LabException">The node is off, or the lab has no virtual disks.</exception>
    public Task BreakDiskAsync(string node, CancellationToken cancellation) => OnDiskAsync(node, disk => disk.Break(), cancellation);

    /// <summary>
    /// Slows down the node's disk, for the daemon and for the containers that run now. With cgroups version 2, also for later
    /// containers. The limits also apply after a restart.
    /// </summary>
    /// <param name="speed">Replaces the previous limits. Null removes them.</param>
    /// <exception cref="LabException">The lab has no virtual disks.</exception>
    /// <exception cref="MissingSupportException">This machine's kernel cannot slow down disks.</exception>
    public Task ThrottleDiskAsync(string node, DiskSpeed? speed, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                RequireDisks(record);
                record = record.With(record.Node(node) with { DiskSpeed = speed });
                var machine = Machine(record, record.Node(node));
                if (machine.Condition != NodeCondition.Off)
                {
                    machine.Throttle(speed);
                }

                _store.Save(record);
                return Task.CompletedTask;
            },
            cancellation
        );

    /// <summary>
    /// Switches the node off and deletes its data, so that it is empty after <see cref="RestartAsync"/>. Also works
    /// without virtual disks.
    /// </summary>
    public Task WipeDiskAsync(string node, CancellationToken cancellation) =>
        ChangeAsync(record => OnEachAsync(record, [node], machine => machine.Wipe()), cancellation);

    private Task OnDiskAsync(string node, Action<NodeDisk> action, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                RequireDisks(record);
                return OnEachAsync(record, [node], machine => action(machine.Disk!));
            },
            cancellation
        );

    private static void RequireDisks(LabRecord record)
    {
        if (record.DiskBytes is null)
        {
            throw new LabException($"the nodes of lab {record.Name} have no virtual disks: create the lab with 'swarm lab up --disk 2g'");
        }
    }
}
