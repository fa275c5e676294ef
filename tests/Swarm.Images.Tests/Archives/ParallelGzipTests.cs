using System.IO.Compression;
using Swarm.Images.Archives;

namespace Swarm.Images.Tests.Archives;

public sealed class ParallelGzipTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(ParallelGzip.PartSize)]
    [InlineData((12 * ParallelGzip.PartSize) + 1)]
    public async Task Output_is_the_members_of_the_parts_in_order(int size)
    {
        var content = Enumerable.Range(0, size).Select(at => (byte)((at / 5000) + (at % 251))).ToArray();
        using var expected = new MemoryStream();
        foreach (var part in content.Chunk(ParallelGzip.PartSize))
        {
            using var member = new GZipStream(expected, CompressionLevel.Optimal, leaveOpen: true);
            member.Write(part);
        }

        using var output = new MemoryStream();
        await ParallelGzip.CompressAsync(new MemoryStream(content), output);
        Assert.Equal(expected.ToArray(), output.ToArray());

        using var plain = new MemoryStream();
        Decompression.Open(new MemoryStream(output.ToArray())).CopyTo(plain);
        Assert.True(plain.ToArray().AsSpan().SequenceEqual(content));
    }

    [Fact]
    public async Task Part_without_repetitions_has_only_its_runs_encoded()
    {
        var content = new byte[ParallelGzip.PartSize];
        new Random(1).NextBytes(content.AsSpan(0, content.Length / 2));
        using var expected = new MemoryStream();
        var options = new ZLibCompressionOptions { CompressionLevel = 6, CompressionStrategy = ZLibCompressionStrategy.RunLengthEncoding };
        using (var member = new GZipStream(expected, options, leaveOpen: true))
        {
            member.Write(content);
        }

        using var output = new MemoryStream();
        await ParallelGzip.CompressAsync(new MemoryStream(content), output);

        Assert.Equal(expected.ToArray(), output.ToArray());
        Assert.InRange(output.Length, 0, content.Length * 51 / 100);
    }
}
