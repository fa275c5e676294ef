using MessagePack;

namespace Swarm.Model;

/// <summary>The common part of secrets and configs: an immutable value that tasks see as a file.</summary>
public interface IPayload : IStoreObject
{
    Annotations Annotations { get; }
    byte[] Data { get; }

    /// <summary>
    /// The template language, if the value is a template expanded for each task, or <c>null</c> to use it unchanged.
    /// </summary>
    DriverConfig? Templating { get; }
    IPayload WithAnnotations(Annotations annotations);
}

/// <summary>A value readable only by tasks that reference it. Never logged or returned by the API.</summary>
[MessagePackObject]
public sealed record Secret : VersionedRecord, IPayload
{
    /// <summary>The data must have fewer bytes than this, as in Docker.</summary>
    public const int SizeLimit = 500 * 1024;

    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public Annotations Annotations { get; init; } = new();

    [Key(3)]
    public byte[] Data { get; init; } = [];

    [Key(4)]
    public DriverConfig? Templating { get; init; }

    [IgnoreMember]
    public string? UniqueName => Annotations.Name;

    [IgnoreMember]
    public TableKind Table => TableKind.Secret;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };

    public IPayload WithAnnotations(Annotations annotations) => this with { Annotations = annotations };

    public override string ToString() => $"Secret {{ Id = {Id} }}";
}

/// <summary>A value that tasks see as a file.</summary>
[MessagePackObject]
public sealed record Config : VersionedRecord, IPayload
{
    /// <summary>The data must have fewer bytes than this, as in Docker.</summary>
    public const int SizeLimit = 1000 * 1024;

    [Key(0)]
    public string Id { get; init; } = "";

    [Key(1)]
    public Meta Meta { get; init; } = new();

    [Key(2)]
    public Annotations Annotations { get; init; } = new();

    [Key(3)]
    public byte[] Data { get; init; } = [];

    [Key(4)]
    public DriverConfig? Templating { get; init; }

    [IgnoreMember]
    public string? UniqueName => Annotations.Name;

    [IgnoreMember]
    public TableKind Table => TableKind.Config;

    public IStoreObject WithMeta(Meta meta) => this with { Meta = meta };

    public IPayload WithAnnotations(Annotations annotations) => this with { Annotations = annotations };
}
