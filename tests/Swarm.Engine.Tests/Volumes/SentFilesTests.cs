using Swarm.Engine.Volumes;
using Swarm.Images.Archives;
using Swarm.Images.UserNamespaces;

namespace Swarm.Engine.Tests.Volumes;

public sealed class SentFilesTests : IDisposable
{
    private readonly string _root;

    public SentFilesTests()
    {
        Requires.Root();
        _root = Directory.CreateTempSubdirectory("swarm-sent-").FullName;
    }

    private string Data => Directory.CreateDirectory($"{_root}/_data").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Mount_points_and_modes_do_not_stop_the_next_version()
    {
        Send("one");
        new SentFiles(Data).MakeMountPoint("sub/point", isFolder: false, default);
        File.SetUnixFileMode($"{Data}/sub/one", UnixFileMode.UserRead);
        Send("two");
        Assert.Equal(["point", "two"], Directory.GetFiles($"{Data}/sub").Select(Path.GetFileName).Order());
    }

    [Fact]
    public void Directories_that_running_tasks_have_mounted_stay()
    {
        Send("one");
        new SentFiles(Data).MakeMountPoint("deep/uploads", isFolder: true, default);
        Directory.CreateDirectory($"{Data}/stale");
        using var mounted = DirectoryCalls.OpenRoot($"{Data}/sub");
        Send("two");
        Assert.Equal("two", File.ReadAllText($"/proc/self/fd/{mounted.DangerousGetHandle()}/two"));
        Assert.Equal((true, false), (Directory.Exists($"{Data}/deep/uploads"), Directory.Exists($"{Data}/stale")));
        Assert.False(new SentFiles(Data).IsWritten);
    }

    [Fact]
    public void Any_write_of_a_task_keeps_the_whole_directory()
    {
        Action<string>[] writes =
        [
            File.Delete,
            file => File.WriteAllText(file, "ONE"),
            file => File.WriteAllText(file + "-wal", ""),
            file => File.Move(file, file + "2"),
        ];
        foreach (var write in writes)
        {
            Directory.Delete(Data, recursive: true);
            Send("one");
            write($"{Data}/sub/one");
            var before = Directory.GetFiles($"{Data}/sub");
            Send("two");
            Assert.Equal(before, Directory.GetFiles($"{Data}/sub"));
        }
    }

    [Fact]
    public void Damaged_archive_leaves_the_previous_version()
    {
        Send("one");
        Assert.Throws<InvalidDataException>(() => Send("two", isCut: true));
        Assert.Equal(("one", false), (File.ReadAllText($"{Data}/sub/one"), new SentFiles(Data).IsWritten));
    }

    [Fact]
    public void Mark_of_the_first_format_is_read()
    {
        File.WriteAllText($"{Data}/a", "one");
        File.SetLastWriteTimeUtc($"{Data}/a", DateTime.UnixEpoch.AddSeconds(1000));
        using var root = DirectoryCalls.OpenRoot(Data);
        ExtendedAttributeCalls.Set(
            root,
            "user.swarm.sent",
            "v1 1000 9043b1e133c6b95751dedd2e244c824a3f899d339e4ff71bcc068cb93767cfab"u8,
            "."u8
        );
        Assert.Equal((false, true), (new SentFiles(Data).Needs("v1"), new SentFiles(Data).Needs("v2")));
    }

    private void Send(string version, bool isCut = false)
    {
        File.WriteAllText($"{Directory.CreateDirectory($"{_root}/{version}/sub")}/{version}", version);
        using var tar = new MemoryStream();
        TreeArchiver.Write($"{_root}/{version}", tar);
        var bytes = tar.ToArray();
        var end = isCut ? bytes.AsSpan().LastIndexOfAnyExcept((byte)0) : bytes.Length;
        new SentFiles(Data).Replace(new MemoryStream(bytes[..end]), version, DateTimeOffset.UnixEpoch.AddYears(50), IdMap.None);
    }
}
