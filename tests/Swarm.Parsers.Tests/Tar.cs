using System.Text;
using Swarm.Images.Archives;

namespace Swarm.Parsers.Tests;

/// <summary>Writes the parts of archives that no honest writer makes.</summary>
internal static class Tar
{
    private const int Block = 512;

    /// <param name="change">Changes the header before it gets its checksum.</param>
    public static byte[] Member(char type, string name, byte[]? content = null, Action<byte[]>? change = null)
    {
        content ??= [];
        var header = new byte[Block];
        Encoding.UTF8.GetBytes(name).CopyTo(header, 0);
        "0000755"u8.CopyTo(header.AsSpan(100));
        Encoding.ASCII.GetBytes(Convert.ToString(content.Length, 8)).CopyTo(header, 124);
        header[156] = (byte)type;
        "ustar\u000000"u8.CopyTo(header.AsSpan(257));
        change?.Invoke(header);
        header.AsSpan(148, 8).Clear();
        Encoding.ASCII.GetBytes(Convert.ToString(TarHeader.Checksum(header, signed: false), 8)).CopyTo(header, 148);
        return [.. header, .. content, .. new byte[-content.Length & (Block - 1)]];
    }

    /// <summary>A record of a PAX header, whose length includes the ten digits that tell it.</summary>
    public static string Pax(string key, string value) => $"{Encoding.UTF8.GetByteCount(key + value) + 13:D10} {key}={value}\n";

    public static void ReadAll(Stream archive, TarLimits? limits = null)
    {
        using var plain = Decompression.Open(archive);
        var reader = new TarReader(plain, limits);
        while (reader.Next() is { } entry)
        {
            Assert.DoesNotContain("..", Encoding.Latin1.GetString(ArchivePath.Clean(entry.Name, confine: true)).Split('/'));
        }

        reader.Drain();
    }
}
