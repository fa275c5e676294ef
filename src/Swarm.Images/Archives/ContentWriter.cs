using Microsoft.Win32.SafeHandles;
using static Swarm.Images.Archives.FileCalls;

namespace Swarm.Images.Archives;

/// <summary>Writes the content of the files of one archive, with their holes.</summary>
internal sealed class ContentWriter(ExtractOptions options)
{
    /// <summary>Shorter runs of zeros are written: most file systems allocate blocks of this size.</summary>
    private const int MinHoleSize = 4096;

    /// <summary>Whether the archive describes its holes, so that other zeros must be written.</summary>
    public bool KnowsHoles { get; set; }

    public void Write(TarReader reader, TarEntry entry, SafeFileHandle file, byte[] name)
    {
        if (entry.Sparse is { } map)
        {
            WriteRanges(reader, map, file, name);
        }
        else
        {
            WriteContent(reader, file, name);
        }
    }

    private static bool IsHole(ReadOnlySpan<byte> chunk) => chunk.Length >= MinHoleSize && !chunk.ContainsAnyExcept((byte)0);

    private void WriteRanges(TarReader reader, SparseMap map, SafeFileHandle file, byte[] name)
    {
        SetLength(file, map.Size, name);
        ReadOnlySpan<byte> chunk = [];
        foreach (var (start, end) in map.Ranges)
        {
            for (var offset = start; offset < end; )
            {
                chunk = chunk.IsEmpty ? reader.ReadContent() : chunk;
                var piece = chunk[..(int)Math.Min(chunk.Length, end - offset)];
                if (!IsHole(piece))
                {
                    options.Writing?.Invoke(piece.Length);
                    RandomAccess.Write(file, piece, offset);
                }

                offset += piece.Length;
                chunk = chunk[piece.Length..];
            }
        }
    }

    private void WriteContent(TarReader reader, SafeFileHandle file, byte[] name)
    {
        long hole = 0;
        for (var chunk = reader.ReadContent(); !chunk.IsEmpty; chunk = reader.ReadContent())
        {
            if (options.Sparse && !KnowsHoles && IsHole(chunk))
            {
                hole += chunk.Length;
                continue;
            }

            options.Writing?.Invoke(chunk.Length);
            if (hole > 0)
            {
                Skip(file, hole, name);
                hole = 0;
            }

            FileCalls.Write(file, chunk, name);
        }

        if (hole > 0)
        {
            SetLength(file, Skip(file, hole, name), name);
        }
    }
}
