using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Swarm.Images.Archives;

/// <summary>
/// Says where the content of a member lies in a file with holes. This is format 0.1 of GNU tar's manual ("Storing Sparse Files").
/// </summary>
/// <param name="Size">The size of the file with its holes.</param>
internal sealed record SparseMap(long Size, IReadOnlyList<(long Start, long End)> Ranges)
{
    internal const string SizeKey = "GNU.sparse.size",
        CountKey = "GNU.sparse.numblocks",
        MapKey = "GNU.sparse.map";

    /// <summary>The comment of an archive that describes all holes. Zeros in its other members are reserved space.</summary>
    internal const string Comment = "holes are sparse members";

    /// <summary>The map must fit into an extended header. Beyond this number, the smallest holes are written as zeros.</summary>
    private const int MaxRanges = 16_000;

    internal long ContentSize => Ranges.Sum(range => range.End - range.Start);

    /// <summary>Returns <c>null</c> for a file without holes.</summary>
    internal static SparseMap? Of(SafeFileHandle file, long size, byte[] name)
    {
        List<(long Start, long End)> ranges = [];
        for (var minHole = 1L; ranges.Count is 0 or > MaxRanges; minHole *= 16)
        {
            ranges.Clear();

            // The empty range at the end gives GNU tar the size of a file that ends with a hole.
            foreach (var (start, end) in FileRanges.DataOf(file, size, name).Append((size, size)).TakeWhile(_ => ranges.Count <= MaxRanges))
            {
                if (ranges.Count > 0 && start - ranges[^1].End < minHole)
                {
                    ranges[^1] = (ranges[^1].Start, end);
                }
                else
                {
                    ranges.Add((start, end));
                }
            }

            if (minHole == 1 && ranges is [(0, _)])
            {
                return null;
            }
        }

        return new SparseMap(size, ranges);
    }

    /// <exception cref="InvalidDataException">The map does not fit the sizes.</exception>
    internal static SparseMap Parse(string text, long size, long contentSize)
    {
        List<(long Start, long End)> ranges = [];
        foreach (var pair in text.Split(',').Select(NumberOf).Chunk(2))
        {
            if (pair is not [var start, >= 0 and var length] || start < ranges.LastOrDefault().End || length > size - start)
            {
                throw Invalid();
            }

            ranges.Add((start, start + length));
        }

        var map = new SparseMap(size, ranges);
        if (map.ContentSize != contentSize)
        {
            throw Invalid();
        }

        return map;

        static long NumberOf(string digits) =>
            long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;

        static InvalidDataException Invalid() => new($"invalid PAX header: {MapKey} does not fit its member");
    }

    internal byte[] Encode() =>
        Encoding.ASCII.GetBytes(string.Join(',', Ranges.Select(range => $"{range.Start},{range.End - range.Start}")));
}
