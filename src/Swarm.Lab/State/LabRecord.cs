using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Swarm.Engine.Configuration;
using Swarm.Lab.Disks;
using Swarm.Lab.Network;
using Swarm.Lab.Processes;

namespace Swarm.Lab.State;

/// <summary>
/// State of a lab that is stored between commands. Live state, such as whether a daemon is running or paused, is read
/// from the kernel instead.
/// </summary>
public sealed record LabRecord
{
    public required string Name { get; init; }

    /// <summary>Third octet of the lab's addresses, 10.77.INDEX.x.</summary>
    public required int Index { get; init; }

    /// <summary>Absolute path of the daemons' executable.</summary>
    public required string Binary { get; init; }
    public required DateTimeOffset Created { get; init; }
    public ImmutableArray<NodeRecord> Nodes { get; init; } = [];

    /// <summary>
    /// Groups of node names from which <see cref="Cuts"/> were created. Empty if there are no cuts, or if they were
    /// specified individually.
    /// </summary>
    public ImmutableArray<ImmutableArray<string>> Partition { get; init; } = [];

    /// <summary>One-way cuts between nodes.</summary>
    public ImmutableArray<Cut> Cuts { get; init; } = [];

    /// <summary>Delay of each packet between nodes, except on <see cref="Links"/>.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>Links with a quality of their own.</summary>
    public ImmutableArray<ShapedLink> Links { get; init; } = [];

    /// <summary>
    /// The process that simulates the links, whether or not it is still running. Null if all links are perfect or the
    /// kernel delays packets.
    /// </summary>
    public ProcessIdentity? Relay { get; init; }

    /// <summary>Delay that the kernel adds to the packets of every node.</summary>
    [JsonIgnore]
    public TimeSpan KernelDelay => Relay is null ? Delay : TimeSpan.Zero;

    /// <summary>Ports of this machine that lead into the lab.</summary>
    public ImmutableArray<PublishedPort> Ports { get; init; } = [];

    /// <summary>Folders of this machine that containers find at another path.</summary>
    public ImmutableArray<BindFolder> Folders { get; init; } = [];

    /// <inheritdoc cref="LabOptions.SeparateDisks"/>
    public bool SeparateDisks { get; init; }

    /// <summary>Whether the nodes pull through this machine. Labs of older versions do not.</summary>
    public bool Online { get; init; }

    /// <summary>Whether the nodes have a route to the internet.</summary>
    public bool Internet { get; init; }

    /// <summary>ID of the user who created the lab through sudo, and owns the sockets of its nodes.</summary>
    [JsonInclude]
    internal uint? SudoUser { get; init; }

    /// <summary>The seed of the daemons' tiny thresholds, or null if they have the real ones.</summary>
    [JsonInclude]
    internal long? TinyThresholds { get; init; }

    /// <summary>Whether the nodes keep their extracted layers in a folder of this machine, which outlives the lab.</summary>
    [JsonInclude]
    internal bool SharesLayers { get; init; }

    /// <summary>The process with which the lab ends, or null if it stays until it is taken down.</summary>
    [JsonInclude]
    internal ProcessIdentity? Owner { get; init; }

    /// <summary>The nodes that have moved, by the last octets of the addresses at which the managers may still know them.</summary>
    [JsonInclude]
    internal ImmutableDictionary<int, string> FormerHosts { get; init; } = [];

    /// <summary>The snapshot to which the nodes have begun to return, while their files are a mixture. Otherwise null.</summary>
    [JsonInclude]
    internal string? Restoring { get; init; }

    /// <summary>Images that `lab load` put on the nodes: their names, and paths of archives.</summary>
    public ImmutableArray<string> Images { get; init; } = [];

    /// <summary>Stacks that the lab's file deployed.</summary>
    public ImmutableArray<LabStack> Stacks { get; init; } = [];

    /// <summary>Size in bytes of each node's virtual disk, or null if nodes use plain directories.</summary>
    public long? DiskBytes { get; init; }

    /// <summary>
    /// Path of the library that changes the daemons' clocks, or null if they use this machine's clock.
    /// </summary>
    public string? ClockLibrary { get; init; }

