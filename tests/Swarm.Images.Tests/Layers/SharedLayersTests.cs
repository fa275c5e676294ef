using Swarm.Images.Layers;
using Swarm.Registry;

namespace Swarm.Images.Tests.Layers;

public sealed class SharedLayersTests : IDisposable
{
    private static readonly byte[] Archive = Tar.Of(Tar.File("a", "one")).ToArray();
    private static readonly Digest Id = Digest.Of(Archive);

    private readonly TemporaryFolder _folder = new();
    private readonly SharedLayers _shared;

    public SharedLayersTests()
    {
        Requires.Root();
        _shared = new SharedLayers(_folder["shared"], TimeProvider.System);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Second_node_extracts_nothing_and_keeps_its_layer_when_the_first_deletes_its_own()
    {
        var first = Store("m1");
        await first.UnpackAsync([], Id, () => new MemoryStream(Archive), CancellationToken.None);
        await Store("m2").UnpackAsync([], Id, () => throw new InvalidOperationException("extracted again"), CancellationToken.None);
        Assert.True(first.TryDelete(Id));

        var layer = new LayerStore(_folder["m2"]).Find(Id)!;
        Assert.Equal((_folder[$"shared/{Id.Hex}/diff"], 3), (layer.Path, layer.Size));
        Assert.Equal("one", await File.ReadAllTextAsync(Path.Combine(layer.Path, "a")));
    }

    [Fact]
    public async Task Archive_with_other_content_leaves_nothing()
    {
        await Assert.ThrowsAsync<InvalidDataException>(() =>
            Store("m1").UnpackAsync([], Id, () => Tar.Of(Tar.File("a", "two")), CancellationToken.None)
        );
        Assert.Empty(Directory.GetFileSystemEntries(_folder["shared"]));
    }

    [Fact]
    public void Slower_of_two_nodes_takes_the_layer_of_the_faster()
    {
        Assert.Equal(1, _shared.Provide(Id, _ => _shared.Provide(Id, _ => 1).Size + 1).Size);
        Assert.Single(Directory.GetFileSystemEntries(_folder["shared"]));
    }

    [Fact]
    public void Trimming_keeps_the_layers_that_were_used_last()
    {
        var (used, unused) = (Stored(Id, year: 2020), Stored(Digest.Of([1]), year: 2021));
        Directory.CreateDirectory(_folder["shared/tmp-of-a-killed-node/diff"]);
        Assert.Equal(60, _shared.Provide(Id, _ => throw new InvalidOperationException("extracted again")).Size);

        _shared.Trim(100);

        Assert.False(Directory.Exists(unused));
        Assert.Equal([used], Directory.GetFileSystemEntries(_folder["shared"]));
    }

    /// <summary>Writes a layer of 60 bytes in the stored format.</summary>
    private string Stored(Digest id, int year)
    {
        var folder = Directory.CreateDirectory(_folder[$"shared/{id.Hex}/diff"]).Parent!.FullName;
        File.WriteAllText(Path.Combine(folder, "size"), "60");
        Directory.SetLastWriteTimeUtc(folder, new DateTime(year, 1, 1, 0, 0, 0, DateTimeKind.Utc));
        return folder;
    }

    private LayerStore Store(string node) => new(_folder[node]) { Shared = _shared };
}
