using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Swarm.Store;
using Swarm.Store.Inspection;

namespace Swarm.Daemon.Logging;

/// <summary>Replaces the ids of nodes by their names in the messages of a manager. It does not own <paramref name="loggers"/>.</summary>
internal sealed partial class NamingLoggers(ILoggerFactory loggers) : ILoggerFactory
{
    private volatile IObjectStore? _store;

    /// <summary>The store logs while it opens, so it exists only after its logger.</summary>
    internal void UseNamesOf(IObjectStore store) => _store = store;

    public ILogger CreateLogger(string categoryName) => new Logger(loggers.CreateLogger(categoryName), this);

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose() { }

    private string WithNames(string message) =>
        _store?.View is { } view ? Id().Replace(message, id => NodeNames.Of(view, id.Value)) : message;

    /// <summary>An id inside a path or the name of a task stays.</summary>
    [GeneratedRegex(@"(?<![\w./-])[0-9a-z]{25}(?![\w/-]|\.\w)")]
    private static partial Regex Id();

    private sealed class Logger(ILogger target, NamingLoggers names) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => target.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => target.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        ) => target.Log(logLevel, eventId, state, exception, (values, failure) => names.WithNames(formatter(values, failure)));
    }
}
