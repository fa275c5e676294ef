using System.Text;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>The first byte of each record of a transfer. A new kind of record needs a new tag, which older nodes refuse.</summary>
internal enum TreeTag : byte
{
    End = 1,
    Entry = 2,
    KnownBlock = 3,
    BlockWithContent = 4,
}

/// <summary>
/// Writes a tree as its entries in the order of their paths, each followed by its blocks. Without content, this is a manifest.
/// Numbers are little-endian.
/// </summary>
internal sealed class TreeWriter(Stream output)
{
    private readonly BinaryWriter _writer = new(new BufferedStream(output, TreeBlock.MaxLength));

    internal void Write(TreeEntry entry)
    {
        _writer.Write((byte)TreeTag.Entry);
        WriteBytes(entry.Path);
        _writer.Write(entry.Mode);
        WriteBytes(entry.Link);
        _writer.Write(entry.Owner.User);
        _writer.Write(entry.Owner.Group);
        _writer.Write(entry.Modified.Seconds);
        _writer.Write(entry.Modified.Nanoseconds);
        _writer.Write(entry.Size);
        _writer.Write(entry.Device.Major);
        _writer.Write(entry.Device.Minor);
        _writer.Write(entry.Stamp.Inode);
        _writer.Write(entry.Stamp.Seconds);
        _writer.Write(entry.Stamp.Nanoseconds);
        _writer.Write((byte)entry.Change);
        _writer.Write(entry.Attributes.Length);
        foreach (var (name, value) in entry.Attributes)
        {
            WriteBytes(Encoding.UTF8.GetBytes(name));
            WriteBytes(value);
        }
    }

    /// <param name="content">Empty if the receiver has the block.</param>
    internal void Write(TreeBlock block, ReadOnlySpan<byte> content)
    {
        _writer.Write((byte)(content.IsEmpty ? TreeTag.KnownBlock : TreeTag.BlockWithContent));
        _writer.Write(block.Offset);
        _writer.Write(block.Length);
        _writer.Write(block.Hash.ToByteArray());
        _writer.Write(content);
    }

    internal void Finish()
    {
        _writer.Write((byte)TreeTag.End);
        _writer.Flush();
    }

    private void WriteBytes(byte[] bytes)
    {
        _writer.Write(bytes.Length);
        _writer.Write(bytes);
    }
}
