using System.Text.Json.Serialization;

namespace Swarm.Api.Wire;

/// <summary>The response of GET /swarm/data.</summary>
/// <param name="Now">The manager's time.</param>
/// <param name="Index">The last entry of the Raft log that the manager has applied.</param>
/// <param name="RecoveredState">The last change that the survivor of the last recovery knew.</param>
/// <param name="Stranded">Describes the needed images and sent files of which no manager has all parts.</param>
/// <param name="OutsideImages">The images of services that the managers do not store.</param>
public sealed record DataList(
    DataEntry[] Data,
    string[] Stranded,
    string[] OutsideImages,
    DateTimeOffset Now,
    long Index,
    DateTimeOffset? ChangedAt,
    DateTimeOffset? RecoveredState
);

/// <summary>A piece of data on one node. The node is empty if none has it.</summary>
/// <param name="Remains">What outlives that node: current, file server, standby, old copy, backup or nothing.</param>
/// <param name="RemainsOn">The host names of the nodes that have it.</param>
/// <param name="RemainsFrom">The time of a remaining copy that is not current.</param>
public sealed record DataEntry(
    string Kind,
    string ID,
    string Name,
    DataNeed[] NeededBy,
    string Node,
    DateTimeOffset? BackedUpAt,
    string Remains,
    string[] RemainsOn,
    DateTimeOffset? RemainsFrom
)
{
    public const string OnServer = "file server";

    /// <summary>Whether the managers store it, as they do images and sent files.</summary>
    public bool IsOnManagers { get; init; }

    /// <summary>The file of a volume in the newest set of backups, if a client of an earlier version has made that.</summary>
    public string? SetFile { get; init; }

    /// <summary>Is <c>null</c> from a manager of an earlier version, as is <see cref="Slots"/>.</summary>
    public string? NodeID { get; init; }

    /// <summary>The slots whose tasks on that node mount it, as SERVICE.SLOT.</summary>
    public string[]? Slots { get; init; }

    /// <summary>Whether the current revision of a service needs it.</summary>
    public bool IsInUse { get; init; }

    public string UsersText() => string.Join(", ", NeededBy.Select(need => $"{need.Service} ({string.Join(',', need.Revisions)})"));

    public string RemainsText(Func<DateTimeOffset, string> format)
    {
        var place = RemainsOn.Length > 0 ? $" on {string.Join(", ", RemainsOn)}" : "";
        return RemainsFrom is { } at ? $"{Remains}{place}, {format(at)}" : Remains + place;
    }
}

public sealed record DataNeed(string Service, int[] Revisions);

/// <summary>The body of POST /swarm/data/saved. Without a volume, it stands for the sent files and images of a set.</summary>
/// <param name="IsComplete">Whether all volumes of that set were saved too.</param>
public sealed record SavedData(
    DateTimeOffset At,
    string? Volume = null,
    string? NodeID = null,
    string? DataID = null,
    string? SetFile = null,
    bool IsComplete = false
);

/// <summary>The response of GET /swarm/content: the sent files and the images that no outside registry has.</summary>
public sealed record ContentList(ContentBlob[] Blobs, ContentManifest[] Manifests);

/// <param name="IsLost">Whether no node of the cluster holds it.</param>
public sealed record ContentBlob(string Digest, string Repository, bool IsLost);

public sealed record ContentManifest(string Repository, string Digest, string MediaType, string[] Tags, string[] Blobs);

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(DataList))]
[JsonSerializable(typeof(SavedData))]
[JsonSerializable(typeof(ContentList))]
public sealed partial class InventoryJson : JsonSerializerContext;
