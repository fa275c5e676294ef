namespace Swarm.Cli.Backups;

/// <summary>Says whose volume a backup has: `HOST--HOLDER--OWNER[.DATA]`. A host name alone is not unique.</summary>
/// <param name="Host">The host name of the node that had the data.</param>
/// <param name="Holder">The start of the node's id, `service` for a volume that moves with its task, or `engine` outside a cluster.</param>
/// <param name="Owner">The start of the cluster's id, or of the engine's outside a cluster.</param>
internal sealed record VolumeOrigin(string Host, string Holder, string Owner)
{
    private const string Separator = "--";
    private const string Service = "service";
    private const string Engine = "engine";
    private const int NodeIdLength = 6;
    private const int OwnerLength = 12;
    private const int DataLength = 6;

    /// <summary>The start of the identity of a service's data, or empty. Backups of other data never count for --keep.</summary>
    public string Data { get; private init; } = "";

    public bool IsOfService => Holder == Service;

    private string Suffix => Data.Length > 0 ? "." + Data : "";

    /// <summary>Is equal for all backups of one volume, wherever its data was.</summary>
    public string Series => IsOfService ? Holder + Separator + Owner + Suffix : ToString();

    public static VolumeOrigin OfNode(string host, string nodeId, string clusterId) =>
        new(HostOf(host), Start(nodeId, NodeIdLength), Start(clusterId, OwnerLength));

    public static VolumeOrigin OfEngine(string host, string engineId) => new(HostOf(host), Engine, Start(engineId, OwnerLength));

    /// <summary>Returns <c>null</c> for the origin of a cluster's state, and for the bare host name in older backups.</summary>
    public static VolumeOrigin? TryParse(string text) =>
        text.Split(Separator) is [_, .., var holder, var last] parts && last.Split('.', 2) is [{ Length: OwnerLength } owner, .. var data]
            ? new VolumeOrigin(string.Join(Separator, parts[..^2]), holder, owner) { Data = string.Concat(data) }
            : null;

    /// <summary>Returns the origin of a volume of the same cluster that moves between nodes, and is now on this host.</summary>
    public VolumeOrigin OfServiceOn(string host, string dataId = "") =>
        new(HostOf(host), Service, Owner) { Data = Start(dataId, DataLength) };

    /// <summary>Returns whether a copy of a volume with the same name may be the data of this series.</summary>
    public bool Fits(string nodeId, string? dataId) =>
        IsOfService
            ? string.IsNullOrEmpty(dataId) || dataId.StartsWith(Data, StringComparison.Ordinal)
            : Start(nodeId, NodeIdLength) == Holder;

    public override string ToString() => string.Join(Separator, Host, Holder, Owner) + Suffix;

    /// <summary>A hyphen at the end would run into the separator.</summary>
    private static string HostOf(string name) => BackupName.OriginOf(name).TrimEnd('-');

    private static string Start(string id, int length) => string.Concat(id.Where(char.IsAsciiLetterOrDigit).Take(length));
}
