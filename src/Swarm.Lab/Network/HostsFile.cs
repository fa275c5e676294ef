using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab.Network;

/// <summary>The hosts(5) file with the names of a lab's nodes, which their daemons and shells use.</summary>
internal static class HostsFile
{
    /// <summary>Writes the file in place, because shells have it mounted. Returns its path.</summary>
    public static string Write(LabHost host, LabRecord lab)
    {
        var path = Path.Combine(Directory.CreateDirectory(host.LabRun(lab.Name)).FullName, "hosts.txt");
        var content = System.Text.Encoding.UTF8.GetBytes(
            HostNames.FileOf(lab.Nodes.Select(node => (node.Name, AddressPlan.Node(lab, node))))
        );
        using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, content, 0);
        RandomAccess.SetLength(file, content.Length);
        return path;
    }
}
