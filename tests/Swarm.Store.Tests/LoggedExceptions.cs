using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Swarm.Store.Tests;

/// <summary>Collects the entries that would put a stack trace into a daemon's log.</summary>
internal sealed class LoggedExceptions : ConcurrentQueue<string>, ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (IsEnabled(logLevel) && exception is not null)
        {
            Enqueue($"{formatter(state, exception)}: {exception}");
        }
    }

    public void Dispose() { }
}
