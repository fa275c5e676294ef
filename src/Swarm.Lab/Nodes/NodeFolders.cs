using Swarm.Engine.Configuration;
using Swarm.Lab.Processes;
using Swarm.Lab.State;

namespace Swarm.Lab.Nodes;

/// <summary>Decides where the bind mounts of a node find their sources.</summary>
internal static class NodeFolders
{
    /// <summary>What every server has. Nodes with separate disks get it from this machine, and cannot change it.</summary>
    private static readonly string[] OfSystem =
    [
        "/bin",
        "/boot",
        "/etc/group",
        "/etc/hostname",
        "/etc/hosts",
        "/etc/localtime",
        "/etc/machine-id",
        "/etc/os-release",
        "/etc/passwd",
        "/etc/resolv.conf",
        "/etc/ssl/certs",
        "/etc/timezone",
        "/lib",
        "/usr/bin",
        "/usr/lib",
        "/usr/share",
    ];

    /// <summary>The node's own files are in its data root, so that they share the faults of its disk.</summary>
    public static IEnumerable<BindFolder> Of(LabRecord lab, LabPaths node)
    {
        if (!lab.SeparateDisks)
        {
            return lab.Folders;
        }

        string[] own = ["/dev", "/proc", "/sys", node.Socket, node.Data, node.Run, MountTable.RealPath(node.Data)];
        return
        [
            .. lab.Folders,
            new(Directory.CreateDirectory(Path.Combine(node.Data, "machine")).FullName, "/", IsReadOnly: false),
            .. own.Distinct().Select(path => new BindFolder(path, path, IsReadOnly: false)),
            .. OfSystem.Where(Path.Exists).Select(path => new BindFolder(path, path, IsReadOnly: true)),
        ];
    }
}
