using System.Buffers;
using System.Buffers.Binary;
using MessagePack;
using SerializerFoundation;
using Swarm.Model;

namespace Swarm.Store.Replication;

/// <summary>
/// A part of a snapshot. Parts are read one after another and decoded in parallel, which shortens a restart on machines
/// with several processors.
/// </summary>
internal sealed class SnapshotRows(bool ofFirstVersion)
{
    /// <summary>Minimum size of a part in bytes; the last object may exceed it.</summary>
    private const int PartSize = 256 << 10;

    /// <summary>Maximum size of an object in bytes: the size limit of a log entry with some reserve.</summary>
    private const int MaxRow = 16 << 20;

    private readonly ArrayBufferWriter<byte> _bytes = new(PartSize + (8 << 10));
    private readonly List<(TableKind Table, int Length)> _rows = [];

    /// <summary>Reads the next rows. Returns false at the end of the snapshot.</summary>
    /// <exception cref="InvalidDataException">The data is not a snapshot.</exception>
    /// <exception cref="EndOfStreamException">The data is truncated.</exception>
    internal bool Fill(Stream input)
    {
        Span<byte> head = stackalloc byte[sizeof(int)];
        while (_bytes.WrittenCount < PartSize)
        {
            input.ReadExactly(head[..1]);
            var table = head[0];
            if (table == StoreSnapshot.End)
            {
                return false;
            }

            input.ReadExactly(head);
            var length = BinaryPrimitives.ReadInt32LittleEndian(head);
            if (length is < 0 or > MaxRow)
            {
                throw new InvalidDataException("invalid object length in the snapshot");
            }

            input.ReadExactly(_bytes.GetSpan(length)[..length]);
            _bytes.Advance(length);
            _rows.Add(((TableKind)table, length));
        }

        return true;
    }

    /// <summary>Decodes the rows in the order in which they were read.</summary>
    internal List<DecodedRow> Decode()
    {
        var decoded = new List<DecodedRow>(_rows.Count);
        var rest = _bytes.WrittenMemory;
        foreach (var (table, length) in _rows)
        {
            var row = ofFirstVersion ? Records.FromFirstVersion(table, rest[..length]) : Read(table, rest[..length]);
            decoded.Add(Records.Decode(row));
            rest = rest[length..];
        }

        return decoded;
    }

    private static StoredRow Read(TableKind table, ReadOnlyMemory<byte> bytes)
    {
        var reader = new ReadOnlySpanReadBuffer(bytes.Span);
        if (reader.ReadArrayHeader() != StoreSnapshot.RowFields)
        {
            throw new InvalidDataException("invalid object format in the snapshot");
        }

        return new StoredRow
        {
            Table = table,
            Id = reader.ReadString() ?? "",
            Version = reader.ReadInt64(),
            CreatedAt = new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero),
            UpdatedAt = new DateTimeOffset(reader.ReadInt64(), TimeSpan.Zero),
            Name = reader.ReadString(),
            Body = FieldCodec.ReadBytes(ref reader) ?? [],
        };
    }
}
