using Swarm.Api.Client;
using Swarm.Engine.Runtime;
using Swarm.Images.Archives;
using Swarm.Lab.Images;
using Swarm.Lab.Network;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Lab.State;

namespace Swarm.Lab;

public sealed partial class Lab
{
    /// <summary>
    /// Creates a lab: sets up the network, starts the daemons in parallel, forms one cluster and loads an image on
    /// every node. Returns when all nodes are ready.
    /// </summary>
    /// <exception cref="LabException">
    /// The lab already exists, or a daemon does not start. A partially created lab is taken down again, also after a
    /// cancellation, unless <see cref="LabOptions.KeepOnFailure"/> is set.
    /// </exception>
    public static async Task<Lab> UpAsync(LabHost host, LabOptions options, LabProgress progress, CancellationToken cancellation)
    {
        options.Checked();
        RequireRoot();
        ContainerHost.RequirePrivileges();
        if (options.DiskBytes is not null)
        {
            UserSession.Refuse("a node with a disk of its own");
        }

        if (options.Internet)
        {
            InternetGateway.Require();
        }

        var lab = new Lab(host, options.Name);
        foreach (var port in options.Ports)
        {
            lab._forwarders.Check(port);
        }

        await SweepAsync(host, progress, cancellation);
        if (options.Sweeper is { } sweeper)
        {
            SweepAfterThisProcess(sweeper);
        }

        using var held = await LabLock.TakeAsync(host, lab.Name, cancellation);
        var record = await lab.ReserveAsync(options, progress, cancellation);
        try
        {
            await lab.BuildAsync(record, options, progress, cancellation);
            return lab;
        }
        catch (Exception) when (!options.KeepOnFailure)
        {
            progress("the lab did not start: taking it down");
            await lab.DemolishAsync(lab.Record);
            throw;
        }
    }

    /// <summary>Records what was loaded and deployed, for a file that describes the lab.</summary>
    public Task RecordContentAsync(IEnumerable<string> images, IEnumerable<LabStack> stacks, CancellationToken cancellation) =>
        ChangeAsync(
            record =>
            {
                var names = stacks.Select(stack => stack.Name).ToHashSet();
                _store.Save(
                    record with
                    {
                        Images = [.. record.Images.Union(images)],
                        Stacks = [.. record.Stacks.Where(stack => !names.Contains(stack.Name)), .. stacks],
                    }
                );
                return Task.CompletedTask;
            },
            cancellation
        );

