using System.Collections.Concurrent;

namespace Swarm.Engine.Runtime;

/// <summary>Lets the first start that needs a seccomp filter compile it, while the starts that come with it wait for the cache.</summary>
internal sealed class FirstCompilations(TimeProvider time)
{
    /// <summary>The first start may hang, for example on a mount. The others then compile the filter themselves.</summary>
    internal static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, Task> _ends = new(StringComparer.Ordinal);

    /// <summary>Returns false at once to the first caller, and true to all others when the first one's start has ended.</summary>
    /// <param name="ownStart">Completes when the caller's start has ended, in whatever way.</param>
    internal async Task<bool> WaitAsync(string key, Task ownStart, CancellationToken cancellation)
    {
        var end = Task.WhenAny(ownStart, Task.Delay(Patience, time, CancellationToken.None));
        if (_ends.TryAdd(key, end))
        {
            return false;
        }

        await _ends[key].WaitAsync(cancellation);
        return true;
    }
}
