using Swarm.Api.Client;
using Swarm.Images.Archives;
using Swarm.Images.Layers;
using Swarm.Lab.Disks;
using Swarm.Lab.Network;
using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Linux;
using Swarm.Networking.Sandboxes;

namespace Swarm.Lab.Nodes;

/// <summary>State of a node, as reported by the kernel.</summary>
public enum NodeCondition
{
    /// <summary>Switched off, without processes or a network.</summary>
    Off,

    /// <summary>The daemon is not running, but containers may be.</summary>
    DaemonDown,
    Paused,
    Running,
}

/// <summary>Controls one node as a machine: its power, daemon and clock. It knows nothing about the cluster.</summary>
internal sealed class NodeMachine(LabHost host, LabRecord lab, NodeRecord node)
{
    /// <summary>Only a daemon that hangs needs this long to open its socket, and an exit is noticed at once.</summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Time within which a daemon must stop. It hands over leadership and syncs the store, but does not wait for
    /// containers.
    /// </summary>
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(30);

    /// <summary>Time within which the kernel releases the disk of a removed node, unless another process uses it.</summary>
    private static readonly TimeSpan DestroyLimit = TimeSpan.FromSeconds(5);

    /// <summary>Time that containers have to end when the node is shut down, as with `docker stop`.</summary>
    private static readonly TimeSpan ContainerLimit = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PingInterval = TimeSpan.FromMilliseconds(10);

    private readonly Fabric _fabric = new(host, lab.Name);

    private string ShutdownNotice => Path.Combine(Paths.Run, OwnNames.ShutdownNotice);

    /// <summary>The lower of the limits that the node's size and its squeeze set, or null.</summary>
    private int? CpuPercent => new[] { node.CpuPercent, node.Size?.Cpus is { } cpus ? (int)Math.Round(cpus * 100) : null }.Min();

    public LabPaths Paths { get; } = host.Paths(lab.Name, node.Name);

    /// <summary>The node's virtual disk, or null if the lab uses plain directories.</summary>
    public NodeDisk? Disk => lab.DiskBytes is { } bytes ? new NodeDisk(Paths, bytes, host.Time) : null;

    public DiskState DiskState => Disk?.State ?? DiskState.None;

    public ProcessIdentity? Daemon => node.Daemon;

    public NodeProcesses Processes => new(Paths, host.Time);

    public NodeCondition Condition
    {
        get
        {
            if (node.Daemon is not null && ProcFs.Find(node.Daemon) is { } daemon)
            {
                return daemon.Stopped ? NodeCondition.Paused : NodeCondition.Running;
            }

            return NetworkNamespace.IsNamespace(Fabric.NamespaceFile(Paths.Namespace)) ? NodeCondition.DaemonDown : NodeCondition.Off;
        }
    }

    /// <summary>
    /// Creates the node's network and starts its daemon. Returns the node's record with the new daemon, which may not
    /// listen yet.
    /// </summary>
    public NodeRecord SwitchOn()
    {
        lab.RequireWhole();
        _fabric.Attach(lab, node);
        return StartDaemon();
    }

