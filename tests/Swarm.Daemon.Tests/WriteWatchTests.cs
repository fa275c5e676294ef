using Microsoft.Extensions.Time.Testing;
using Swarm.Daemon.Volumes;
using Swarm.Engine.Configuration;
using Swarm.Engine.Volumes;
using Swarm.Images.Events;
using Swarm.Rpc.Volumes;

namespace Swarm.Daemon.Tests;

public sealed class WriteWatchTests : IDisposable
{
    private static readonly UsedVolume Data = new() { Name = "data" };
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly string _root = Directory.CreateTempSubdirectory("swarm-writes-").FullName;
    private readonly FakeTimeProvider _time = new();
    private readonly VolumeStore _volumes;
    private readonly WriteWatch _watch;

    public WriteWatchTests()
    {
        var options = new EngineOptions
        {
            DataRoot = Path.Combine(_root, "data"),
            ExecRoot = Path.Combine(_root, "exec"),
            ShimCommand = [],
        };
        _volumes = new VolumeStore(options, TimeProvider.System, new EventBus(TimeProvider.System));
        _volumes.Create(new VolumeCreateRequest { Name = Data.Name }, anonymous: false);
        _watch = new WriteWatch(_volumes, _time);
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void One_stall_of_the_daemon_does_not_hide_the_first_write()
    {
        Assert.False(LookFor(TimeSpan.Zero));
        Assert.False(LookFor(Second));

        Write();

        Assert.True(LookFor(TimeSpan.Zero));
    }

    [Fact]
    public void A_directory_that_is_always_slow_to_read_is_read_seldom()
    {
        Assert.False(LookFor(Second));
        Assert.False(LookFor(Second));

        Write();

        Assert.False(LookFor(Second));
        _time.Advance(100 * Second);
        Assert.True(LookFor(Second));
    }

    private void Write() => File.WriteAllText(Path.Combine(_volumes.DataPath(Data.Name), "row"), "first");

    /// <summary>Returns whether the volume is reported as written.</summary>
    private bool LookFor(TimeSpan duration)
    {
        _time.AutoAdvanceAmount = duration;
        _watch.Update([Data]);
        return Assert.Single(_watch.Current).IsWritten;
    }
}
