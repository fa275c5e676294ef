using System.Globalization;
using System.Text;

namespace Swarm.Images.Archives;

/// <summary>
/// The files that changed while they were archived. They are known only at the end, and the server sends no trailers over HTTP/1.1,
/// so they follow the archive in a block of a fixed size (docs/reference/backups.md).
/// </summary>
public sealed class ChangedFiles
{
    private const int BlockSize = 16 * 1024;
    private const int MaxNames = 100;

    /// <summary>Leaves room in the block for the count, the line feeds and the mark.</summary>
    private const int MaxNameBytes = BlockSize - 1024;

    private const int CopySize = 1 << 20;

    private readonly List<string> _names = [];

    public long Count { get; private set; }

    /// <summary>The paths of the first files, with question marks for control characters.</summary>
    public IReadOnlyList<string> Names => _names;

    /// <summary>Ends the block. An archive without one ends with zeros.</summary>
    private static ReadOnlySpan<byte> Mark => "swarm-changed/1\n"u8;

    /// <summary>Copies an archive without the block, if it has one.</summary>
    public static async Task<ChangedFiles> SplitAsync(Stream input, Stream archive, CancellationToken cancellation)
    {
        var buffer = new byte[CopySize + BlockSize];
        var length = 0;
        while (true)
        {
            length += await input.ReadAtLeastAsync(
                buffer.AsMemory(length),
                buffer.Length - length,
                throwOnEndOfStream: false,
                cancellation
            );
            if (length < buffer.Length)
            {
                break;
            }

            await archive.WriteAsync(buffer.AsMemory(0, CopySize), cancellation);
            buffer.AsSpan(CopySize).CopyTo(buffer);
            length = BlockSize;
        }

        var changed = new ChangedFiles();
        if (length >= BlockSize && buffer.AsSpan(0, length).EndsWith(Mark))
        {
            length -= BlockSize;
            var lines = Encoding.UTF8.GetString(buffer, length, BlockSize - Mark.Length).TrimEnd('\0').Split('\n');
            changed._names.AddRange(lines.Skip(1).Select(Printable));
            changed.Count = long.TryParse(lines[0], CultureInfo.InvariantCulture, out var count) ? count : changed._names.Count;
        }

        await archive.WriteAsync(buffer.AsMemory(0, length), cancellation);
        return changed;
    }

    public void WriteTo(Stream output)
    {
        var block = new byte[BlockSize];
        Encoding.UTF8.GetBytes(string.Join('\n', _names.Prepend($"{Count}")), block);
        Mark.CopyTo(block.AsSpan(^Mark.Length));
        output.Write(block);
    }

    public void Add(byte[] path)
    {
        var name = Printable(Encoding.UTF8.GetString(path));
        if (++Count <= MaxNames && _names.Append(name).Sum(Encoding.UTF8.GetByteCount) <= MaxNameBytes)
        {
            _names.Add(name);
        }
    }

    private static string Printable(string name) => string.Concat(name.Select(one => char.IsControl(one) ? '?' : one));
}
