using Swarm.Builder.Copying;
using Swarm.Images.Archives;

namespace Swarm.Builder.Tests;

/// <summary>Checks the COPY and ADD instructions.</summary>
public sealed class CopyTests
{
    [Fact]
    public async Task Add_extracts_archives_and_copy_matches_patterns()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var archive = new MemoryStream();
        var writer = new TarWriter(archive);
        writer.Write(
            new TarEntry
            {
                Type = TarEntryType.File,
                Name = "in/x"u8.ToArray(),
                Mode = 0b110_100_100,
                Uid = 9,
                Gid = 9,
            },
            "packed"u8
        );
        writer.Finish();
        fixture
            .File("a.tar", System.Text.Encoding.Latin1.GetString(archive.ToArray()))
            .File("1.txt", "1")
            .File("2.txt", "2")
            .File("3.md", "3")
            .File("d/4.txt", "4");
        var image = await fixture.BuildAsync("FROM busybox\nADD a.tar /t/\nCOPY *.txt d/?.txt /c/\nCOPY a.tar /plain\n");
        Assert.Equal(
            "packed 9:9 1.txt 2.txt 4.txt f",
            fixture.Run(image, "echo $(cat /t/in/x) $(stat -c %u:%g /t/in/x) $(ls /c) $([ -f /plain ] && echo f)")
        );
    }

    [Theory]
    [InlineData("COPY root/ /")]
    [InlineData("ADD root/ /")]
    [InlineData("ADD root.tar /")]
    public async Task Directory_is_copied_through_an_existing_directory_link(string instruction)
    {
        using var fixture = await BuildFixture.OpenAsync();
        var archive = Tar.Of(Tar.Folder("lib2"), Tar.File("lib2/new", "x"));
        fixture.File("root/lib2/new", "x").File("root.tar", System.Text.Encoding.Latin1.GetString(archive.ToArray()));
        var image = await fixture.BuildAsync($"FROM busybox\n{LinkedFolder}{instruction}\n");
        Assert.Equal("usr/lib2 new old", fixture.Run(image, "echo $(readlink /lib2) $(ls /usr/lib2)"));
    }

    [Fact]
    public async Task File_does_not_replace_a_directory_of_the_image()
    {
        using var fixture = await BuildFixture.OpenAsync();
        fixture.File("root/bin", "x");
        Assert.Equal("cannot replace to directory /bin with file", (await fixture.GetErrorAsync("FROM busybox\nCOPY root/ /\n")).Message);
    }

    internal const string LinkedFolder = "RUN mkdir -p /usr/lib2 && touch /usr/lib2/old && ln -s usr/lib2 /lib2\n";

    [Theory]
    [InlineData("go-w", 0b110_110_110, false, 0b110_100_100)]
    [InlineData("u=rw,g=r,o=", 0b111_111_111, false, 0b110_100_000)]
    [InlineData("a+X", 0b110_100_100, false, 0b110_100_100)]
    [InlineData("a+X", 0b110_100_100, true, 0b111_101_101)]
    [InlineData("+x", 0b110_100_100, false, 0b111_101_101)]
    [InlineData("u+s,o+t", 0b111_101_101, true, 0b101_111_101_101)]
    [InlineData("4755", 0, false, 0b100_111_101_101)]
    public void Chmod_expressions_are_applied(string text, int before, bool isFolder, int after) =>
        Assert.Equal(after, ModeChange.Parse(text)(before, isFolder));

    [Fact]
    public async Task Add_verifies_the_checksum_of_a_download()
    {
        using var fixture = await BuildFixture.OpenAsync();
        const string digest = "sha256:a57cc2a4dae4f4d5fcfcfb0d7ea39f5ff2ae4fbb2dbb6f1ea4a8ac3f6a3b0e51";
        var actual = "sha256:" + Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData("/d/file"u8));
        var image = await fixture.BuildAsync($"FROM busybox\nADD --checksum={actual} http://files/d/file /x/\n");
        Assert.Equal("/d/file 600", fixture.Run(image, "echo $(cat /x/file) $(stat -c %a /x/file)"));
        var error = await fixture.GetErrorAsync($"FROM busybox\nADD --checksum={digest} http://files/d/file /x/\n");
        Assert.Equal($"digest mismatch {actual}: {digest}", error.Message);
    }

    [Fact]
    public async Task Excluded_files_are_not_copied_and_do_not_affect_the_cache()
    {
        using var fixture = await BuildFixture.OpenAsync();
        fixture
            .File("src/a.cs", "a")
            .File("src/bin/a.dll", "1")
            .File("src/sub/b.cs", "b")
            .File("src/sub/b.log", "1")
            .File("c.cs", "c")
            .File("c.log", "1");
        const string text = "FROM busybox\nCOPY --exclude=bin --exclude=**/*.log src *.cs *.log /x/\n";
        var first = await fixture.BuildAsync(text);
        Assert.Equal("/x /x/a.cs /x/c.cs /x/sub /x/sub/b.cs", fixture.Run(first, "find /x | sort | xargs"));
        fixture.File("src/bin/a.dll", "2").File("src/sub/b.log", "2");
        Assert.Equal(first.Id, (await fixture.BuildAsync(text)).Id);
        fixture.File("src/sub/b.cs", "2");
        Assert.NotEqual(first.Id, (await fixture.BuildAsync(text)).Id);
    }

    [Fact]
    public async Task Copy_with_parents_keeps_directories_after_the_pivot()
    {
        using var fixture = await BuildFixture.OpenAsync();
        fixture
            .File("apps/web/package.json", "w")
            .File("apps/api/package.json", "a")
            .File("apps/api/deep/package.json", "d")
            .File("apps/api/main.js", "m")
            .File("lib/one/x", "x")
            .File("lib/one/y", "y");
        var image = await fixture.BuildAsync(
            "FROM busybox\nCOPY --parents apps/*/package.json /one/\n"
                + "COPY --parents --exclude=one/y ./apps/./**/package.json lib/./one /two/\n"
        );
        Assert.Equal("/one/apps/api/package.json /one/apps/web/package.json", fixture.Run(image, "find /one -type f | sort | xargs"));
        Assert.Equal(
            "/two/api/deep/package.json /two/api/package.json /two/one/x /two/web/package.json",
            fixture.Run(image, "find /two -type f | sort | xargs")
        );
    }

    [Theory]
    [InlineData(
        "COPY nothing /",
        "COPY failed: file not found in build context or excluded by .dockerignore: stat nothing: file does not exist"
    )]
    [InlineData("COPY ../x /", "COPY failed: forbidden path outside the build context: ../x ()")]
    [InlineData("COPY *.no /", "COPY failed: no source files were specified")]
    [InlineData("COPY f g /file", "When using COPY with more than one source file, the destination must be a directory and end with a /")]
    [InlineData("COPY http://localhost/x /", "COPY failed: source can't be a URL for COPY")]
    [InlineData("COPY --chmod=9 f /", "invalid chmod parameter: '9'. it should be octal string and between 0 and 07777")]
    [InlineData("COPY --parents=some f /d/", "expecting boolean value for flag parents, not: some")]
    [InlineData("ADD --checksum=sha256:00 f /d/", "checksum requires HTTP(S) sources")]
    [InlineData("COPY --from=0 f /", "invalid from flag value 0: refers to current build stage")]
    [InlineData("COPY f /bin/busybox/x", "cannot copy to non-directory: /bin/busybox")]
    public async Task Invalid_copy_is_rejected(string instruction, string message)
    {
        using var fixture = await BuildFixture.OpenAsync();
        var images = fixture.Images.Images.List().Count;
        Assert.Equal(message, (await fixture.File("f", "f").File("g", "g").GetErrorAsync($"FROM busybox\n{instruction}\n")).Message);
        Assert.Equal(images, fixture.Images.Images.List().Count);
        Assert.Empty(Directory.EnumerateFileSystemEntries(fixture.Images.Folder["build"]));
    }

    [Fact]
    public async Task Copy_does_not_follow_links_out_of_the_context_or_image()
    {
        using var fixture = await BuildFixture.OpenAsync();
        var secret = fixture.Images.Folder["secret"];
        System.IO.File.WriteAllText(secret, "secret");
        fixture.Link("abs", secret).Link("up", "../../../../../../../../../../../.." + secret).Link("dir", "/").File("f", "mine");
        foreach (var name in new[] { "abs", "up", "dir" + secret })
        {
            Assert.StartsWith("COPY failed: file not found", (await fixture.GetErrorAsync($"FROM busybox\nCOPY {name} /x\n")).Message);
        }

        // In the image, the link points to the image's own file with that path, not to the host's.
        var image = await fixture.BuildAsync($"FROM busybox\nRUN ln -s {fixture.Images.Folder[""]} /out\nCOPY f /out/secret2\n");
        Assert.False(System.IO.File.Exists(fixture.Images.Folder["secret2"]));
        Assert.Equal("mine", fixture.Run(image, $"cat {fixture.Images.Folder["secret2"]}"));
        Assert.Equal("secret", System.IO.File.ReadAllText(secret));
    }
}
