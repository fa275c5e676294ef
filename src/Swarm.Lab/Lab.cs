using System.Net;
using Swarm.Api.Client;
using Swarm.Lab.Disks;
using Swarm.Lab.Network;
using Swarm.Lab.Nodes;
using Swarm.Lab.Processes;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab;

/// <summary>
/// Runs a cluster of several nodes on this machine. Each node is a daemon in its own network namespace, with its own
/// data, runtime state and cgroups. All state is in the lab's record and in the kernel, so every method also works from
/// a new process. Requires root.
/// </summary>
public sealed partial class Lab
{
    private readonly LabStore _store;
    private readonly Fabric _fabric;
    private readonly RelayProcess _relay;
    private readonly PortForwarders _forwarders;
    private readonly ImageProcess _images;
    private readonly InternetGateway _gateway;

    private Lab(LabHost host, string name)
    {
        Host = host;
        _store = new LabStore(host);
        _fabric = new Fabric(host, name);
        _relay = new RelayProcess(host, name);
        _forwarders = new PortForwarders(host, name);
        _images = new ImageProcess(host, name);
        _gateway = new InternetGateway(host, name);
        Name = name;
    }

    public string Name { get; }

    public LabHost Host { get; }

    /// <summary>The current record, read from disk.</summary>
    public LabRecord Record => _store.Get(Name);

    /// <exception cref="LabException">The lab does not exist.</exception>
    public static Lab Open(LabHost host, string name)
    {
        var lab = new Lab(host, LabName.Lab(name));
        _ = lab.Record;
        return lab;
    }

    public static IReadOnlyList<string> Names(LabHost host) => new LabStore(host).Names();

    /// <summary>Returns the name of the lab that was created or selected last, or null if there is none.</summary>
    public static string? Current(LabHost host) => new LabStore(host).Current;

    /// <summary>Makes this lab the current one.</summary>
    public async Task SelectAsync(CancellationToken cancellation)
    {
        using var all = await LabLock.TakeAsync(Host, "", cancellation);
        _store.Select(Name);
    }

    public LabPaths Paths(string node) => Host.Paths(Name, Record.Node(node).Name);

    public IPAddress Address(string node)
    {
        var record = Record;
        return AddressPlan.Node(record, record.Node(node));
    }

    /// <summary>
    /// Path of the network namespace that connects the nodes. A process in it can reach all nodes without being part of
    /// one.
    /// </summary>
    public string OutsideNamespace => _fabric.FabricFile;

    /// <summary>Whether this process runs in one of the lab's networks, and so reaches the nodes' addresses.</summary>
    public bool IsInside
    {
        get
        {
            var own = ProcFs.NetworkNamespace(Environment.ProcessId);
            return Record
                .Nodes.Select(node => Host.Paths(Name, node.Name).Namespace)
                .Append(Path.GetFileName(OutsideNamespace))
                .Any(space => MountTable.NamespaceAt(space) == own);
        }
    }

    /// <summary>
    /// Returns a message if an address belongs to a lab whose network this process is not in, or else null. A connection
    /// to it would leave this machine by its default route.
    /// </summary>
    public static string? WhyUnreachable(LabHost host, string address)
    {
        if (!IPAddress.TryParse(address, out var ip) || !FileDescriptors.IsWritable(host.DataRoot)) // only its owner can read records
        {
            return null;
        }

        var store = new LabStore(host);
        var lab = store.Names().Select(store.Find).OfType<LabRecord>().FirstOrDefault(lab => AddressPlan.Contains(lab, ip));
        return lab is null || new Lab(host, lab.Name).IsInside
            ? null
            : $"{ip} exists only in the network of lab {lab.Name}: select a node with 'swarm lab use {lab.Name}', "
                + $"or reach a port with 'swarm lab publish {lab.Name} PORT'";
    }

    public EngineEndpoint Endpoint(string node) => EngineEndpoint.Parse(Paths(node).DockerHost);

    /// <summary>Creates a client for a node's daemon. It works from outside the node's network.</summary>
    public EngineClient Connect(string node) => new(Endpoint(node));

    public NodeCondition Condition(string node)
    {
        var record = Record;
        return Machine(record, record.Node(node)).Condition;
    }

    public DiskState Disk(string node)
    {
        var record = Record;
        return Machine(record, record.Node(node)).DiskState;
    }

    /// <summary>Returns each node with the role with which it was created. <see cref="SurveyAsync"/> knows the present one.</summary>
    public IReadOnlyList<NodeEndpoint> Endpoints()
    {
        var record = Record;
        return
        [
            .. record.Nodes.Select(n => new NodeEndpoint(
                n.Name,
                n.Role.ToString().ToLowerInvariant(),
                AddressPlan.Node(record, n).ToString(),
                Host.Paths(Name, n.Name).DockerHost
            )),
        ];
    }

    /// <summary>Returns the running processes of a node: daemon, shims and containers.</summary>
    public IReadOnlyList<Processes.ProcessEntry> Processes(string node)
    {
        var record = Record;
        return Machine(record, record.Node(node)).Members();
    }

    /// <summary>Returns the names of the nodes whose daemon is running, first those that were created as managers.</summary>
    public IReadOnlyList<string> Running()
    {
        var record = Record;
        return [.. record.Nodes.OrderBy(n => n.Role).Where(n => Machine(record, n).Condition == NodeCondition.Running).Select(n => n.Name)];
    }

    /// <summary>Replaces this process with a command in a node's network, or with a shell. Returns only by throwing.</summary>
    /// <exception cref="LabException">The node is off, or the program does not exist.</exception>
    public void EnterShell(string node, IReadOnlyList<string> command) =>
        NodeShell.Enter(Paths(node), node, HostsFile.Write(Host, Record), command);

    private NodeMachine Machine(LabRecord record, NodeRecord node) => new(Host, record, node);

    /// <summary>Runs a change on the current record while holding the lab's lock.</summary>
    private async Task<T> ChangeAsync<T>(Func<LabRecord, Task<T>> change, CancellationToken cancellation)
    {
        using var held = await LabLock.TakeAsync(Host, Name, cancellation);
        return await change(_store.Get(Name));
    }

    private Task ChangeAsync(Func<LabRecord, Task> change, CancellationToken cancellation) =>
        ChangeAsync(
            async record =>
            {
                await change(record);
                return true;
            },
            cancellation
        );
}
