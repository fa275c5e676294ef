using System.Net.Sockets;
using Swarm.Linux;

namespace Swarm.Lab.Nodes;

/// <summary>The API socket of a node. It is all that a user sees of a lab that they created through sudo.</summary>
public sealed record NodeSocket(string Lab, string Node, LabPaths Paths)
{
    private const UnixFileMode Listable = (UnixFileMode)0b000_101_101;

    /// <summary>Gives a socket to a user, and not to their group, which may have other members.</summary>
    public static void Grant(LabHost host, LabPaths node, uint user)
    {
        // An earlier version may have created these under a strict umask.
        foreach (var folder in (string[])[Path.GetDirectoryName(host.RunRoot)!, host.RunRoot])
        {
            File.SetUnixFileMode(folder, File.GetUnixFileMode(folder) | Listable);
        }

        FileOwner.Set(node.Socket, (user, 0));
    }

    /// <summary>Returns the sockets that this process may use: the lab that was started last comes first, and its managers.</summary>
    public static List<NodeSocket> Usable(LabHost host) =>
        [
            .. from lab in Folders(host.RunRoot)
            from node in Folders(lab.FullName)
            let paths = host.Paths(lab.Name, node.Name)
            where FileDescriptors.IsWritable(paths.Socket)
            orderby lab.LastWriteTimeUtc descending, node.Name
            select new NodeSocket(lab.Name, node.Name, paths),
        ];

    /// <summary>Returns false for the socket that a killed daemon has left.</summary>
    public bool IsListening()
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { Blocking = false };
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(Paths.Socket));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static DirectoryInfo[] Folders(string parent)
    {
        try
        {
            return new DirectoryInfo(parent).GetDirectories();
        }
        catch (Exception e) when (e is DirectoryNotFoundException or UnauthorizedAccessException)
        {
            return []; // there is no such lab, or it is not for this user
        }
    }
}
