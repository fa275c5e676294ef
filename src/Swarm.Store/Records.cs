using System.Runtime.CompilerServices;
using Swarm.Model;

namespace Swarm.Store;

/// <summary>Maps each table to its record type.</summary>
internal static class Records
{
    /// <summary>
    /// Decodes a row. Rows of tables introduced by a newer version become an <see cref="OpaqueRecord"/>.
    /// </summary>
    /// <param name="old">The record being replaced, if any. Unchanged strings of tasks are shared with it to save memory.</param>
    internal static DecodedRow Decode(StoredRow row, IStoreObject? old = null)
    {
        var record = Read(row);
        var meta = record.Meta with { Version = row.Version, CreatedAt = row.CreatedAt, UpdatedAt = row.UpdatedAt };
        if (record is not SwarmTask task)
        {
            return new DecodedRow(row, record.WithMeta(meta), row.Body);
        }

        // Tasks are the most numerous records, so keep their bytes only if encoding the record does not reproduce them.
        // That happens if another version wrote them.
        var body = Codec.SerializesTo(task, row.Body) ? null : row.Body;

        // Nobody else has the task yet, so it is completed in place. A copy would be a fifth of all that its write allocates.
        SetMeta(task, meta);
        if (old is SwarmTask before)
        {
            SetId(task, before.Id);
            SetName(task, task.Name == before.Name ? before.Name : task.Name);
        }

        return new DecodedRow(row, task, body);
    }

    /// <summary>Encodes a record without its version and times, which the store assigns.</summary>
    internal static byte[] Encode(IStoreObject record) =>
        record.WithMeta(record.Meta with { Version = 0, CreatedAt = default, UpdatedAt = default }) switch
        {
            Cluster r => Codec.Serialize(r),
            Node r => Codec.Serialize(r),
            Service r => Codec.Serialize(r),
            SwarmTask r => Codec.Serialize(r),
            Network r => Codec.Serialize(r),
            Secret r => Codec.Serialize(r),
            Config r => Codec.Serialize(r),
            ServiceVolume r => Codec.Serialize(r),
            RegistryBlob r => Codec.Serialize(r),
            RegistryManifest r => Codec.Serialize(r),
            RegistryTag r => Codec.Serialize(r),
            Alerting r => Codec.Serialize(r),
            ClockHistory r => Codec.Serialize(r),
            Deployment r => Codec.Serialize(r),
            _ => throw new InvalidOperationException($"no table for {record.GetType().Name}"),
        };

    /// <summary>
    /// Converts a row written by the first version, which stored neither the name nor a blank meta (see
    /// <see cref="Row{T}"/>).
    /// </summary>
    /// <exception cref="InvalidDataException">The first version had no such table.</exception>
    internal static StoredRow FromFirstVersion(TableKind table, ReadOnlyMemory<byte> body)
    {
        var record = Read(
            new StoredRow
            {
                Table = table,
                Id = "",
                Body = body.ToArray(),
            }
        );
        if (record is OpaqueRecord)
        {
            throw new InvalidDataException($"unknown table {(byte)table} in a record of format 1");
        }

        return new StoredRow
        {
            Table = table,
            Id = record.Id,
            Name = record.UniqueName,
            Version = record.Meta.Version,
            CreatedAt = record.Meta.CreatedAt,
            UpdatedAt = record.Meta.UpdatedAt,
            Body = Encode(record),
        };
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_Meta")]
    private static extern void SetMeta(SwarmTask task, Meta meta);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_Id")]
    private static extern void SetId(SwarmTask task, string id);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_Name")]
    private static extern void SetName(SwarmTask task, string name);

    private static IStoreObject Read(StoredRow row) =>
        row.Table switch
        {
            TableKind.Cluster => Codec.Deserialize<Cluster>(row.Body),
            TableKind.Node => Codec.Deserialize<Node>(row.Body),
            TableKind.Service => Codec.Deserialize<Service>(row.Body),
            TableKind.Task => Codec.Deserialize<SwarmTask>(row.Body),
            TableKind.Network => Codec.Deserialize<Network>(row.Body),
            TableKind.Secret => Codec.Deserialize<Secret>(row.Body),
            TableKind.Config => Codec.Deserialize<Config>(row.Body),
            TableKind.Volume => Codec.Deserialize<ServiceVolume>(row.Body),
            TableKind.RegistryBlob => Codec.Deserialize<RegistryBlob>(row.Body),
            TableKind.RegistryManifest => Codec.Deserialize<RegistryManifest>(row.Body),
            TableKind.RegistryTag => Codec.Deserialize<RegistryTag>(row.Body),
            TableKind.Alerting => Codec.Deserialize<Alerting>(row.Body),
            TableKind.ClockHistory => Codec.Deserialize<ClockHistory>(row.Body),
            TableKind.Deployment => Codec.Deserialize<Deployment>(row.Body),
            _ => new OpaqueRecord
            {
                Id = row.Id,
                Meta = new Meta(),
                Table = row.Table,
                UniqueName = row.Name,
            },
        };
}
