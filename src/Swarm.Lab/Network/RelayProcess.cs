using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Linux;
using Swarm.Networking.Netlink;

namespace Swarm.Lab.Network;

/// <summary>Starts, configures and ends the lab's <see cref="PacketRelay"/>, a process in the fabric's namespace.</summary>
internal sealed class RelayProcess(LabHost host, string lab)
{
    private const string LinkName = "relay";

    /// <summary>
    /// Packets that the interface holds until the relay reads them. With the kernel's default of 1000, a busy machine would
    /// lose packets.
    /// </summary>
    private const string QueueLength = "10000";
    private static readonly TimeSpan ExitLimit = TimeSpan.FromSeconds(10);

    private string Table => Path.Combine(host.LabRun(lab), "links");

    private string Log => Path.Combine(host.LabData(lab), "relay.log");

    /// <summary>
    /// Applies the quality of the lab's links, and starts the relay if it is not running. Returns the running one.
    /// </summary>
    /// <exception cref="LabException">The relay does not start.</exception>
    public ProcessIdentity Configure(LabRecord record)
    {
        Directory.CreateDirectory(host.LabRun(lab));
        using (var table = new RelayTable(Table))
        {
            foreach (var from in record.Nodes)
            {
                foreach (var to in record.Nodes)
                {
                    table[(byte)from.Host, (byte)to.Host] = record.Quality(from.Name, to.Name);
                }
            }
        }

        return record.Relay is { } relay && ProcFs.Find(relay) is not null ? relay : Start(record.Binary);
    }

    public static void End(ProcessIdentity relay)
    {
        using var process = PidFd.Open(relay);
        process?.Signal(Signal.Kill);
        process?.WaitExit(ExitLimit);
    }

    private ProcessIdentity Start(string binary)
    {
        using var space = NetworkNamespace.Open(Fabric.NamespaceFile($"swarm-{lab}-fabric"));
        using var route = RouteSocket.In(space);
        route.TryDeleteLink(LinkName); // ends a relay that a crashed command did not record
        using var device = space.Run(() => TunDevice.Open(LinkName, isEthernet: true));
        var call = new ProgramCall("ip", "link", "set", "dev", LinkName, "txqueuelen", QueueLength) { Start = space.Start };
        if (call.Run().Failure is { } error)
        {
            throw new LabException($"ip cannot set the queue length of the relay's interface: {error}");
        }

        route.SetMaster(LinkName, Fabric.BridgeName);
        route.SetUp(LinkName);
        return DetachedProcess.StartReady([binary, "lab", "relay", Table], Log, space, LinkName, device.Descriptor);
    }
}
