using Swarm.Engine.Records;
using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// Kills the container when the time in its <see cref="LeaseFile"/> has passed. It has a thread of its own, because the shim's loop can
/// block on the disk of the log.
/// </summary>
internal sealed class ShimLease(string bundle)
{
    /// <summary>A lease that is shortened, or begins again, is noticed within this time.</summary>
    private static readonly TimeSpan Reread = TimeSpan.FromMilliseconds(250);

    private bool _isWatching;
    private volatile LeaseState _state;

    public LeaseState State => _state;

    /// <param name="pid">The container's process, which the caller has not reaped.</param>
    /// <returns>Whether the lease is enforced from now on.</returns>
    public bool Watch(int pid)
    {
        if (!_isWatching && ChildProcess.OpenPidfd(pid) is >= 0 and var process)
        {
            (_isWatching, _state) = (true, LeaseState.Held);
            new Thread(() => Enforce(process)) { IsBackground = true }.Start();
        }

        return _isWatching;
    }

    private void Enforce(int process)
    {
        TimeSpan? end = null;
        while (true)
        {
            // The clock is read first. Otherwise a pause of this thread would make a renewed lease look expired.
            var now = BootClock.Now;
            end = ReadOr(end);
            if (end <= now)
            {
                _state = LeaseState.Expired;
                ChildProcess.SignalThrough(process, Signal.Kill);
                return;
            }

            _state = end is null ? LeaseState.None : LeaseState.Held;
            BootClock.SleepUntil(end < now + Reread ? end.Value : now + Reread);
        }
    }

    /// <summary>A file that cannot be read renews nothing. If it was never read, the lease may be over.</summary>
    private TimeSpan? ReadOr(TimeSpan? known)
    {
        try
        {
            return LeaseFile.Read(bundle);
        }
        catch (IOException)
        {
            return known ?? TimeSpan.Zero;
        }
    }
}
