using MessagePack;

namespace Swarm.Model;

/// <summary>Where a removed service had its data. A later service may take that over, and a deployment is compared with it.</summary>
[MessagePackObject]
public sealed record RemovedService : VersionedRecord
{
    /// <summary>Its name, and the labels that deployments record.</summary>
    [Key(0)]
    public Annotations Annotations { get; init; } = new();

    [Key(1)]
    public ImmutableArray<Mount> Mounts { get; init; } = [];

    /// <summary>The name of its image, without a tag. Older managers have left it empty.</summary>
    [Key(2)]
    public string Repository { get; init; } = "";

    /// <inheritdoc cref="Service.DataName"/>
    [Key(3)]
    public string DataName { get; init; } = "";

    [IgnoreMember]
    public string NameOfData => DataName.Length > 0 ? DataName : Annotations.Name;

    public static string RepositoryOf(string image)
    {
        var name = image.Split('@')[0];
        return name.LastIndexOf(':') is var colon && colon > name.LastIndexOf('/') ? name[..colon] : name;
    }
}