    /// <summary>
    /// Starts the daemon in the node's existing network namespace, where containers may still be running.
    /// </summary>
    public NodeRecord StartDaemon()
    {
        Disk?.Attach();
        Directory.CreateDirectory(Paths.Data);
        Directory.CreateDirectory(Paths.Run);
        File.Delete(ShutdownNotice); // of a shutdown that was interrupted
        using var netns = NetworkNamespace.Open(Fabric.NamespaceFile(Paths.Namespace));
        string[] command =
        [
            node.Binary ?? lab.Binary,
            "daemon",
            "--host",
            Paths.DockerHost,
            "--data-root",
            Paths.Data,
            "--exec-root",
            Paths.Run,
            "--cgroup-parent",
            Paths.CgroupParent,
            .. NodeFolders.Of(lab, Paths).SelectMany(folder => new[] { "--bind-folder", folder.ToString() }),
            // Also without a gateway, so that running containers find names as soon as there is one.
            .. lab.Online ? ["--dns", InternetGateway.NameServer.ToString()] : Array.Empty<string>(),
        ];
        if (lab.ClockLibrary is not null)
        {
            SetClock();
        }

        string[] variables =
        [
            .. new NodeEnvironment(lab.Name, AddressPlan.Network(lab), lab.Online ? host.ImageSocket(lab.Name) : null)
            {
                Cpus = node.Size?.Cpus,
                MemoryBytes = node.Size?.MemoryBytes,
            }.Variables,
            $"{HostNames.Variable}={HostsFile.Write(host, lab)}",
            $"{Model.Thresholds.Variable}={lab.TinyThresholds}",
            $"{TaskHold.Variable}={host.Holds}",
            $"{SharedLayers.Variable}={(lab.SharesLayers ? host.Layers : "")}",
            .. NodeRoots.Variables(lab.Online),
            .. lab.ClockLibrary is { } library ? NodeClock.Environment(library, Paths.Clock) : [],
        ];
        var mounts = new NodeMounts(host, lab.Name, Paths);
        var started = node with { Daemon = DetachedProcess.Start(command, Paths.Log, netns, node.Name, variables, mounts.Enter) };
        if (node.Role == LabRole.Manager)
        {
            ManagerShare.Raise(started.Daemon, lab.Nodes.Length);
        }

        // Without root, a node has no cgroup. It only reports its size.
        if (CpuPercent is not null && UserSession.Current is null)
        {
            CpuLimit.Set(Paths.CgroupParent, CpuPercent, [started.Daemon.Pid]);
        }

        if (node.Size?.MemoryBytes is { } memory && UserSession.Current is null)
        {
            MemoryLimit.Set(Paths.CgroupParent, memory, started.Daemon.Pid);
        }

        if (node.DiskSpeed is not null)
        {
            DiskLimit.Set(Paths.CgroupParent, node.DiskSpeed, Paths.Data, [started.Daemon.Pid]);
        }

        return started;
    }

    /// <summary>Waits until the daemon answers.</summary>
    /// <exception cref="LabException">
    /// The daemon exits or does not answer in time. The message contains the end of its log.
    /// </exception>
    public async Task WaitListeningAsync(CancellationToken cancellation)
    {
        using var client = new EngineClient(EngineEndpoint.Parse(Paths.DockerHost));
        var start = host.Time.GetTimestamp();
        while (true)
        {
            try
            {
                await client.PingAsync(cancellation);
                if (lab.SudoUser is { } user)
                {
                    NodeSocket.Grant(host, Paths, user);
                }

                return;
            }
            catch (EngineUnreachableException)
            {
                // The socket does not exist yet. Retry until the daemon answers or exits.
            }

            if (node.Daemon is null || ProcFs.Find(node.Daemon) is null)
            {
                throw new LabException($"the daemon of {node.Name} exited during startup.{LogTail()}");
            }

            if (host.Time.GetElapsedTime(start) > StartLimit)
            {
                throw new LabException($"the daemon of {node.Name} did not answer within {StartLimit.TotalSeconds:0} s.{LogTail()}");
            }

            await Task.Delay(PingInterval, host.Time, cancellation);
        }
    }

    /// <summary>
    /// Stops the daemon with SIGTERM and waits until it has exited. Containers keep running. Does nothing if the daemon
    /// is not running.
    /// </summary>
    /// <exception cref="LabException">The daemon does not exit in time.</exception>
    public void StopDaemon()
    {
        using var daemon = node.Daemon is null ? null : PidFd.Open(node.Daemon);
        if (daemon is null)
        {
            return;
        }

        daemon.Signal(Signal.Terminate);
        if (!daemon.WaitExit(StopLimit))
        {
            throw new LabException(
                $"the daemon of {node.Name} did not stop within {StopLimit.TotalSeconds:0} s of SIGTERM: "
                    + $"kill it with 'swarm lab kill {node.Name} --daemon-only'"
            );
        }
    }

