using System.Net;
using Swarm.Lab.Processes;
using Swarm.Linux;
using Swarm.Networking.Netlink;

namespace Swarm.Lab.Network;

/// <summary>
/// Starts, finds and ends the slirp4netns(1) of a lab. It is a port of the lab's bridge, and turns the packets that it gets into
/// ordinary connections of this machine. It sends no packet of one node to another (docs/decisions/0095-labs-and-the-outside.md).
/// </summary>
public sealed class InternetGateway(LabHost host, string lab)
{
    private const string Program = "slirp4netns";

    /// <summary>Has a dot, so that no node has this name.</summary>
    private const string LinkName = "to.internet";

    /// <summary>
    /// The gateway's network, in which it takes fixed addresses. No lab has this index, so without a route, a request for a name fails
    /// at once.
    /// </summary>
    public const string Network = "10.77.255.0/24";

    private static readonly IPAddress Address = IPAddress.Parse("10.77.255.2");

    /// <summary>Forwards requests to the name server of this machine, also to one on its loopback.</summary>
    public static IPAddress NameServer { get; } = IPAddress.Parse("10.77.255.3");

    private string FabricFile => new Fabric(host, lab).FabricFile;

    private string[] Arguments =>
        [$"--cidr={Network}", "--disable-host-loopback", $"--ready-fd={Readiness.Descriptor}", "--netns-type=path", FabricFile, LinkName];

    public bool IsRunning => ProcFs.WithArguments(Arguments).Any();

    /// <summary>Returns the path of the program, or null if it is not installed.</summary>
    public static string? Find() =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':', StringSplitOptions.RemoveEmptyEntries)
            .Select(folder => Path.Combine(folder, Program))
            .FirstOrDefault(File.Exists);

    /// <summary>Returns the path of the program.</summary>
    /// <exception cref="MissingSupportException">This machine lacks the program or TAP interfaces.</exception>
    public static string Require()
    {
        if (Find() is not { } path)
        {
            throw new MissingSupportException($"a lab needs the program {Program} to reach the internet: install the package {Program}");
        }

        if (TunDevice.Problem is { } problem)
        {
            throw new MissingSupportException($"a lab cannot reach the internet on this machine: {problem}");
        }

        return path;
    }

    /// <summary>Starts the program unless it is running, and connects it to the bridge.</summary>
    /// <exception cref="LabException">The program does not start.</exception>
    public void Start()
    {
        if (!IsRunning)
        {
            DetachedProcess.StartReady([Require(), .. Arguments], Path.Combine(host.LabData(lab), "internet.log"), []);
        }

        using var fabric = NetworkNamespace.Open(FabricFile);
        using var route = RouteSocket.In(fabric);
        route.SetMaster(LinkName, Fabric.BridgeName);
        route.SetUp(LinkName);
    }

    public void End()
    {
        using var found = HeldProcesses.Of(ProcFs.WithArguments(Arguments));
        found.Kill();
    }

    /// <summary>Adds or removes a node's default route. Idempotent.</summary>
    public static void Route(NetworkNamespace node, bool isOn)
    {
        using var socket = RouteSocket.In(node);
        var own = new IPNetwork(Address, 32);
        var routes = socket.Routes();
        Set(routes.Any(route => route.Destination == own), own, null);
        Set(routes.Any(route => Address.Equals(route.Gateway)), null, Address);

        void Set(bool exists, IPNetwork? destination, IPAddress? gateway)
        {
            if (isOn && !exists)
            {
                socket.AddRoute(destination, gateway, Fabric.NodeLink);
            }
            else if (exists && !isOn)
            {
                socket.DeleteRoute(destination, gateway, Fabric.NodeLink);
            }
        }
    }
}
