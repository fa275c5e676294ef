using Swarm.Model;

namespace Swarm.Agent;

internal sealed partial class TaskWorker
{
    /// <summary>Each report is a write to the store.</summary>
    private static readonly TimeSpan PullReportInterval = TimeSpan.FromSeconds(10);

    /// <summary>The managers take each report as progress of an update, so a pull that receives nothing must stay silent.</summary>
    private async Task PullAsync(CancellationToken cancellation)
    {
        var (received, reported) = (0L, 0L);
        using var timer = new PeriodicTimer(PullReportInterval, _context.Time);
        var pull = _context.Executor.PullAsync(_task, bytes => Volatile.Write(ref received, bytes), cancellation);
        while (await System.Threading.Tasks.Task.WhenAny(pull, timer.WaitForNextTickAsync(CancellationToken.None).AsTask()) != pull)
        {
            var bytes = Volatile.Read(ref received);
            if (bytes > reported)
            {
                reported = bytes;
                Report(TaskState.Preparing, $"pulling: {bytes:N0} bytes received");
            }
        }

        await pull;
    }
}
