using System.Diagnostics;

namespace Swarm.Testing;

/// <summary>Waits for effects that send no notification.</summary>
public static class Eventually
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <param name="step">Runs between the checks, for example to advance a clock.</param>
    public static async Task HoldsAsync(string what, Func<bool> holds, Action? step = null)
    {
        for (var watch = Stopwatch.StartNew(); !holds(); await Task.Delay(10))
        {
            Assert.True(watch.Elapsed < Deadline, $"not within {Deadline}: {what}");
            step?.Invoke();
        }
    }
}
