using Microsoft.Extensions.Logging;
using Swarm.Daemon.Host;
using Swarm.Manager.Operations.Monitoring;
using Swarm.Manager.Operations.Tracing;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Daemon.Managers;

/// <summary>Starts the loops that a manager needs for metrics and traces. Without their settings, nothing runs.</summary>
/// <param name="hasMetrics">Whether the daemon has `--metrics-addr`.</param>
internal sealed partial class NodeMonitoring(bool hasMetrics, ConditionBoard conditions, TimeProvider time, ILoggerFactory loggers)
{
    private readonly OtlpSettings? _traces = ReadTraceSettings(conditions, loggers.CreateLogger<NodeMonitoring>());

    internal TaskStatistics Statistics { get; } = new();

    internal void Start(BackgroundLoops loops, IObjectStore store)
    {
        if (hasMetrics)
        {
            loops.Run("task statistics", token => Statistics.RunAsync(store, token));
        }

        if (_traces is not null)
        {
            var exporter = new TraceExporter(store, _traces, time, loggers.CreateLogger<TraceExporter>()) { Conditions = conditions };
            loops.Run("traces", exporter.CollectAsync);
            loops.Run("trace export", exporter.SendAsync);
        }
    }

    /// <summary>The variables may be set for all programs of the machine, so an unusable one does not stop the daemon.</summary>
    private static OtlpSettings? ReadTraceSettings(ConditionBoard conditions, ILogger logger)
    {
        try
        {
            return OtlpSettings.Read(Environment.GetEnvironmentVariable);
        }
        catch (FormatException e)
        {
            LogNoTraces(logger, e.Message);
            conditions.Raise(
                Condition.Warning("traces", "", $"traces are off: {e.Message}", "correct the variable, and restart the daemon")
            );
            return null;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Traces are off: {Reason}")]
    private static partial void LogNoTraces(ILogger logger, string reason);
}
