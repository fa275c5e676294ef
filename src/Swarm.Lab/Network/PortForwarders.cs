using System.Net;
using System.Net.Sockets;
using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab.Network;

/// <summary>
/// Starts, finds and ends the <see cref="PortForwarder"/> of each published port. They are found by their command lines, so
/// a crashed command leaves none that the next one does not find.
/// </summary>
internal sealed class PortForwarders(LabHost host, string lab)
{
    private const string Command = "forward";

    private string Log => Path.Combine(host.LabData(lab), "ports.log");

    /// <summary>Checks that the port is free on this machine.</summary>
    /// <exception cref="LabException">The port is in use, or this process may not use it.</exception>
    public void Check(PublishedPort port) => Listen(port).Dispose();

    /// <summary>Starts the forwarder of a port. Does nothing if it is running.</summary>
    /// <exception cref="LabException">The port is in use, or the process does not start.</exception>
    public void Start(LabRecord record, PublishedPort port)
    {
        if (Find(port).Any())
        {
            return;
        }

        using var listener = Listen(port);
        using var space = NetworkNamespace.Open(Fabric.NamespaceFile($"swarm-{lab}-fabric"));
        DetachedProcess.StartReady(
            [record.Binary, "lab", Command, host.DataRoot, host.RunRoot, lab, port.ToString()],
            Log,
            space,
            "forwarder",
            (int)listener.Handle
        );
    }

    public bool IsRunning(PublishedPort port) => Find(port).Any();

    /// <summary>Ends the forwarder of a port and its connections.</summary>
    public void End(PublishedPort port)
    {
        using var found = HeldProcesses.Of(Find(port));
        found.Kill();
    }

    private IEnumerable<ProcessIdentity> Find(PublishedPort port) =>
        ProcFs.WithArguments(["lab", Command, host.DataRoot, host.RunRoot, lab, port.ToString()]);

    private Socket Listen(PublishedPort port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port.Port));
            socket.Listen();
            return socket;
        }
        catch (SocketException e)
        {
            socket.Dispose();
            var store = new LabStore(host);
            var user = store
                .Names()
                .Where(other => other != lab)
                .Select(store.Find)
                .FirstOrDefault(other => other?.Ports.Any(p => p.Port == port.Port) == true);
            throw new LabException(
                $"cannot publish port {port.Port} of this machine: {e.Message}{(user is null ? "" : $" by lab {user.Name}")}",
                e
            );
        }
    }
}
