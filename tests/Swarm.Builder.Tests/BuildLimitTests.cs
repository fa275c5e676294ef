using System.Text;
using Swarm.Builder.ClientFolders;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Dockerfiles;
using Swarm.Linux;

namespace Swarm.Builder.Tests;

public sealed class BuildLimitTests
{
    /// <summary>The pipes hide the size of the input, so the headers ask for the whole window.</summary>
    private const string WideZstd = "| zstd -q --long=30",
        WideXz = "| xz --lzma2=dict=192MiB,mf=hc3";

    [Theory]
    [InlineData("a.tar.zst", "tar c text " + WideZstd, "limit of 128 MiB")]
    [InlineData("a.txz", "tar c text " + WideXz, "limit of 160 MiB")]
    [InlineData("a", "tar c --sparse --format=gnu holes", "sparse tar members")]
    [InlineData("a", "tar c --sparse --format=pax holes", "sparse tar members")]
    public async Task Archive_past_a_limit_is_refused_instead_of_copied(string name, string command, string refusal)
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer().File(name, Make(command));
        fixture.File(name, Make(command));
        Assert.Contains(refusal, (await fixture.GetErrorAsync($"FROM scratch\nADD {name} /opt/")).Message);
        Assert.Contains(refusal, (await fixture.GetErrorAsync("", new BuildOptions { Address = server.Url(name) })).Message);
    }

    [Fact]
    public async Task Archive_that_begins_with_too_long_a_header_is_refused()
    {
        using var fixture = await BuildFixture.OpenAsync();
        fixture.File("a", Tar.Of(Tar.File(new string('a', 1 << 20))).ToArray());
        Assert.Contains("the limit is 1048576", (await fixture.GetErrorAsync("FROM scratch\nADD a /opt/")).Message);
    }

    [Theory]
    [InlineData("dump.zst", "cat text " + WideZstd)]
    [InlineData("dump.xz", "cat text " + WideXz)]
    [InlineData("damaged.tar.xz", "tar c text | xz -0 >whole; head -c 30 whole")]
    public async Task Compressed_file_that_is_not_known_as_an_archive_is_copied(string name, string command)
    {
        using var fixture = await BuildFixture.OpenAsync();
        var image = await fixture.File(name, Make(command)).BuildAsync($"FROM busybox\nADD {name} /opt/");
        Assert.Equal(name, fixture.Run(image, "ls /opt"));
    }

    [Fact]
    public void Sizes_of_a_Dockerfile_and_an_ignore_file_are_counted_in_bytes()
    {
        DockerfileReader.Read(OfBytes("FROM scratch\n# ", 4 << 20));
        var error = Assert.Throws<EngineException>(() => DockerfileReader.Read(OfBytes("FROM scratch\n# ", (4 << 20) + 2)));
        Assert.Contains("limit of 4194304 bytes", error.Message);

        IgnoreList.Parse(OfBytes("# ", 1 << 20));
        error = Assert.Throws<EngineException>(() => IgnoreList.Parse(OfBytes("# ", (1 << 20) + 2)));
        Assert.Contains("limit of 1048576 bytes", error.Message);

        static string OfBytes(string start, int bytes) => start + new string('ü', (bytes - Encoding.UTF8.GetByteCount(start)) / 2);
    }

    [Fact]
    public async Task Download_of_ADD_leaves_the_reserve()
    {
        using var fixture = await BuildFixture.OpenAsync();
        using var server = new GitServer().File("large", new byte[31 << 19]);
        var folder = fixture.Images.Folder.Make("build");
        var builder = fixture.Builder();
        MountNamespace.MountNew("tmpfs", "tmpfs", folder, "size=16m");
        try
        {
            var options = new BuildOptions { DockerfileText = $"FROM scratch\nADD {server.Url("large")} /" };
            var error = await Assert.ThrowsAnyAsync<Exception>(() =>
                builder.BuildAsync(options, Tar.Of(), static _ => ValueTask.CompletedTask, default)
            );
            Assert.Contains("no space left on device: the download needs", error.Message);
        }
        finally
        {
            MountNamespace.DetachLazy(folder);
        }
    }

    [Theory]
    [InlineData(TarEntryType.Directory)]
    [InlineData(TarEntryType.File)]
    public void Context_without_content_leaves_the_reserve(TarEntryType type)
    {
        using var disk = new SmallDisk(kibibytes: 1024);
        File.WriteAllBytes(Path.Combine(disk.Folder, "other"), new byte[1000 << 10]);
        using var update = new FolderUpdate(
            Path.Combine(disk.Folder, "context"),
            [new ListedFile("a", type, 0, 0, FakeFolder.Time)],
            (0, 0)
        );
        var error = Assert.Throws<IOException>(() => update.Begin([], default).ForEach(at => update.Write(at, [])));
        Assert.Contains("the build context needs", error.Message);
    }

    /// <summary>Returns the output of a command that may read the files "text" and "holes".</summary>
    private static byte[] Make(string command)
    {
        Requires.Programs("/usr/bin/zstd", "/usr/bin/xz");
        using var folder = new TemporaryFolder();
        Tar.Run("sh", "-ec", $"cd {folder.Make("in")}; echo x >text; truncate -s 1M holes; {command} >../out");
        return File.ReadAllBytes(folder["out"]);
    }
}
