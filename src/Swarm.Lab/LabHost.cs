using Swarm.Lab.Processes;

namespace Swarm.Lab;

/// <summary>Directories of the labs on this machine, and its clock. Tests use their own directories.</summary>
/// <param name="DataRoot">
/// Directory of the data that survives a power cut. It contains one directory per lab, with one per node.
/// </param>
/// <param name="RunRoot">
/// Directory of the data that does not survive a power cut: sockets and the engines' runtime state.
/// </param>
public sealed record LabHost(string DataRoot, string RunRoot, TimeProvider Time)
{
    public static LabHost Default(TimeProvider time) => UserSession.Current?.Host(time) ?? OfRoot(time);

    /// <summary>Returns where root's labs are, also inside the session of another user.</summary>
    public static LabHost OfRoot(TimeProvider time) => new("/var/lib/swarm/labs", "/run/swarm/labs", time);

    public string LabData(string lab) => Path.Combine(DataRoot, lab);

    public string LabRun(string lab) => Path.Combine(RunRoot, lab);

    public string StateFile(string lab) => Path.Combine(LabData(lab), "lab.json");

    /// <summary>Folder of the images that this machine pulled for its labs. No lab can have this name.</summary>
    public string ImageCache => Path.Combine(DataRoot, ".images");

    /// <summary>Folder of the <see cref="Swarm.Images.Layers.SharedLayers"/>.</summary>
    internal string Layers => Path.Combine(DataRoot, ".layers");

    /// <summary>Folder of each <see cref="Linux.TaskHold"/>. It is outside the labs' folders, which a node may not see.</summary>
    public string Holds => Path.Combine(RunRoot, ".holds");

    /// <summary>Socket at which this machine serves images to the nodes of a lab.</summary>
    public string ImageSocket(string lab) => Path.Combine(LabRun(lab), "images.sock");

    public LabPaths Paths(string lab, string node) =>
        new(
            Data: Path.Combine(LabData(lab), node, "data"),
            Log: Path.Combine(LabData(lab), node, "daemon.log"),
            Run: Path.Combine(LabRun(lab), node),
            Socket: Path.Combine(LabRun(lab), node, "swarm.sock"),
            CgroupParent: $"swarm-{lab}/{node}",
            Namespace: $"swarm-{lab}-{node}"
        );
}

/// <summary>Paths and names of one node's resources on this machine.</summary>
/// <param name="CgroupParent">Relative to the root of every cgroup hierarchy, without a leading slash.</param>
/// <param name="Namespace">Name of the network namespace, as `ip netns` lists it.</param>
public sealed record LabPaths(string Data, string Log, string Run, string Socket, string CgroupParent, string Namespace)
{
    public string DockerHost => "unix://" + Socket;

    /// <summary>File with the offset of the daemon's clock, if the lab has adjustable clocks.</summary>
    public string Clock => Path.Combine(Home, "clock");

    /// <summary>The node's directory, which contains its data and its log.</summary>
    public string Home => Path.GetDirectoryName(Log)!;
}
