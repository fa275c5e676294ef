using Microsoft.Extensions.Time.Testing;
using Swarm.Daemon.Projects;
using Swarm.Testing;

namespace Swarm.Daemon.Tests;

public sealed class ChangedCopiesTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("swarm-changed-").FullName;
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Warning_ends_when_its_directories_are_deleted()
    {
        var copies = new ChangedCopies(_root, _time);
        copies.Add(Directory.CreateDirectory($"{_root}/files").FullName, "web", $"{0:D25}.0");
        Assert.Contains($"{_root}/web.*", Assert.Single(copies.Review()).Message, StringComparison.Ordinal);
        Directory.Delete(Assert.Single(Directory.GetDirectories(_root, "web.*")));
        Assert.Empty(copies.Review());
    }

    [Fact]
    public void Clock_that_jumps_ahead_deletes_nothing_also_after_a_restart()
    {
        var error = TimeSpan.Zero;
        var clock = new WrongClock(_time, () => error);
        var copies = new ChangedCopies(_root, clock);
        copies.Add(Directory.CreateDirectory($"{_root}/files").FullName, "web", $"{0:D25}.0");

        error = TimeSpan.FromDays(30);
        Assert.Single(copies.Review());
        copies = new ChangedCopies(_root, clock);
        Assert.Single(copies.Review());

        error = TimeSpan.FromDays(-30);
        _time.Advance(ChangedCopies.Retention);
        Assert.Empty(copies.Review());
    }

    [Fact]
    public void Crash_loop_does_not_displace_a_larger_copy_and_only_copies_expire()
    {
        var copies = new ChangedCopies(_root, _time);
        foreach (var number in Enumerable.Range(0, 25))
        {
            var folder = Directory.CreateDirectory($"{_root}/files").FullName;
            File.WriteAllBytes($"{folder}/{number}", new byte[number == 0 ? 100_000 : 1]);
            copies.Add(folder, "web", $"{number:D25}.0");
        }

        Assert.Equal((20, 1), (Directory.GetDirectories(_root).Length, Directory.GetFiles(_root, "0", SearchOption.AllDirectories).Length));
        Directory.CreateDirectory($"{_root}/web.saved");
        _time.Advance(TimeSpan.FromDays(6));
        Assert.Contains($"{_root}/web.*", Assert.Single(copies.Review()).Message, StringComparison.Ordinal);
        _time.Advance(TimeSpan.FromDays(1));
        Assert.Empty(copies.Review());
        Assert.Equal([$"{_root}/web.saved"], Directory.GetDirectories(_root));
    }
}
