using Swarm.Daemon.Projects;

namespace Swarm.Daemon.Tests;

public sealed class SealedArchiveTests
{
    private const int Chunk = 64 << 10;

    private static readonly byte[] Key = new byte[32];

    [Theory]
    [InlineData(1)]
    [InlineData(Chunk)]
    [InlineData((2 * Chunk) + 1)]
    public async Task Archive_is_read_as_it_was_written(int size)
    {
        var plain = new byte[size];
        new Random(size).NextBytes(plain);
        Assert.Equal(plain, await OpenAsync(await SealAsync(plain)));
    }

    [Fact]
    public async Task Missing_and_swapped_chunks_are_noticed()
    {
        var parts = await SealAsync(new byte[2 * Chunk]);
        await Assert.ThrowsAsync<IOException>(() => OpenAsync(parts[..^1]));
        await Assert.ThrowsAsync<IOException>(() => OpenAsync([parts[0], parts[2], parts[1], parts[3]]));
    }

    [Fact]
    public async Task Sample_of_the_first_format_is_read() =>
        Assert.Equal(
            "files"u8.ToArray(),
            await OpenAsync([Convert.FromHexString("0152d2a9816ab2ca3e4adbb1165877fbd576cc5e39795d0c275d24d81f6dd1eb8c0f")])
        );

    [Fact]
    public async Task Sample_of_the_second_format_is_read() =>
        Assert.Equal(
            "files"u8.ToArray(),
            await OpenAsync([Convert.FromHexString("02015c1669b866443ae7e2d3b5b95a7ab11a4b3cf6ebbed36609e2ce9dd4eff6db0a99")])
        );

    private static async Task<List<byte[]>> SealAsync(byte[] plain)
    {
        List<byte[]> parts = [];
        await SealedArchive.SealAsync(Key, new MemoryStream(plain), parts.Add, default);
        return parts;
    }

    private static async Task<byte[]> OpenAsync(List<byte[]> parts)
    {
        using var plain = new MemoryStream();
        await SealedArchive.OpenAsync(Key, new MemoryStream([.. parts.SelectMany(part => part)]), plain, default);
        return plain.ToArray();
    }
}
