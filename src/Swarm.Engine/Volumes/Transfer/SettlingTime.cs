using static Swarm.Images.Archives.DirectoryCalls;

namespace Swarm.Engine.Volumes.Transfer;

/// <summary>The moment at which a pass began to settle a tree. Only a file that has not changed since then has a reliable stamp.</summary>
/// <param name="clock">The kernel's clock, from which files have their times.</param>
internal sealed class SettlingTime(TimeProvider clock)
{
    private readonly long _began = clock.GetTimestamp();
    private DateTimeOffset _moment = clock.GetUtcNow();

    /// <summary>Makes sure that each later write changes a stamp. Returns <c>null</c> if it cannot.</summary>
    /// <param name="tryAwaitWrites">Linux sets the times of a file when a write begins, and syncfs(2) does not wait for its end.</param>
    internal static SettlingTime? TryBegin(string path, Func<bool> tryAwaitWrites)
    {
        // Files have the kernel's times, whatever clock the daemon was given.
        var settled = new SettlingTime(TimeProvider.System);
        if (!StampsMappedWrites(path) || !tryAwaitWrites())
        {
            return null;
        }

        using var root = OpenRoot(path);
        SyncFileSystem(root);
        return settled;
    }

    /// <summary>Returns about what <see cref="TryBegin"/> would return now. It is good only for an estimate.</summary>
    internal static SettlingTime? Foresee(string path) => StampsMappedWrites(path) ? new(TimeProvider.System) : null;

    /// <param name="seconds">The time of a file's last change, in seconds since 1970.</param>
    internal bool IsAfter(long seconds)
    {
        // Once the clock has been set back, a new change has an old time.
        if (clock.GetUtcNow() - clock.GetElapsedTime(_began) is var byPresentClock && byPresentClock < _moment)
        {
            _moment = byPresentClock;
        }

        return seconds < (_moment - TreeSender.StampResolution).ToUnixTimeSeconds();
    }

    /// <summary>
    /// A write through mmap(2) changes a file's times only if its page was clean. These file systems protect a page again when they
    /// have written it. On others, such as tmpfs, every pass reads all files.
    /// </summary>
    private static bool StampsMappedWrites(string path) =>
        new DriveInfo(path).DriveFormat is "ext2" or "ext3" or "ext4" or "xfs" or "btrfs";
}
