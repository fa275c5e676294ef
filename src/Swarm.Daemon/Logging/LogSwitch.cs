using Microsoft.Extensions.Logging;

namespace Swarm.Daemon.Logging;

/// <summary>Log level filter that a reload can change.</summary>
internal sealed class LogSwitch(bool debug, LogLevel level)
{
    private volatile Level _level = new(debug, level);

    internal void Set(bool debug, LogLevel level) => _level = new Level(debug, level);

    /// <summary>Decides whether to log a message. Third-party categories log less than Swarm's own.</summary>
    internal bool Allows(string? category, LogLevel level)
    {
        var current = _level;
        var minimum = current.Debug && current.Minimum > LogLevel.Debug ? LogLevel.Debug : current.Minimum;
        return level
            >= (
                RootOf(category) switch
                {
                    "Microsoft" or "Grpc" => Higher(minimum, LogLevel.Warning),
                    "DotNext" => Higher(minimum, current.Debug ? LogLevel.Information : LogLevel.Warning),
                    _ => minimum,
                }
            );
    }

    /// <summary>
    /// Returns the first part of the category. Called dozens of times per request, for every message that might be
    /// logged.
    /// </summary>
    private static ReadOnlySpan<char> RootOf(ReadOnlySpan<char> category) =>
        category.IndexOf('.') is > 0 and var dot ? category[..dot] : category;

    private static LogLevel Higher(LogLevel one, LogLevel other) => one > other ? one : other;

    private sealed record Level(bool Debug, LogLevel Minimum);
}
