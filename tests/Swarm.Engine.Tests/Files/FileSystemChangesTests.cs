using Swarm.Engine.Files;
using Swarm.Images.Layers;

namespace Swarm.Engine.Tests.Files;

/// <summary>`docker diff` of a real overlay.</summary>
public sealed class FileSystemChangesTests
{
    [Fact]
    public void Only_added_changed_and_deleted_files_are_listed() =>
        Check((lowers, upper, work, merged) => OverlayMount.Mount(lowers, upper, work, merged));

    [Fact]
    public void Marks_of_fuse_overlayfs_are_not_listed()
    {
        Requires.Programs("fuse-overlayfs");
        Check(FuseOverlay.Mount);
    }

    private static void Check(Action<IReadOnlyList<string>, string, string, string> mount)
    {
        Requires.Root();
        using var folder = new TemporaryFolder();
        var (lower, upper, work, merged) = (Make(folder, "lower"), Make(folder, "upper"), Make(folder, "work"), Make(folder, "merged"));
        foreach (var name in new[] { "kept", "gone", "changed", "etc/passwd", "emptied/a", "emptied/b" })
        {
            var path = Path.Combine(lower, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "of the image");
        }

        mount([lower], upper, work, merged);
        try
        {
            File.Delete(Path.Combine(merged, "gone"));
            File.WriteAllText(Path.Combine(merged, "changed"), "by the container");
            File.WriteAllText(Path.Combine(merged, "added"), "");
            Directory.Delete(Path.Combine(merged, "emptied"), recursive: true);
            Directory.CreateDirectory(Path.Combine(merged, "emptied"));
            File.WriteAllText(Path.Combine(merged, "emptied/b"), "");
            File.WriteAllText(Path.Combine(merged, "etc/new"), "");
            File.WriteAllText(Path.Combine(merged, "etc/here-and-gone"), "");
            File.Delete(Path.Combine(merged, "etc/here-and-gone"));
        }
        finally
        {
            OverlayMount.Unmount(merged);
        }

        var changes = FileSystemChanges.Of(new RootfsFolders(upper, [lower])).Select(c => $"{"CAD"[(int)c.Kind]} {c.Path}");
        Assert.Equal(["A /added", "C /changed", "C /emptied", "D /emptied/a", "C /emptied/b", "C /etc", "A /etc/new", "D /gone"], changes);
    }

    private static string Make(TemporaryFolder folder, string name) => Directory.CreateDirectory(Path.Combine(folder.Path, name)).FullName;
}
