using System.Net.NetworkInformation;
using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Linux;
using Swarm.Networking.Netlink;

namespace Swarm.Lab.Network;

/// <summary>
/// Manages the lab's network: a bridge in its own namespace, connected to each node's namespace by a veth pair. It does
/// not touch the machine's own network. Deleting a namespace also deletes its links.
/// </summary>
internal sealed class Fabric(LabHost host, string lab)
{
    public const string BridgeName = "fabric";
    public const string NodeLink = "eth0";
    private const int Mtu = 1500;

    /// <summary>A bridge that stays down. Its ports keep their carrier, and pass nothing. No node can have this name.</summary>
    private const string SilentBridge = "_silent";

    public string FabricFile => NamespaceFile($"swarm-{lab}-fabric");

    public bool Exists => NetworkNamespace.IsNamespace(FabricFile);

    public static string NamespaceFile(string name) => Path.Combine(MountTable.NamespaceFolder, name);

    /// <summary>Creates the namespace and its bridge.</summary>
    public void Build(int index)
    {
        if (UserSession.Current is null)
        {
            NamespaceDirectory.Prepare(MountTable.NamespaceFolder);
        }

        using var netns = NetworkNamespace.Create(FabricFile);
        using var route = RouteSocket.In(netns);
        route.SetUp("lo");

        // Without an address of its own, a bridge takes that of a port, and changes it when that node fails.
        route.AddBridge(
            BridgeName,
            new PhysicalAddress(AddressPlan.HardwareAddress(index, AddressPlan.Fabric(index).GetAddressBytes()[^1]))
        );
        route.AddAddress(BridgeName, AddressPlan.Fabric(index), AddressPlan.PrefixLength);
        route.SetUp(BridgeName);
    }

    /// <summary>
    /// Creates a new network namespace for a node and connects it to the bridge, as when a machine is switched on.
    /// </summary>
    public void Attach(LabRecord record, NodeRecord node)
    {
        var file = NamespaceFile(host.Paths(lab, node.Name).Namespace);
        Detach(node.Name);
        using var netns = NetworkNamespace.Create(file);
        using var fabricNetns = NetworkNamespace.Open(FabricFile);
        using (var fabric = RouteSocket.In(fabricNetns))
        {
            var bridge = fabric.FindLink(BridgeName)
                ?? throw new LabException($"the bridge of lab {lab} is missing: take the lab down and create it again");
            var mac = new PhysicalAddress(AddressPlan.HardwareAddress(record.Index, node.Host));
            fabric.AddVeth(new VethPair(node.Name, bridge.Index, Mtu, NodeLink, mac), netns);
            fabric.SetUp(node.Name);
        }

        using var inside = RouteSocket.In(netns);
        inside.SetUp("lo");
        inside.AddAddress(NodeLink, AddressPlan.Node(record, node), AddressPlan.PrefixLength);
        inside.SetUp(NodeLink);
        ApplyRules(record, node.Name);
        ApplyRelay(record, node.Name);
        InternetGateway.Route(netns, record.Internet);
        if (record.KernelDelay > TimeSpan.Zero)
        {
            Delay.Set(netns, record.KernelDelay);
        }
    }

    public void ApplyInternet(LabRecord record, string node)
    {
        using var netns = NetworkNamespace.Open(NamespaceFile(host.Paths(lab, node).Namespace));
        InternetGateway.Route(netns, record.Internet);
    }

    public void ApplyDelay(LabRecord record, string node)
    {
        using var netns = NetworkNamespace.Open(NamespaceFile(host.Paths(lab, node).Namespace));
        Delay.Set(netns, record.KernelDelay);
    }

    /// <summary>
    /// Makes a node send its packets over imperfect links to the <see cref="PacketRelay"/>: the neighbour entry of the other
    /// node gets the relay's hardware address. Packets of other links do not pass the relay.
    /// </summary>
    public void ApplyRelay(LabRecord record, string node)
    {
        using var netns = NetworkNamespace.Open(NamespaceFile(host.Paths(lab, node).Namespace));
        using var route = RouteSocket.In(netns);
        var link = route.FindLink(NodeLink)?.Index ?? throw new LabException($"{node} has no link {NodeLink}: restart the node");
        var wanted = record
            .Nodes.Where(other => record.Relay is not null && other.Name != node && record.Quality(node, other.Name) != default)
            .Select(other => new LinkEntry(
                LinkEntryKind.Neighbour,
                link,
                new PhysicalAddress(AddressPlan.RelayedAddress(record.Index, other.Host)),
                AddressPlan.Node(record, other)
            ))
            .ToList();
        route.Remove([.. route.Entries(link).Where(e => e.Kind == LinkEntryKind.Neighbour).Except(wanted)]);
        route.Put(wanted);
    }

    /// <summary>Stops or continues the traffic of a node without a change that its kernel could notice. Idempotent.</summary>
    public void SetSilent(string node, bool isSilent)
    {
        if (!Exists)
        {
            return;
        }

        using var fabricNetns = NetworkNamespace.Open(FabricFile);
        using var fabric = RouteSocket.In(fabricNetns);
        if (isSilent && fabric.FindLink(SilentBridge) is null)
        {
            fabric.AddBridge(SilentBridge);
        }

        if (fabric.FindLink(node) is not null)
        {
            fabric.SetMaster(node, isSilent ? SilentBridge : BridgeName);
        }
    }

    /// <summary>Deletes the node's link, so that nothing more leaves it. Idempotent.</summary>
    public void Unplug(string node)
    {
        if (Exists)
        {
            using var fabricNetns = NetworkNamespace.Open(FabricFile);
            using var fabric = RouteSocket.In(fabricNetns);
            fabric.TryDeleteLink(node);
        }
    }

    /// <summary>Deletes the node's link and namespace. Idempotent.</summary>
    public void Detach(string node)
    {
        // Otherwise the link would exist until the namespace's last process exits, but its name must be free at once.
        Unplug(node);
        NetworkNamespace.Delete(NamespaceFile(host.Paths(lab, node).Namespace));
    }

    /// <summary>Deletes the namespace and ends its processes, such as those that simulate links and forward ports.</summary>
    public void Remove()
    {
        if (MountTable.NamespaceAt(Path.GetFileName(FabricFile)) is { } space)
        {
            using var inside = HeldProcesses.Of(
                ProcFs.All().Where(p => !p.Dead && ProcFs.NetworkNamespace(p.Identity.Pid) == space).Select(p => p.Identity)
            );
            inside.Kill();
        }

        NetworkNamespace.Delete(FabricFile);
    }

    /// <exception cref="LabException">nft rejects the rules.</exception>
    public void ApplyRules(LabRecord record, string node)
    {
        var rules = Partition.Rules(record, node);
        using var netns = NetworkNamespace.Open(NamespaceFile(host.Paths(lab, node).Namespace));
        var call = new ProgramCall("nft", "-f", "-") { Input = rules, Start = netns.Start };
        if (call.Run().Failure is { } error)
        {
            throw new LabException($"cannot apply the network rules of {node}: {error}");
        }
    }
}
