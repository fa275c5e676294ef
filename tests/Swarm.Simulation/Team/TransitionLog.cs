using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Swarm.Manager.Deployments.Steps;

namespace Swarm.Simulation.Team;

/// <summary>Counts the events that the leaders of all simulated clusters log for the steps of deployments.</summary>
internal sealed class TransitionLog : ILoggerFactory, ILogger
{
    internal ConcurrentDictionary<StepEvent, int> Counts { get; } = [];

    public ILogger CreateLogger(string categoryName) =>
        categoryName == typeof(DeploymentLoop).FullName ? this : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        foreach (var happened in ((IEnumerable<KeyValuePair<string, object?>>)state!).Select(field => field.Value).OfType<StepEvent>())
        {
            Counts.AddOrUpdate(happened, 1, (_, count) => count + 1);
        }
    }

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose() { }
}
