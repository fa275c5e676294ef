namespace Swarm.Daemon.Host;

/// <summary>
/// Decides, from samples a few seconds apart, when a full garbage collection is worth its pause. The pause grows with the live data.
/// </summary>
/// <param name="allocated">Bytes allocated since the process started.</param>
/// <param name="held">Bytes of live objects and garbage.</param>
internal sealed class GarbageWatch(long allocated, long held)
{
    /// <summary>
    /// Bytes of live managed memory up to which a full collection takes a few milliseconds, whatever the amount of
    /// garbage.
    /// </summary>
    private const long SmallHeap = 32 << 20;

    /// <summary>Bytes of garbage that trigger a collection even while the daemon is busy.</summary>
    private const long LargeGarbage = 256 << 20;

    /// <summary>
    /// A burst of work allocates at least `Burst` bytes. It is over when at most `Calm` bytes are allocated between two
    /// samples.
    /// </summary>
    private const long Burst = 2 << 20,
        Calm = 1 << 20;

    /// <summary>
    /// An idle daemon's own checks allocate less between two samples. That never adds up to a burst, because the collections of the
    /// youngest generation remove it for much less.
    /// </summary>
    internal const long Trickle = 256 << 10;

    /// <summary>Number of samples after which garbage is collected although steady work continues.</summary>
    internal const int SteadySamples = 4;

    /// <summary>Number of calm samples after which a burst is over. A daemon that waits for a busy CPU looks calm for a few.</summary>
    internal const int CalmSamples = 10;

    private long _lastAllocated = allocated;
    private long _allocatedAtTrim = -Burst; // startup counts as a burst

    // _retained is what survived the last collection, and _needed what the daemon holds while idle. During a burst, the
    // first does not show the second.
    private long _needed = held,
        _retained = held;
    private int _samples;
    private int _calmSamples;

    /// <summary>Whether a burst of work had ended by the last sample.</summary>
    public bool IsIdle { get; private set; }

    /// <summary>Takes a sample and returns whether to collect now.</summary>
    public bool ShouldCollect(long allocated, long held)
    {
        var recent = allocated - _lastAllocated;
        _allocatedAtTrim += recent < Trickle ? recent : 0;
        var isCalm = recent <= Calm;
        _calmSamples = isCalm ? _calmSamples + 1 : 0;
        IsIdle = isCalm && allocated - _allocatedAtTrim >= Burst && (_calmSamples >= CalmSamples || IsLarge(held, _needed));
        (_needed, _retained) = (Math.Min(_needed, held), Math.Min(_retained, held));
        _samples = IsLarge(held, _retained) ? _samples + 1 : 0;
        return IsIdle ? _needed < SmallHeap || IsLarge(held, _needed) : held - _retained >= LargeGarbage || _samples >= SteadySamples;
    }

    /// <summary>Records the memory in use after a full collection.</summary>
    public void OnCollected(long held)
    {
        (_needed, _retained) = (IsIdle ? held : _needed, held);
        _samples = 0;
    }

    /// <summary>Ends a sample, so that its own allocations are not counted.</summary>
    public void End(long allocated)
    {
        _lastAllocated = allocated;
        _allocatedAtTrim = IsIdle ? allocated : _allocatedAtTrim;
    }

    private static bool IsLarge(long held, long retained) => held - retained >= Math.Max(SmallHeap, retained / 2);
}
