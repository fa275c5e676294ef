using System.Runtime.InteropServices;
using Swarm.Lab.Network;
using Swarm.Lab.Processes;
using Swarm.Linux;

namespace Swarm.Lab.Nodes;

/// <summary>
/// Replaces this process with another program (execve(2)), optionally in a node's network. The program is attached
/// directly to the terminal.
/// </summary>
public static unsafe partial class NodeShell
{
    private const int CloneNewUts = 0x04000000;

    /// <inheritdoc cref="Lab.EnterShell"/>
    /// <param name="hosts">The file that the command sees as /etc/hosts.</param>
    internal static void Enter(LabPaths paths, string node, string hosts, IReadOnlyList<string> command)
    {
        var file = Fabric.NamespaceFile(paths.Namespace);
        if (!NetworkNamespace.IsNamespace(file))
        {
            throw new LabException($"node {node} is off: switch it on with 'swarm lab restart {node}'");
        }

        Environment.SetEnvironmentVariable("DOCKER_HOST", paths.DockerHost);
        LabNamespaces.RememberMounts();
        using var netns = NetworkNamespace.Open(file);
        netns.Run(() =>
        {
            // execve keeps only the calling thread, with its namespaces.
            if (unshare(CloneNewUts) != 0 || sethostname(node, (nuint)node.Length) != 0)
            {
                throw new LabException($"cannot set the host name: {Marshal.GetLastPInvokeErrorMessage()}");
            }

            MountNamespace.Enter();
            MountNamespace.BindFile(hosts, HostNames.MachineFile);
            Replace(command.Count > 0 ? ["/usr/bin/env", "--", .. command] : ["/bin/bash", "-i"]);
        });
    }

    /// <summary>Replaces this process with a command. Returns only by throwing.</summary>
    public static void Replace(IReadOnlyList<string> command)
    {
        throw new LabException($"cannot run {command[0]}: {ChildProcess.Replace(command)}");
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int unshare(int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int sethostname(string name, nuint length);
}
