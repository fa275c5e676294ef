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
    /// <summary>Smaller labs gain little, and keep the propagation of all mounts from and to this machine.</summary>
    private const int MaxNodesWithOneTable = 16;

    /// <summary>Prepares a lab whose nodes are all off.</summary>
    public static void Separate(LabHost host, LabRecord lab)
    {
        if (lab.Nodes.Length > MaxNodesWithOneTable)
        {
            Array.ForEach(DirectoriesOf(host, lab.Name), ShareIfUnused);
        }
    }

    /// <summary>Detaches all mounts of a lab whose nodes are off.</summary>
    public static void Remove(LabHost host, string lab) => Array.ForEach(DirectoriesOf(host, lab), MountTable.DetachBelow);

    /// <summary>
    /// Moves the calling thread, which must end afterwards, to a new table for the node's daemon. Does nothing unless the lab was
    /// separated.
    /// </summary>
    public void Enter()
    {
        string[] own = [node.Data, node.Run];
        if (!AreMounts(DirectoriesOf(host, lab)))
        {
            return;
        }

        Array.ForEach(own, ShareIfUnused);
        if (!AreMounts(own))
        {
            return; // An older program switched the node on, and its containers are in this machine's table alone.
        }

        using var data = MountTree.Clone(node.Data);
        using var run = MountTree.Clone(node.Run);
        MountNamespace.Enter();
        Array.ForEach(DirectoriesOf(host, lab), MountNamespace.DetachLazy);
        data.Attach(node.Data);
        run.Attach(node.Run);
    }

    private static string[] DirectoriesOf(LabHost host, string lab) => [host.LabData(lab), host.LabRun(lab)];

    private static bool AreMounts(string[] directories) => !directories.Except(MountTable.Read().Select(mount => mount.Target)).Any();

    /// <summary>Leaves a directory with mounts alone, because a new mount would hide them.</summary>
    private static void ShareIfUnused(string directory)
    {
        if (!MountTable.HasMounts(directory))
        {
            Directory.CreateDirectory(directory);
            MountNamespace.MakeShared(directory);
        }
    }
}
