namespace Swarm.Networking.Tests;

/// <summary>Waits for asynchronous effects that send no notification.</summary>
internal static class Waiting
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Checks a condition until it is true, or fails after the timeout.</summary>
    internal static async Task UntilAsync(string expected, Func<bool> condition)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        while (!condition())
        {
            Assert.False(deadline.IsCancellationRequested, $"not within {Timeout.TotalSeconds:0} s: {expected}");
            await Task.Delay(10);
        }
    }
}
