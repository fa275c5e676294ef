using Swarm.Chaos.Faults;

namespace Swarm.Chaos.Tests.Faults;

public sealed class FileDamageTests : IDisposable
{
    private static readonly byte[] Log = [.. Enumerable.Repeat((byte)7, 100), .. new byte[200_000]];
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarm-chaos-damage-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void Damage_hits_the_used_part_of_a_log()
    {
        var path = Write("volume/log", age: 0);
        using var file = FileDamage.Open(path);
        FileDamage.FlipBit(file, new SeededRandom(1));
        var (index, (before, after)) = Assert.Single(Log.Zip(File.ReadAllBytes(path)).Index(), pair => pair.Item.First != pair.Item.Second);
        Assert.InRange(index, 0, 99);
        Assert.Equal(1, int.PopCount(before ^ after));
        FileDamage.Truncate(file, new SeededRandom(2));
        Assert.InRange(new FileInfo(path).Length, 0, 99);
    }

    [Theory]
    [InlineData(null, "/data/db")]
    [InlineData("wal/*", "/data/wal/2")]
    [InlineData("/data/wal/1", "/data/wal/1")]
    [InlineData("secret", null)]
    public void Newest_matching_file_is_chosen_and_no_link_is_followed(string? pattern, string? shown)
    {
        Write("volume/wal/1", age: 3);
        Write("volume/wal/2", age: 2);
        var volume = Path.GetDirectoryName(Write("volume/db", age: 1))!;
        var outside = Write("outside/secret", age: 0);
        File.CreateSymbolicLink(Path.Combine(volume, "secret"), outside);
        Directory.CreateSymbolicLink(Path.Combine(volume, "link"), Path.GetDirectoryName(outside)!);
        Assert.Equal(shown, FileDamage.Choose([(volume, "/data")], pattern)?.Shown);
        Assert.Throws<IOException>(() => FileDamage.Open(Path.Combine(volume, "link/secret")));
    }

    private string Write(string name, int age)
    {
        var path = Path.Combine(_folder.CreateSubdirectory(Path.GetDirectoryName(name)!).FullName, Path.GetFileName(name));
        File.WriteAllBytes(path, Log);
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch.AddDays(10 - age));
        return path;
    }
}
