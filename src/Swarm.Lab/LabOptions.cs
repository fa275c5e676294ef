using Swarm.Engine.Configuration;

namespace Swarm.Lab;

/// <summary>Options of `lab up`.</summary>
public sealed record LabOptions
{
    public const string DefaultName = "lab";
    public string Name { get; init; } = DefaultName;

    /// <summary>Number of managers, named m1, m2 and so on. At least one.</summary>
    public int Managers { get; init; } = 3;

    /// <summary>Number of workers, named w1, w2 and so on.</summary>
    public int Workers { get; init; } = 2;

    /// <summary>
    /// Names of the managers, followed by those of the workers. If empty, they are m1, m2 and so on, and w1, w2 and so on.
    /// </summary>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>Leaves the nodes in no cluster. The roles then only give them their names.</summary>
    public bool Unjoined { get; init; }

    /// <summary>Processors and memory of each node. If null, it has those of this machine.</summary>
    public State.NodeSize? Size { get; init; }

    /// <summary>Sizes of nodes that do not have <see cref="Size"/>, by node name.</summary>
    public IReadOnlyDictionary<string, State.NodeSize> Sizes { get; init; } = new Dictionary<string, State.NodeSize>();

    /// <summary>Executable of the daemons. It must stay at this path as long as the lab exists.</summary>
    public required string Binary { get; init; }

    /// <summary>
    /// Executables of nodes that do not use <see cref="Binary"/>, by node name, for clusters of mixed versions.
    /// </summary>
    public IReadOnlyDictionary<string, string> Binaries { get; init; } = System.Collections.Frozen.FrozenDictionary<string, string>.Empty;

    /// <summary>
    /// Statically linked busybox from which the image busybox:latest is built. If null, no image is loaded.
    /// </summary>
    public string? Busybox { get; init; } = FindBusybox();

    /// <summary>
    /// Size in bytes of each node's virtual disk (a sparse file), which disk faults require. If null, nodes use plain
    /// directories. A lab with virtual disks can have at most 16 nodes.
    /// </summary>
    public long? DiskBytes { get; init; }

    /// <summary>Makes the clocks of the nodes' daemons adjustable, which requires libfaketime.</summary>
    public bool Clocks { get; init; }

    /// <summary>Ports of this machine that lead into the lab.</summary>
    public IReadOnlyList<Network.PublishedPort> Ports { get; init; } = [];

    /// <summary>Folders of this machine that bind mounts on all nodes find at another path.</summary>
    public IReadOnlyList<BindFolder> Folders { get; init; } = [];

    /// <summary>Whether bind mounts find files of their node alone, as on servers, instead of those of this machine.</summary>
    public bool SeparateDisks { get; init; }

    /// <summary>Keeps the nodes from pulling images through this machine, so that nothing leaves the lab.</summary>
    public bool Offline { get; init; }

    /// <summary>Lets nodes and containers reach what this machine reaches, except its loopback. Requires slirp4netns.</summary>
    public bool Internet { get; init; }

    /// <summary>Keeps a lab that failed to start, with its logs.</summary>
    public bool KeepOnFailure { get; init; }

    /// <summary>The swarm program that takes the lab down when this process has ended, or null if the lab stays.</summary>
    public string? Sweeper { get; init; }

    /// <inheritdoc cref="State.LabRecord.SudoUser"/>
    public uint? SudoUser { get; init; }

    /// <inheritdoc cref="State.LabRecord.TinyThresholds"/>
    public long? TinyThresholds { get; init; } = Model.Thresholds.Current.Seed;

    /// <inheritdoc cref="State.LabRecord.SharesLayers"/>
    public bool SharesLayers { get; init; }

    /// <exception cref="LabException">An option is invalid.</exception>
    public LabOptions Checked()
    {
        LabName.Lab(Name);
        if (Managers < 1)
        {
            throw new LabException("a lab needs at least one manager: --managers 1 or more. For nodes in no cluster, use --unjoined");
        }

        if (Workers < 0 || Managers + Workers > Network.AddressPlan.LastHost - Network.AddressPlan.FirstHost + 1)
        {
            throw new LabException(
                $"a lab cannot have {Managers} managers and {Workers} workers: "
                    + $"at most {Network.AddressPlan.LastHost - Network.AddressPlan.FirstHost + 1} nodes"
            );
        }

        if (Offline && Internet)
        {
            throw new LabException("a lab cannot be offline and reach the internet: choose one of them");
        }

        Lab.RequireDistinct(Ports);
        if (Folders.FirstOrDefault(f => !Directory.Exists(f.Folder)) is { } folder)
        {
            throw new LabException($"{folder.Folder} is not a folder of this machine");
        }

        if (Nodes.Count > 0 && (Nodes.Count != Managers + Workers || Nodes.Distinct().Count() != Nodes.Count))
        {
            throw new LabException($"the lab needs {Managers + Workers} nodes with different names, not {string.Join(", ", Nodes)}");
        }

        foreach (var name in Nodes)
        {
            LabName.Node(name);
        }

        foreach (var size in Sizes.Values.Append(Size))
        {
            size?.Checked();
        }

        CheckDisks(DiskBytes, Managers + Workers);
        if (Binaries.Values.Prepend(Binary).FirstOrDefault(binary => !File.Exists(binary)) is { } missing)
        {
            throw new LabException($"{missing} does not exist: build it with ./swarm");
        }

        if (Busybox is not null && !File.Exists(Busybox))
        {
            throw new LabException(
                $"{Busybox} does not exist: install the package busybox-static, or busybox on Fedora, and from EPEL on Red Hat"
            );
        }

        return this;
    }

    /// <summary>Returns the first busybox in Debian's place, in the PATH or in Fedora's place, or else Debian's path.</summary>
    public static string FindBusybox()
    {
        string[] folders = ["/bin", .. (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Where(Path.IsPathRooted), "/usr/sbin"];
        var paths = Array.ConvertAll(folders, folder => Path.Combine(folder, "busybox"));
        return Array.Find(paths, File.Exists) ?? paths[0];
    }

    internal static void CheckDisks(long? bytes, int nodes)
    {
        if (bytes is < Disks.NodeDisk.MinBytes or > Disks.NodeDisk.MaxBytes)
        {
            throw new LabException(
                $"invalid disk size of {bytes} bytes: must be {Disks.NodeDisk.MinBytes >> 20} MiB to {Disks.NodeDisk.MaxBytes >> 30} GiB"
            );
        }

        if (bytes is not null && nodes > Disks.NodeDisk.MaxPerLab)
        {
            throw new LabException($"a lab with virtual disks can have at most {Disks.NodeDisk.MaxPerLab} nodes, not {nodes}");
        }
    }
}
