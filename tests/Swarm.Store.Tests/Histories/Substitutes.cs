using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Swarm.Store.Tests.Histories;

/// <summary>
/// What DotNext calls in a history instead of the real time and chance, which it does not let its users inject.
/// <see cref="SubstitutingContext"/> redirects the calls.
/// </summary>
public static class Substitutes
{
    /// <summary>The end of the name of each replaced method, and the name of its substitute.</summary>
    internal static readonly (string Original, string Substitute)[] All =
    [
        ("System.TimeProvider::get_System()", nameof(GetTime)),
        ("System.Random::.ctor()", nameof(NewRandom)),
        ("CancellationTokenSource::CancelAfter(System.TimeSpan)", nameof(CancelAfter)),
        ("CancellationTokenSource::TryReset()", nameof(TryReset)),
        (
            "__TimerQueueTimer::Create(System.Threading.TimerCallback,System.Object,System.TimeSpan,System.TimeSpan,System.Boolean)",
            nameof(CreateTimer)
        ),
        ("__TimerQueueTimer::IsEverQueued(System.Threading.ITimer)", nameof(IsEverQueued)),
        ("Swarm.Linux.DurableFile::Sync(Microsoft.Win32.SafeHandles.SafeFileHandle)", nameof(Sync)),
    ];

    private static readonly ConditionalWeakTable<CancellationTokenSource, ITimer> Deadlines = [];

    internal static World World { get; set; } = null!;

    public static TimeProvider GetTime() => World.Time;

    public static Random NewRandom() => new(World.Random.Next());

    public static void CancelAfter(CancellationTokenSource source, TimeSpan delay) =>
        Deadlines.AddOrUpdate(source, World.After(delay, () => Cancel(source)));

    public static bool TryReset(CancellationTokenSource source)
    {
        if (Deadlines.Remove(source, out var deadline))
        {
            deadline.Dispose();
        }

        return source.TryReset();
    }

    public static ITimer CreateTimer(TimerCallback callback, object state, TimeSpan dueTime, TimeSpan period, bool flowsContext) =>
        World.Time.CreateTimer(callback, state, dueTime, period);

    /// <summary>Tells the library that the timer is not the runtime's own, so it does not reuse it.</summary>
    public static ref bool IsEverQueued(ITimer timer) => ref Unsafe.NullRef<bool>();

    /// <summary>Saves time. <see cref="VolatileDisk"/> takes a file that was replaced as a whole for durable.</summary>
    public static void Sync(SafeHandle file) { }

    private static void Cancel(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The real timer ends with its source.
        }
    }
}
