using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Rpc;
using Swarm.Rpc.Dispatch;
using Swarm.Store;

namespace Swarm.Manager.Dispatch;

/// <summary>
/// Writes reported task statuses to the store. Reports that arrive during a commit form the next batch, so that a
/// single report is written without delay.
/// </summary>
internal sealed partial class StatusWriter(IObjectStore store, ILogger logger)
{
    /// <summary>Maximum number of queued reports. Further callers wait.</summary>
    private const int MaxWaiting = 1024;

    /// <summary>Commit attempts per batch. After the last one, the callers must retry.</summary>
    private const int MaxAttempts = 32;

    private readonly Channel<Report> _reports = Channel.CreateBounded<Report>(
        new BoundedChannelOptions(MaxWaiting) { SingleReader = true }
    );

    /// <summary>Returns once the store contains the statuses. Outdated ones are ignored.</summary>
    /// <exception cref="RpcFault">
    /// <see cref="RpcStatus.Unavailable"/>: the statuses have to be reported again.
    /// </exception>
    internal async Task WriteAsync(string nodeId, IReadOnlyCollection<TaskStatusUpdate> updates, CancellationToken cancellation)
    {
        foreach (var part in updates.Chunk(StoreTransaction.MaxChanges))
        {
            var report = new Report(nodeId, part);
            if (!_reports.Writer.TryWrite(report))
            {
                await QueueAsync(report, cancellation);
            }

            await report.Done.Task.WaitAsync(cancellation);

            // The writer completes its callers inline. Yield so that their continuations do not run in its loop.
            await Task.Yield();
        }
    }

    internal async Task RunAsync(CancellationToken cancellation)
    {
        var batch = new List<Report>();
        try
        {
            while (await _reports.Reader.WaitToReadAsync(cancellation))
            {
                var changes = 0;
                while (
                    _reports.Reader.TryPeek(out var next)
                    && (batch.Count == 0 || changes + next.Updates.Length <= StoreTransaction.MaxChanges)
                )
                {
                    _reports.Reader.TryRead(out _);
                    batch.Add(next);
                    changes += next.Updates.Length;
                }

                await WriteAsync(batch, cancellation);
                batch.Clear();
            }
        }
        finally
        {
            _reports.Writer.TryComplete();
            while (_reports.Reader.TryRead(out var left))
            {
                batch.Add(left);
            }

            Fail(batch);
        }
    }

    private async Task QueueAsync(Report report, CancellationToken cancellation)
    {
        try
        {
            await _reports.Writer.WriteAsync(report, cancellation);
        }
        catch (ChannelClosedException)
        {
            throw new RpcFault(RpcStatus.NotLeader, "this node is no longer the leader of the swarm");
        }
    }

    private async Task WriteAsync(List<Report> batch, CancellationToken cancellation)
    {
        var limit = StoreTransaction.MaxChanges;
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var transaction = new StoreTransaction();
            var allFit = Fill(transaction, batch, limit);
            if (transaction.Count == 0)
            {
                Complete(batch);
                return;
            }

            var result = await store.CommitAsync(transaction, cancellation);
            switch (result.Status)
            {
                case CommitStatus.Committed when allFit:
                    Complete(batch);
                    return;
                case CommitStatus.Committed:
                    attempt = -1;
                    break;
                case CommitStatus.TooLarge when transaction.Count > 1:
                    limit = transaction.Count / 2;
                    break;
                case CommitStatus.Conflict:
                    break;
                default:
                    LogNotWritten(result.Status, transaction.Count);
                    Fail(batch);
                    return;
            }
        }

        LogNotWritten(CommitStatus.Conflict, batch.Count);
        Fail(batch);
    }

    /// <summary>
    /// Adds the latest report of each task, if it changes the newest view. Returns whether all of them fit.
    /// </summary>
    private bool Fill(StoreTransaction transaction, List<Report> batch, int limit)
    {
        var view = store.View;
        var tasks = new Dictionary<string, SwarmTask>(StringComparer.Ordinal);
        foreach (var report in batch)
        {
            foreach (var update in report.Updates)
            {
                var known = tasks.GetValueOrDefault(update.TaskId) ?? view.Tasks.Find(update.TaskId);
                if (StatusRules.Apply(known, report.NodeId, update.Status, view.Now) is { } updated)
                {
                    tasks[update.TaskId] = updated;
                }
            }
        }

        foreach (var task in tasks.Values.Take(limit))
        {
            transaction.Update(task);
        }

        return tasks.Count <= limit;
    }

    private static void Complete(List<Report> batch)
    {
        foreach (var report in batch)
        {
            report.Done.TrySetResult();
        }
    }

    private static void Fail(List<Report> batch)
    {
        foreach (var report in batch)
        {
            report.Done.TrySetException(new RpcFault(RpcStatus.Unavailable, "the task statuses could not be saved, report them again"));
        }
    }

    private sealed record Report(string NodeId, TaskStatusUpdate[] Updates)
    {
        internal TaskCompletionSource Done { get; } = new();
    }
}
