using Swarm.Model;

namespace Swarm.Agent;

/// <summary>Takes an unhealthy task out of service before its container is stopped, which may need the whole grace period.</summary>
internal sealed partial class TaskWorker
{
    /// <summary>There may be no leader that withdraws the task.</summary>
    private static readonly TimeSpan MaxWithdrawal = TimeSpan.FromSeconds(2);

    private async Task<TaskExit> WaitForExitAsync(CancellationToken daemonStopping, CancellationToken cancellation)
    {
        var exit = await _context.Executor.WaitAsync(_task, cancellation);
        if (exit.Obstacle != TaskObstacle.Unhealthy)
        {
            return exit;
        }

        // From here on, an order to stop must not turn the failure into a shutdown.
        await WithdrawAsync(exit.Error, daemonStopping);
        return exit with { Container = await StopContainerAsync(daemonStopping) ?? exit.Container };
    }

    private async Task WithdrawAsync(string error, CancellationToken daemonStopping)
    {
        Avoid(isDead: true);
        var output = await OutputAsync(hasFailed: true, TaskObstacle.Unhealthy);
        Report(_task.Status.State, _task.Status.Message, error, output: output, obstacle: TaskObstacle.Unhealthy);
        using var limit = new CancellationTokenSource(MaxWithdrawal, _context.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, daemonStopping);
        try
        {
            await _context.Networks.WaitForWithdrawalAsync(_task.Id, either.Token);
        }
        catch (OperationCanceledException) when (!daemonStopping.IsCancellationRequested)
        {
            LogNotWithdrawn(_task.Id);
        }
    }
}
