using Microsoft.Extensions.Time.Testing;

namespace Swarm.Chaos.Tests;

internal static class FakeClock
{
    /// <summary>Runs work that only waits for time. Outside xUnit's context, each timer continues it before the clock moves on.</summary>
    public static Task<T> DriveAsync<T>(this FakeTimeProvider time, Func<Task<T>> work) =>
        Task.Run(() =>
        {
            var (running, start) = (work(), time.GetTimestamp());
            while (!running.IsCompleted)
            {
                Assert.True(time.GetElapsedTime(start) < TimeSpan.FromHours(1), "the work does not end");
                time.Advance(TimeSpan.FromMilliseconds(50));
            }

            return running;
        });
}
