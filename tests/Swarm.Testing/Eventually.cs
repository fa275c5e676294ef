using System.Diagnostics;

namespace Swarm.Testing;

/// <summary>Waits for effects that send no notification.</summary>
public static class Eventually
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    public static async Task HoldsAsync(string what, Func<bool> holds)
    {
        for (var watch = Stopwatch.StartNew(); !holds(); await Task.Delay(10))
        {
            Assert.True(watch.Elapsed < Deadline, $"not within {Deadline}: {what}");
        }
    }
}
