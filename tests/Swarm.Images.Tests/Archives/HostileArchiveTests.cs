using Swarm.Images.Archives;

namespace Swarm.Images.Tests.Archives;

public sealed class HostileArchiveTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly string _root;
    private readonly string _outside;

    public HostileArchiveTests()
    {
        Requires.Root();
        _root = _folder.Make("root");
        _outside = _folder.Make("outside");
        File.WriteAllText(_folder["outside/secret"], "untouched");
    }

    public void Dispose()
    {
        Assert.Equal(["secret"], Directory.GetFileSystemEntries(_outside).Select(Path.GetFileName));
        Assert.Equal("untouched", File.ReadAllText(_folder["outside/secret"]));
        _folder.Dispose();
    }

    [Theory]
    [InlineData("../outside/x")]
    [InlineData("a/../../outside/x")]
    [InlineData("./../outside/secret")]
    public void Name_outside_the_root_is_rejected(string name) =>
        Assert.Throws<InvalidDataException>(() => ArchiveExtractor.Extract(Tar.Of(Tar.File(name, "evil")), _root));

    [Fact]
    public void Absolute_name_is_extracted_below_the_root()
    {
        ArchiveExtractor.Extract(Tar.Of(Tar.File(_outside + "/secret", "evil")), _root);
        Assert.Equal("evil", File.ReadAllText(_root + _outside + "/secret"));
    }

    [Fact]
    public void Absolute_link_is_resolved_below_the_root()
    {
        Directory.CreateDirectory(_root + _outside);
        ArchiveExtractor.Extract(Tar.Of(Tar.Link("door", _outside), Tar.File("door/secret", "evil")), _root);
        Assert.Equal("evil", File.ReadAllText(_root + _outside + "/secret"));
    }

    [Fact]
    public void Relative_link_is_resolved_below_the_root()
    {
        ArchiveExtractor.Extract(Tar.Of(Tar.Link("door", "../outside"), Tar.Folder("outside"), Tar.File("door/secret", "evil")), _root);
        Assert.Equal("evil", File.ReadAllText(Path.Combine(_root, "outside/secret")));
    }

    [Fact]
    public void File_replaces_a_link_instead_of_writing_through_it()
    {
        ArchiveExtractor.Extract(Tar.Of(Tar.Link("file", _outside + "/secret"), Tar.File("file", "evil")), _root);
        Assert.Null(new FileInfo(Path.Combine(_root, "file")).LinkTarget);
    }

    [Fact]
    public void Directory_replaces_a_link_instead_of_changing_its_target()
    {
        var before = File.GetUnixFileMode(_outside);
        ArchiveExtractor.Extract(Tar.Of(Tar.Link("folder", _outside), Tar.Folder("folder", 0b111_111_111), Tar.File("folder/x")), _root);
        Assert.Equal(before, File.GetUnixFileMode(_outside));
        Assert.True(File.Exists(Path.Combine(_root, "folder/x")));
    }

    [Theory]
    [InlineData("../outside/secret")]
    [InlineData("door/secret")]
    public void Hard_link_outside_the_root_is_rejected(string target) =>
        Assert.ThrowsAny<SystemException>(() => Extract(Tar.Of(Tar.Link("door", _outside), Tar.HardLink("steal", target))));

    [Fact]
    public void Hard_link_to_a_directory_is_rejected() =>
        Assert.Throws<InvalidDataException>(() => Extract(Tar.Of(Tar.Folder("d"), Tar.HardLink("second", "d"))));

    [Theory]
    [InlineData("first")]
    [InlineData("nowhere/first")]
    public void Hard_link_without_a_target_is_rejected(string target) =>
        Assert.Throws<InvalidDataException>(() => Extract(Tar.Of(Tar.HardLink("second", target))));

    [Fact]
    public void Hard_link_to_a_link_does_not_follow_it()
    {
        ArchiveExtractor.Extract(
            Tar.Of(Tar.Link("door", _outside + "/secret"), Tar.HardLink("second", "door"), Tar.File("second", "evil")),
            _root
        );
        Assert.Equal("evil", File.ReadAllText(Path.Combine(_root, "second")));
    }

    [Fact]
    public void Replacing_a_directory_deletes_its_links_but_not_their_targets()
    {
        ArchiveExtractor.Extract(Tar.Of(Tar.Folder("d"), Tar.Link("d/door", _outside), Tar.File("d", "now a file")), _root);
        Assert.Equal("now a file", File.ReadAllText(Path.Combine(_root, "d")));
    }

    [Fact]
    public void Whiteout_of_the_parent_directory_is_rejected() =>
        Assert.Throws<InvalidDataException>(() => Extract(Tar.Of(Tar.File("d/.wh..."))));

    [Fact]
    public void Overlay_attributes_of_an_image_are_dropped()
    {
        var entry = Tar.Folder("d") with { ExtendedAttributes = [new TarAttribute("trusted.overlay.redirect", "/etc"u8.ToArray())] };
        Extract(Tar.Of(entry));
        using var root = DirectoryCalls.OpenRoot(_root);
        Assert.Null(ExtendedAttributeCalls.GetAt(root, "d"u8, "trusted.overlay.redirect"));
    }

    [Fact]
    public void Very_deep_tree_is_deleted()
    {
        var deep = Directory.CreateDirectory(_root + string.Concat(Enumerable.Repeat("/dddddddddddd", 300))).FullName;
        File.CreateSymbolicLink(deep + "/door", _outside);
        File.WriteAllText(deep + "/file", "x");
        Tree.Delete(_root);
        Assert.False(Directory.Exists(_root));
    }

    /// <summary>A process in the container replaces a directory with a link while `docker cp` writes below it.</summary>
    [Fact]
    public async Task Link_created_during_extraction_is_not_followed_out_of_the_root()
    {
        Directory.CreateDirectory(Path.Combine(_root, "real"));
        File.CreateSymbolicLink(Path.Combine(_root, "evil"), _outside);
        using var stop = new CancellationTokenSource();
        var exchange = Task.Run(() =>
        {
            while (!stop.IsCancellationRequested)
            {
                Tar.Exchange(Path.Combine(_root, "real"), Path.Combine(_root, "evil"));
            }
        });
        var archive = Tar.Of([
                .. Enumerable.Range(0, 40).SelectMany(i => new[] { Tar.File($"real/f{i}", "evil"), Tar.File($"other{i}/x") }),
            ])
            .ToArray();
        for (var i = 0; i < 15; i++)
        {
            try
            {
                ArchiveExtractor.Extract(new MemoryStream(archive), _root);
            }
            catch (IOException)
            {
                // The extraction may fail while the link is in place. Only writes outside the root matter, which
                // Dispose checks.
            }
        }

        await stop.CancelAsync();
        await exchange;
    }

    private void Extract(Stream tar) => ArchiveExtractor.Extract(tar, _root, new ExtractOptions { Whiteouts = WhiteoutForm.Overlay });
}
