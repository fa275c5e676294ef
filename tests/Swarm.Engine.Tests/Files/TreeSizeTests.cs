using Swarm.Images.Archives;

namespace Swarm.Engine.Tests.Files;

public sealed class TreeSizeTests
{
    [Fact]
    public void Size_includes_files_and_links_at_any_depth()
    {
        var folder = Directory.CreateTempSubdirectory();
        Directory.CreateDirectory(Path.Combine(folder.FullName, "a", "b"));
        File.WriteAllBytes(Path.Combine(folder.FullName, "a", "b", "file"), new byte[1000]);
        File.CreateSymbolicLink(Path.Combine(folder.FullName, "link"), "four");
        Assert.Equal(1004, TreeSize.Of(folder.FullName));
        folder.Delete(recursive: true);
    }

    /// <summary>`docker system df` while a container is being removed.</summary>
    [Fact]
    public void Size_of_a_removed_directory_is_zero()
    {
        var folder = Directory.CreateTempSubdirectory();
        using var open = DirectoryCalls.OpenRoot(folder.FullName);
        folder.Delete();
        Assert.Empty(DirectoryCalls.Names(open));
        Assert.Equal(0, TreeSize.Of(folder.FullName));
    }
}
