using Swarm.Lab.Disks;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>Highest CPU limit of a node, in percent of one processor.</summary>
    public const int MaxCpuPercent = 10_000;

    /// <summary>
    /// Cuts the power of the nodes at the same moment. Daemons, shims and containers die, but the disks keep their
    /// data. The nodes send nothing more, so connections to them hang.
    /// </summary>
    /// <param name="daemonOnly">Kills only the daemons. Their containers keep running.</param>
    public Task KillAsync(IReadOnlyList<string> nodes, bool daemonOnly, CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                var machines = Machines(record, nodes);
                if (daemonOnly)
                {
                    using var daemons = HeldProcesses.Of(machines.Select(m => m.Daemon).OfType<ProcessIdentity>());
                    daemons.Kill();
                    await OnEachAsync(record, nodes, machine => machine.KillDaemon());
                    return;
                }

                using (var held = HeldProcesses.Find([.. machines.Select(m => m.Processes)]))
                {
                    // The links go one by one, which no process of these nodes may notice.
                    held.Signal(Signal.Stop);
                    machines.ForEach(machine => machine.Unplug());
                    held.Kill();
                }

                await OnEachAsync(record, nodes, machine => machine.CutPower());
            },
            cancellation
        );

    /// <summary>
    /// Stops every process of the nodes at the same moment (SIGSTOP), and their traffic, like machines that hang. Returns when all
    /// processes have stopped.
    /// </summary>
    /// <param name="daemonOnly">
    /// Stops only the daemons, while their containers keep running. Returns as soon as the signals are sent.
    /// </param>
    public Task PauseAsync(IReadOnlyList<string> nodes, CancellationToken cancellation, bool daemonOnly = false) =>
        ChangeAsync(
            async record =>
            {
                var machines = Machines(record, nodes);
                if (daemonOnly)
                {
                    using var daemons = HeldProcesses.Of(machines.Select(m => m.Daemon).OfType<ProcessIdentity>());
                    daemons.Signal(Signal.Stop);
                    return;
                }

                using (var held = HeldProcesses.Find([.. machines.Select(m => m.Processes)], skips: OverlaySupport.IsServer))
                {
                    held.Signal(Signal.Stop);
                }

                await Task.WhenAll(machines.Select(m => m.PauseAsync(cancellation)));
            },
            cancellation
        );

    public Task ResumeAsync(IReadOnlyList<string> nodes, CancellationToken cancellation) =>
        ChangeAsync(record => Task.WhenAll(Machines(record, nodes).Select(m => m.ResumeAsync(cancellation))), cancellation);

    /// <summary>
    /// Switches on nodes that are off, and restarts the daemons of running nodes cleanly. A node with a broken disk is
    /// switched off and on, which repairs the disk. Returns when all daemons listen.
    /// </summary>
    /// <param name="binary">
    /// Executable that the nodes run from now on, as in an upgrade. If null, they keep their current one.
    /// </param>
    /// <exception cref="LabException"><paramref name="binary"/> does not exist.</exception>
    public async Task RestartAsync(IReadOnlyList<string> nodes, CancellationToken cancellation, string? binary = null)
    {
        if (binary is not null && !File.Exists(binary))
        {
            throw new LabException($"{binary} does not exist");
        }

        var started = await ChangeAsync(record => StartDaemonsAsync(record, nodes, binary, cancellation), cancellation);

        // Wait without holding the lab's lock, so that a slow node does not delay other faults.
        await Task.WhenAll(Machines(started, nodes).Select(m => m.WaitListeningAsync(cancellation)));
    }

    /// <summary>
    /// Limits all processes of the node together to a share of one processor. The limit also applies after a restart.
    /// </summary>
    /// <param name="cpuPercent">
    /// Percentage of one processor, from 1 to <see cref="MaxCpuPercent"/>. Null or 0 removes the limit.
    /// </param>
    /// <exception cref="LabException">
    /// The percentage is out of range, or this machine's cgroups cannot limit processors.
    /// </exception>
    public Task SqueezeAsync(string node, int? cpuPercent, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                if (cpuPercent is < 0 or > MaxCpuPercent)
                {
                    throw new LabException($"invalid CPU limit {cpuPercent}%: must be 1 to {MaxCpuPercent}, or 0 for no limit");
                }

                UserSession.Refuse("limiting a node");
                var percent = cpuPercent == 0 ? null : cpuPercent;
                record = record.With(record.Node(node) with { CpuPercent = percent });
                var machine = Machine(record, record.Node(node));
                if (machine.Condition != NodeCondition.Off)
                {
                    machine.LimitCpu();
                }

                _store.Save(record);
                return Task.CompletedTask;
            },
            cancellation
        );

    /// <summary>
    /// Sets the clocks of the nodes' daemons to this machine's time plus <paramref name="offset"/>. Running daemons
    /// pick up the change within a second, and the offset also applies after a restart. Containers and the timestamps
    /// of their logs keep this machine's time.
    /// </summary>
    /// <param name="offset">Zero restores this machine's time.</param>
    /// <exception cref="LabException">
    /// The offset is out of range, or the lab was created without adjustable clocks.
    /// </exception>
    public Task SetClockAsync(IReadOnlyList<string> nodes, TimeSpan offset, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                if (record.ClockLibrary is null)
                {
                    throw new LabException(
                        $"the clocks of lab {record.Name} cannot be changed: create the lab with 'swarm lab up --clocks'"
                    );
                }

                NodeClock.Checked(offset);
                record = nodes.Aggregate(record, (r, name) => r.With(r.Node(name) with { ClockOffset = offset }));
                _store.Save(record);
                Machines(record, nodes).ForEach(machine => machine.SetClock());
                return Task.CompletedTask;
            },
            cancellation
        );

    /// <summary>Returns the record with the new daemons, which may not listen yet.</summary>
    private async Task<LabRecord> StartDaemonsAsync(
        LabRecord record,
        IReadOnlyList<string> nodes,
        string? binary,
        CancellationToken cancellation
    )
    {
        await Task.WhenAll(Machines(record, nodes).Select(m => m.ResumeAsync(cancellation)));
        await OnEachAsync(record, nodes, machine =>
        {
            if (machine.DiskState == DiskState.Broken)
            {
                machine.CutPower();
            }
            else
            {
                machine.StopDaemon();
            }
        });
        PrepareMachine(record);
        record = WithRelay(record); // replaces a dead one
        ConnectOutside(record);
        foreach (var name in nodes)
        {
            record = record.With(record.Node(name) with { Binary = binary is null ? record.Node(name).Binary : Path.GetFullPath(binary) });
            var machine = Machine(record, record.Node(name));
            record = record.With(machine.Condition == NodeCondition.Off ? machine.SwitchOn() : machine.StartDaemon());
            _store.Save(record);
        }

        return record;
    }

    private List<NodeMachine> Machines(LabRecord record, IReadOnlyList<string> nodes) =>
        [.. nodes.Select(record.Node).Select(node => Machine(record, node))];

    /// <summary>
    /// Each action gets its own thread. The first one that enters a namespace needs a free thread of the pool, and the others wait for it.
    /// </summary>
    private Task OnEachAsync(LabRecord record, IReadOnlyList<string> nodes, Action<NodeMachine> action) =>
        Task.WhenAll(
            Machines(record, nodes)
                .Select(machine =>
                    Task.Factory.StartNew(
                        () => action(machine),
                        CancellationToken.None,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                )
        );
}
