using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Manager.Loops;

/// <summary>Runs the loops of the leader. One that fails is logged, reported as a condition and started again.</summary>
internal sealed partial class LoopSupervisor(ConditionBoard conditions, TimeProvider time, ILogger logger)
{
    internal ConditionBoard Conditions => conditions;

    /// <summary>Runs a loop until cancelled.</summary>
    /// <param name="pause">Time before the loop starts again.</param>
    internal async Task RunAsync(LeaderLoop loop, TimeSpan pause, CancellationToken leading)
    {
        while (!leading.IsCancellationRequested)
        {
            try
            {
                await loop.RunAsync(leading);
            }
            catch (OperationCanceledException) when (leading.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure)
            {
                LogFailed(loop.Name, failure);
                conditions.RaiseIncident(Condition.OfLoop(loop.Name, failure));
            }

            await Task.Delay(pause, time, leading);
        }
    }

    [LoggerMessage(4203, LogLevel.Error, "Loop {Name} failed; restarting")]
    private partial void LogFailed(string name, Exception failure);
}
