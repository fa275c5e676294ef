using Swarm.Images.Layers;

namespace Swarm.Images.Tests.Layers;

public sealed class OverlayMountTests : IDisposable
{
    /// <summary>Docker's limit. The paths of so many layers do not fit into the options of mount(2).</summary>
    private const int Layers = 125;

    private readonly TemporaryFolder _folder;

    public OverlayMountTests()
    {
        Requires.Root();
        _folder = new();
    }

    public void Dispose()
    {
        OverlayMount.Unmount(_folder["merged"]);
        _folder.Dispose();
    }

    [Fact]
    public void Deepest_image_is_mounted_in_the_way_of_this_kernel() => Check(OverlayMount.Mount);

    [Fact]
    public void Deepest_image_is_mounted_in_the_way_of_older_kernels() => Check(OverlayMount.MountByOptions);

    private void Check(Action<IReadOnlyList<string>, string, string, string, bool> mount)
    {
        var lowers = Enumerable.Range(0, Layers).Select(number => _folder.Make($"{number:x64}")).ToList();
        lowers.ForEach(lower => File.WriteAllText(Path.Combine(lower, "top"), lower));
        File.WriteAllText(Path.Combine(lowers[^1], "bottom"), "whole");

        mount(lowers, _folder.Make("upper"), _folder.Make("work"), _folder.Make("merged"), true);

        Assert.Equal(lowers[0], File.ReadAllText(_folder["merged/top"]));
        File.SetUnixFileMode(_folder["merged/bottom"], UnixFileMode.UserRead);
        Assert.Equal("whole", File.ReadAllText(_folder["upper/bottom"]));
        Assert.True(Directory.Exists(_folder["work/work/incompat/volatile"]), "the mount is not volatile");
    }
}