    /// <exception cref="LabException">The node does not exist.</exception>
    public NodeRecord Node(string name) =>
        Nodes.FirstOrDefault(n => n.Name == name)
        ?? throw new LabException($"lab {Name} has no node '{name}': it has {string.Join(", ", Nodes.Select(n => n.Name))}");

    /// <summary>A record of an older version has a partition, but not its cuts.</summary>
    public LabRecord Completed() => Cuts.IsEmpty ? this with { Cuts = Network.Partition.Cuts(Partition) } : this;

    /// <summary>Returns the quality of the link from one node to another.</summary>
    public LinkQuality Quality(string from, string to) =>
        Links.FirstOrDefault(link => link.From == from && link.To == to)?.Quality ?? new LinkQuality { Delay = Delay };

    /// <summary>Returns the record without a node and without the cuts and links that affect it.</summary>
    public LabRecord Without(NodeRecord node) =>
        this with
        {
            Nodes = Nodes.Remove(Node(node.Name)),
            FormerHosts = FormerHosts.RemoveRange(FormerHosts.Where(former => former.Value == node.Name).Select(former => former.Key)),
            Partition = [.. Partition.Select(group => group.Remove(node.Name)).Where(group => group.Length > 0)],
            Cuts = Cuts.RemoveAll(cut => cut.From == node.Name || cut.To == node.Name),
            Links = Links.RemoveAll(link => link.From == node.Name || link.To == node.Name),
        };

    public LabRecord With(NodeRecord node) => this with { Nodes = Nodes.Replace(Node(node.Name), node) };

    /// <summary>Returns the record with the nodes of an earlier one, all switched off, and with their faults and content.</summary>
    internal LabRecord WithNodesOf(LabRecord earlier) =>
        this with
        {
            Nodes = [.. earlier.Nodes.Select(node => node with { Daemon = null })],
            FormerHosts = earlier.FormerHosts,
            Partition = earlier.Partition,
            Cuts = earlier.Cuts,
            Delay = earlier.Delay,
            Links = earlier.Links,
            Images = earlier.Images,
            Stacks = earlier.Stacks,
        };

    /// <exception cref="LabException">The return to a snapshot was interrupted.</exception>
    internal void RequireWhole()
    {
        if (Restoring is { } snapshot)
        {
            throw new LabException($"lab {Name} has only partly returned to a snapshot: repeat 'swarm lab snapshot restore {snapshot}'");
        }
    }
}

/// <param name="File">Absolute path of the compose file.</param>
public sealed record LabStack(string Name, string File);

[JsonConverter(typeof(JsonStringEnumConverter<LabRole>))]
public enum LabRole
{
    Manager,
    Worker,
}

public sealed record NodeRecord
{
    public required string Name { get; init; }

    /// <summary>Role with which the node was created. Only its daemon and the managers know the present one.</summary>
    public required LabRole Role { get; init; }

    /// <summary>Fourth octet of the node's address.</summary>
    public required int Host { get; init; }

    /// <summary>The node's processors and memory, or null if it has those of this machine.</summary>
    public NodeSize? Size { get; init; }

    /// <summary>Absolute path of the daemon's executable, or null to use the lab's.</summary>
    public string? Binary { get; init; }

    /// <summary>Share of the packets from and to the node that are lost, from 0 to 1.</summary>
    public double Loss { get; init; }

    /// <summary>
    /// CPU limit of all the node's processes together, in percent of one processor. Null means no limit.
    /// </summary>
    public int? CpuPercent { get; init; }

    /// <summary>Limits of the node's disk. Null means no limit.</summary>
    public DiskSpeed? DiskSpeed { get; init; }

    /// <summary>
    /// Offset of the daemon's clock from this machine's clock. Positive if the daemon's clock is ahead.
    /// </summary>
    public TimeSpan ClockOffset { get; init; }

    /// <summary>The most recently started daemon, whether or not it is still running.</summary>
    public ProcessIdentity? Daemon { get; init; }
}

[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(LabRecord))]
[JsonSerializable(typeof(IReadOnlyList<NodeEndpoint>))]
public sealed partial class LabJson : JsonSerializerContext;
