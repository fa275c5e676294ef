using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Daemon.Logging;

/// <summary>Writes what the tiny thresholds have caused into the log, which outlives a killed node.</summary>
internal sealed partial class RareEventLog(TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    internal async Task RunAsync(CancellationToken cancellation)
    {
        if (Thresholds.Current.Seed is not { } seed)
        {
            return;
        }

        LogTiny(Thresholds.Variable, seed);
        while (true)
        {
            await Task.Delay(Interval, time, cancellation);
            var counts = from rare in RareEvent.All let count = rare.Take() where count > 0 select $"{rare.Name}={count}";
            if (string.Join(' ', counts) is [_, ..] text)
            {
                LogCounts(text);
            }
        }
    }

    [LoggerMessage(20, LogLevel.Information, "This daemon is for tests, and keeps very short histories: {Variable}={Seed}")]
    private partial void LogTiny(string variable, long seed);

    [LoggerMessage(21, LogLevel.Information, "Counted {Counts}")]
    private partial void LogCounts(string counts);
}