    /// <summary>Kills only the daemon, with SIGKILL.</summary>
    public void KillDaemon()
    {
        using var daemon = node.Daemon is null ? null : PidFd.Open(node.Daemon);
        daemon?.Signal(Signal.Kill);
        daemon?.WaitExit(StopLimit);
    }

    /// <summary>
    /// Simulates a power cut that only the disk survives: kills all processes at once and removes mounts, runtime
    /// state, cgroups and links. The disk keeps data that the kernel had not yet written, unless it was shut down
    /// before (<see cref="NodeDisk.Break"/>).
    /// </summary>
    public void CutPower()
    {
        Unplug();
        SwitchOff();
    }

    /// <summary>Must precede the kills of a power cut: the kernel outlives the node, and would close its connections.</summary>
    public void Unplug() => _fabric.Unplug(node.Name);

    /// <summary>Does what <see cref="CutPower"/> does, but closes the connections, as at the end of a shutdown.</summary>
    public void SwitchOff()
    {
        Disk?.Thaw();
        Processes.KillAll();
        MountTable.DetachBelow(Paths.Run);
        MountTable.DetachBelow(Paths.Home);
        _fabric.Detach(node.Name);
        CgroupTree.Remove(Paths.CgroupParent);
        Tree.Delete(Paths.Run);
    }

    /// <summary>Lets the daemon stop its containers as when a machine shuts down, and then switches the node off.</summary>
    public void ShutDown()
    {
        using var daemon = node.Daemon is null ? null : PidFd.Open(node.Daemon);
        if (daemon is not null)
        {
            File.WriteAllBytes(ShutdownNotice, []);
            daemon.Signal(Signal.Terminate);
            daemon.WaitExit(StopLimit);
            KillDaemon();
        }

        // A daemon that was down, late or of an older version has left them running.
        Processes.TerminateContainers(ContainerLimit);
        SwitchOff();
    }

    /// <summary>Cuts the power and deletes the node's data, so that the node starts empty.</summary>
    public void Wipe()
    {
        CutPower();
        Disk?.Discard();
        Tree.Delete(Paths.Data);
    }

    /// <summary>Applies the node's size and its squeeze.</summary>
    public void LimitCpu() => CpuLimit.Set(Paths.CgroupParent, CpuPercent, Processes.Outside().Select(p => p.Identity.Pid));

    /// <param name="speed">Null removes the limits.</param>
    public void Throttle(DiskSpeed? speed) =>
        DiskLimit.Set(Paths.CgroupParent, speed, Paths.Data, Processes.Outside().Select(p => p.Identity.Pid));

    /// <summary>Applies the node's clock offset. A running daemon picks it up within a second.</summary>
    public void SetClock() => NodeClock.Write(Paths.Clock, node.ClockOffset);

    /// <summary>Removes everything that belongs to the node.</summary>
    public void Destroy()
    {
        CutPower();

        // If a process outside the lab uses the disk for longer, the kernel deletes the file when that process ends.
        Disk?.Release(DestroyLimit);
        LogFile.Keep(Paths.Log, $"{lab.Name}-{lab.Created:HHmmss}-{node.Name}");
        Tree.Delete(Paths.Home);
    }

    /// <summary>Also silences the node, because its kernel would still accept connections, acknowledge data and forward packets.</summary>
    public Task PauseAsync(CancellationToken cancellation)
    {
        _fabric.SetSilent(node.Name, isSilent: true);
        return Processes.StopAsync(cancellation);
    }

    public Task ResumeAsync(CancellationToken cancellation)
    {
        _fabric.SetSilent(node.Name, isSilent: false);
        return Processes.ContinueAsync(cancellation);
    }

    /// <summary>Returns all processes of the node, oldest first.</summary>
    public IReadOnlyList<ProcessEntry> Members() => Processes.Find();

    private string LogTail()
    {
        var lines = LogFile.Tail(Paths.Log, 10);
        return lines.Count == 0 ? $" Its log is empty: {Paths.Log}" : $" End of {Paths.Log}:\n  " + string.Join("\n  ", lines);
    }
}
