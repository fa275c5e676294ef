using System.Diagnostics;
using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Linux;

namespace Swarm.Engine.Tests.Volumes;

/// <summary>Saves the path "from", and restores it as "to".</summary>
public sealed class HostPathTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _mounts = [];

    public HostPathTests() => Requires.Root();

    public void Dispose()
    {
        _mounts.ForEach(point => MountNamespace.DetachLazy(_folder[point]));
        _folder.Dispose();
    }

    [Fact]
    public void Archive_has_nothing_of_the_engine_or_the_kernel()
    {
        Run("mkdir -p real/engine/volumes; echo x >real/f; ln -s real from");
        Mount("real/in memory");
        Run("touch 'real/in memory/f'");

        PathOf("to").Fill(Save());

        Assert.Equal("to\nto/engine\nto/f\nto/in memory\n", Run("find to | sort"));
    }

    [Fact]
    public void Mount_point_is_filled_and_gets_the_owner()
    {
        Run("mkdir -p from/a; echo x >from/a/f; chown 70 from; chmod 750 from");
        Mount("to");
        Run("mkdir to/a to/lost+found");
        Assert.False(PathOf("to").HasFiles);

        PathOf("to").Fill(Save());

        Assert.Equal("x\n70 750\na\nlost+found\n", Run("cat to/a/f; stat -c '%u %a' to; ls -A to"));
    }

    [Theory]
    [InlineData("echo saved >from; echo mine >to", "to")]
    [InlineData("mkdir from to; echo saved >from/f; echo mine >to/f", "to/f")]
    public void File_that_has_appeared_is_not_overwritten(string script, string file)
    {
        Run(script);
        Assert.ThrowsAny<IOException>(() => PathOf("to").Fill(Save()));
        Assert.Equal("mine\nfrom\nto\n", Run($"cat {file}; ls -A"));
    }

    [Fact]
    public void Archive_that_is_cut_off_leaves_nothing()
    {
        Run("mkdir from; echo x >from/a; head -c 100000 /dev/urandom >from/b");
        Assert.Throws<EngineException>(() => PathOf("to").Fill(new MemoryStream(Save().ToArray()[..50000])));
        Assert.Equal("from\n", Run("ls -A"));
    }

    private HostPath PathOf(string name) => new($"/{name}", _folder[name], [_folder["real/engine"]]);

    private MemoryStream Save()
    {
        using var archive = new MemoryStream();
        PathOf("from").Write(archive, new ChangedFiles(), isSparse: true);
        return new MemoryStream(archive.ToArray());
    }

    private void Mount(string point)
    {
        Run($"mkdir '{point}'; mount -t tmpfs -o size=8m none '{point}'");
        _mounts.Add(point);
    }

    private string Run(string script)
    {
        var start = new ProcessStartInfo("sh", ["-ec", "exec 2>&1\n" + script])
        {
            WorkingDirectory = _folder.Path,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        Assert.True(process.ExitCode == 0, output);
        return output;
    }
}
