using System.Diagnostics;
using Swarm.Engine.Volumes.Transfer;
using Swarm.Testing;

namespace Swarm.Engine.Tests.Volumes;

public sealed class TreeSnapshotTests : IDisposable
{
    private const string Describe =
        "find . -printf '%p %y %m %U %n %T@ %l\\n' | sort; find . -type f | sort | xargs cksum; stat -c %b sparse";

    private readonly string _folder = Directory.CreateTempSubdirectory("swarm-snapshot-").FullName;

    public TreeSnapshotTests()
    {
        Directory.CreateDirectory(Tree);
        Run("mkdir a b; echo one >a/f; echo two >b/f; touch -r a/f b/f; ln a/f link; ln -s a/f near; truncate -s 9M sparse; echo x >kept");
    }

    private string Tree => Path.Combine(_folder, "tree");

    private TreeSnapshot Snapshot(string name = "first") => new(Tree, Path.Combine(_folder, name));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("echo new >a/f; echo new >c; rm near; chmod 600 b/f; echo data >>sparse")]
    [InlineData("touch -r b/f time; echo owt >b/f; touch -r time b/f")]
    [InlineData("mv a c; mv b a; mv c b")]
    [InlineData("rm -r a link; echo file >a; mkdir link")]
    public void Tree_returns_from_a_change_and_keeps_the_other_files(string change)
    {
        var (before, kept) = (Run(Describe), Run("stat -c '%i %z' kept"));
        Snapshot().Save(default);

        for (var round = 0; round < 2; round++)
        {
            Run(change);
            Snapshot().Restore(default);
            Assert.Equal((before, kept), (Run(Describe), Run("stat -c '%i %z' kept")));
        }
    }

    [Fact]
    public void Tree_goes_back_and_forth_between_snapshots_and_returns_from_nothing()
    {
        var first = Run(Describe);
        Snapshot().Save(default);
        Run("echo eno >a/f; touch -r b/f a/f");
        var second = Run(Describe);
        Snapshot("second").Save(default);

        Snapshot().Restore(default);
        Assert.Equal(first, Run(Describe));
        Directory.Delete(Tree, recursive: true);
        Snapshot("second").Restore(default);
        Assert.Equal(second, Run(Describe));
    }

    [Fact]
    public void Snapshot_that_does_not_fit_fails_with_the_reason()
    {
        using var disk = new SmallDisk(kibibytes: 1024);
        Run("head -c 2M /dev/urandom >large");
        var failure = Assert.Throws<IOException>(() => new TreeSnapshot(Tree, Path.Combine(disk.Folder, "copy")).Save(default));
        Assert.Contains("no space left on device: the snapshot needs", failure.Message, StringComparison.Ordinal);
    }

    private string Run(string script)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("bash", ["-ec", script]) { WorkingDirectory = Tree, RedirectStandardOutput = true }
        )!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
        return output;
    }
}