    /// <summary>
    /// Shuts down all nodes like machines that are switched off: containers get SIGTERM and some time to end. Data, settings and
    /// published ports stay for <see cref="StartAsync"/>. Idempotent.
    /// </summary>
    public Task StopAsync(CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                await ShutDownAsync(record, cancellation);
                EndOwnProcesses(record);
            },
            cancellation
        );

    /// <summary>
    /// Switches on all nodes that are off or have no daemon, and starts the lab's other processes again. Also after a
    /// restart of this machine. Returns when the cluster has a leader, or its managers are locked.
    /// </summary>
    /// <exception cref="LabException">A published port is in use, a daemon does not start, or no manager becomes the leader.</exception>
    public async Task StartAsync(CancellationToken cancellation)
    {
        await ChangeAsync(
            record =>
            {
                var off = record.Nodes.Where(n => Machine(record, n).Condition is NodeCondition.Off or NodeCondition.DaemonDown);
                return SwitchOnAsync(record, [.. off.Select(n => n.Name)], cancellation);
            },
            cancellation
        );
        await WaitForLeaderAsync(cancellation);
    }

    /// <summary>
    /// Removes the lab's processes, mounts, namespaces, cgroups and data. Idempotent, and also works on a partially
    /// created lab.
    /// </summary>
    public static async Task DownAsync(LabHost host, string name, CancellationToken cancellation)
    {
        RequireRoot();
        var lab = Open(host, name);
        using var held = await LabLock.TakeAsync(host, name, cancellation);
        await lab.DemolishAsync(lab.Record);
    }

    private async Task DemolishAsync(LabRecord record)
    {
        KillAll(record);
        await OnEachAsync(record, [.. record.Nodes.Select(n => n.Name)], machine => machine.Destroy());
        DisconnectOutside();
        _fabric.Remove();
        CgroupTree.Remove($"swarm-{Name}");
        MountTable.DetachBelow(Host.LabRun(Name));
        MountTable.DetachBelow(Host.LabData(Name));
        Tree.Delete(Host.LabRun(Name));
        _store.Delete(Name);
    }

    private void KillAll(LabRecord record)
    {
        // All daemons end first. Otherwise the remaining nodes would take over the tasks of the destroyed ones.
        using (var daemons = HeldProcesses.Of(record.Nodes.Select(n => n.Daemon).OfType<ProcessIdentity>()))
        {
            daemons.Signal(Linux.Signal.Kill);
        }

        // One search for all nodes is much faster than one for each.
        using var held = HeldProcesses.Find([.. record.Nodes.Select(node => Machine(record, node).Processes)]);
        held.Kill();
    }

    private async Task ShutDownAsync(LabRecord record, CancellationToken cancellation)
    {
        string[] names = [.. record.Nodes.Select(n => n.Name)];
        await Task.WhenAll(Machines(record, names).Select(m => m.ResumeAsync(cancellation)));
        await OnEachAsync(record, names, machine => machine.ShutDown());
    }

    /// <summary>Removes the network of a lab whose nodes are off, with all that runs beside them.</summary>
    private void EndOwnProcesses(LabRecord record)
    {
        DisconnectOutside();
        _fabric.Remove();
        _store.Save(record with { Relay = null });
    }

    /// <summary>Starts the nodes and the lab's other processes, and waits until the daemons listen.</summary>
    private async Task SwitchOnAsync(LabRecord record, IReadOnlyList<string> nodes, CancellationToken cancellation)
    {
        PrepareMachine(record);
        foreach (var port in record.Ports)
        {
            _forwarders.Start(record, port);
        }

        record = await StartDaemonsAsync(record, nodes, binary: null, cancellation);
        await Task.WhenAll(Machines(record, nodes).Select(m => m.WaitListeningAsync(cancellation)));
    }

    /// <summary>Saves the lab's record before any resource is created, so that `down` knows what to remove.</summary>
    private async Task<LabRecord> ReserveAsync(LabOptions options, LabProgress progress, CancellationToken cancellation)
    {
        using var all = await LabLock.TakeAsync(Host, "", cancellation);
        if (_store.Find(Name) is not null)
        {
            throw new LabException($"lab {Name} already exists: take it down with 'swarm lab down {Name}', or choose another name");
        }

        // Labs that are being removed have no record and are skipped.
        var others = _store.Names().Select(_store.Find).OfType<LabRecord>().ToList();
        var record = new LabRecord
        {
            Name = Name,
            Index = AddressPlan.FreeIndex(others.Select(lab => lab.Index)),
            Binary = Path.GetFullPath(options.Binary),
            Created = Host.Time.GetUtcNow(),
            DiskBytes = options.DiskBytes,
            Ports = [.. options.Ports],
            Folders = [.. options.Folders],
            SeparateDisks = options.SeparateDisks,
            Online = !options.Offline,
            Internet = options.Internet,
            SudoUser = options.SudoUser,
            Owner = options.Sweeper is null ? null : ProcFs.Find(Environment.ProcessId)!.Identity,
            TinyThresholds = options.TinyThresholds,
            SharesLayers = options.SharesLayers && LayerCache.TryPrepare(Host, others),
            ClockLibrary = options.Clocks ? NodeClock.FindLibrary(Environment.GetEnvironmentVariable("PATH") ?? "") : null,
        };
        for (var i = 0; i < options.Managers + options.Workers; i++)
        {
            var node = NewNode(record, i < options.Managers ? LabRole.Manager : LabRole.Worker);
            var name = options.Nodes.Count > 0 ? options.Nodes[i] : node.Name;
            record = record with { Nodes = record.Nodes.Add(node with { Name = name, Size = options.Size }) };
        }

        foreach (var (name, size) in options.Sizes)
        {
            record = record.With(record.Node(name) with { Size = size });
        }

        foreach (var (name, binary) in options.Binaries)
        {
            record = record.With(record.Node(name) with { Binary = Path.GetFullPath(binary) });
        }

        ContainerHost.AvoidOverlay(Host, Name, progress);
        _store.Save(record);
        if (record.Owner is null)
        {
            _store.Select(Name);
        }

        return record;
    }

    private async Task BuildAsync(LabRecord record, LabOptions options, LabProgress progress, CancellationToken cancellation)
    {
        var start = Host.Time.GetTimestamp();
        PrepareMachine(record);
        foreach (var port in record.Ports)
        {
            _forwarders.Start(record, port);
        }

        foreach (var node in record.Nodes)
        {
            cancellation.ThrowIfCancellationRequested();
            record = record.With(Machine(record, node).SwitchOn());
            _store.Save(record);
        }

        ConnectOutside(record); // while the daemons start
        foreach (var node in record.Nodes)
        {
            await Machine(record, node).WaitListeningAsync(cancellation);
            progress($"{node.Name, -5} daemon is listening ({Elapsed(start)})");
        }

        var formation = new ClusterFormation(this, record, progress);
        var loading = formation.LoadAndTryImageAsync(options.Busybox, cancellation);
        await Task.WhenAll(loading, options.Unjoined ? Task.CompletedTask : formation.FormAsync(cancellation));
        var members = options.Unjoined
            ? $"{Plural.Of(record.Nodes.Length, "node")} in no cluster"
            : $"{Plural.Of(options.Managers, "manager")}, {Plural.Of(options.Workers, "worker")}";
        progress($"lab {Name} is up: {members} ({Elapsed(start)})");
    }

    /// <summary>Creates what all nodes need, and what `lab stop` or a restart of this machine removes. Idempotent.</summary>
    private void PrepareMachine(LabRecord record)
    {
        if (!_fabric.Exists)
        {
            ContainerHost.DelegateControllers(CgroupLayout.Root);
            NodeMounts.Separate(Host, record);
            _fabric.Build(record.Index);
        }
    }

    private static NodeRecord NewNode(LabRecord record, LabRole role)
    {
        var letter = role == LabRole.Manager ? 'm' : 'w';
        var number = 1;
        while (record.Nodes.Any(n => n.Name == $"{letter}{number}"))
        {
            number++;
        }

        return new NodeRecord
        {
            Name = $"{letter}{number}",
            Role = role,
            Host = AddressPlan.FreeHost(record),
        };
    }

    private string Elapsed(long start) => $"{Host.Time.GetElapsedTime(start).TotalSeconds:0.0} s";

    private static void RequireRoot()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            throw new LabException("a lab creates network namespaces and containers: run this command as root");
        }
    }
}
