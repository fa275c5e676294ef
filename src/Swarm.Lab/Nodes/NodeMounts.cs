using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab.Nodes;

/// <summary>
/// Gives a node of a large lab a mount table without the other nodes' containers, as its own machine would have. Each start of a
/// container reads and copies that table, so with one table for all the time grows with the square of the containers.
/// </summary>
/// <remarks>
/// The node's data root and exec root stay shared with this machine (mount_namespaces(7)). Their mounts thus outlive the daemon's
/// namespace, and the next daemon finds them. The lab's two directories are mounts too, so that a node can drop all others at once.
/// </remarks>
internal sealed class NodeMounts(LabHost host, string lab, LabPaths node)
{
    /// <summary>
    /// Smaller labs gain little, and keep the propagation of all mounts from and to this machine. Labs with disks, which need that,
    /// are never larger (<see cref="Disks.NodeDisk.MaxPerLab"/>).
    /// </summary>
    private const int MaxNodesWithOneTable = 16;

    /// <summary>Prepares a lab whose nodes are all off. The mount of its run directory comes last, and shows that this is done.</summary>
    public static void Separate(LabHost host, LabRecord lab)
    {
        var (data, run) = (host.LabData(lab.Name), host.LabRun(lab.Name));
        if (lab.Nodes.Length <= MaxNodesWithOneTable || MountTable.In(run).Any())
        {
            return;
        }

        // The user may have mounted a disk for the lab. It stays usable below the new mount, but one for a single node would not.
        if (MountTable.In(data).All(mount => mount.Target == MountTable.RealPath(data)))
        {
            MountNamespace.MakeShared(data);
            MountNamespace.MakeShared(RealDirectory.Create(run));
        }
    }

    /// <summary>
    /// Moves the calling thread, which must end afterwards, to a new table for the node's daemon. Does nothing unless the lab was
    /// separated.
    /// </summary>
    public void Enter()
    {
        if (!MountTable.IsMountPoint(host.LabRun(lab)) || !TryShare(node.Data) || !TryShare(node.Run))
        {
            return;
        }

        using var data = MountTree.PeerOf(node.Data);
        using var run = MountTree.PeerOf(node.Run);
        MountNamespace.Enter();
        MountNamespace.DetachLazy(host.LabData(lab));
        MountNamespace.DetachLazy(host.LabRun(lab));
        data.Attach(node.Data);
        run.Attach(node.Run);
    }

    /// <summary>Fails if an older program switched the node on and it has containers, whose mounts a new one would hide.</summary>
    private static bool TryShare(string directory)
    {
        if (MountTable.In(directory).Any())
        {
            return MountTable.IsMountPoint(directory);
        }

        MountNamespace.MakeShared(directory);
        return true;
    }
}
