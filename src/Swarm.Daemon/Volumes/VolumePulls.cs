using Swarm.Engine.Volumes;
using Swarm.Images;
using Swarm.Images.Images;
using Swarm.Rpc;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Volumes;

namespace Swarm.Daemon.Volumes;

/// <summary>
/// Runs the passes that fill this node's incoming copies, so that they outlive a leader. Each copy has one job at a time.
/// </summary>
internal sealed class VolumePulls(VolumeStore volumes, IImageStore images, TimeProvider time)
{
    private static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Job> _jobs = new(StringComparer.Ordinal);

    /// <summary>The connections to other nodes, while this one is in a cluster.</summary>
    private volatile RpcChannels? _channels;

    internal void Start(RpcChannels channels) => _channels = channels;

    /// <inheritdoc cref="INodeVolumes.PullAsync"/>
    internal async Task<PassProgress> PullAsync(VolumePull pull, CancellationToken cancellation)
    {
        Job? job;
        lock (_lock)
        {
            if (!_jobs.TryGetValue(pull.CopyId, out job))
            {
                _jobs[pull.CopyId] = job = new Job(pull.IsFinal, self => NodeVolumes.AnswerAsync(() => PassAsync(pull, self)));
            }
        }

        return await ProgressAsync(job, pull.IsFinal, cancellation);
    }

    /// <inheritdoc cref="INodeVolumes.RefreshAsync"/>
    internal Task<PassProgress> RefreshAsync(StandbyPass pass, CancellationToken cancellation)
    {
        var first = pass.Pulls[0];
        Job? job;
        lock (_lock)
        {
            if (!_jobs.TryGetValue(first.CopyId, out job) || (job.BegunAt, job.IsFinal) != (pass.BegunAt, first.IsFinal))
            {
                job = Replace([.. pass.Pulls.Select(pull => pull.CopyId)], first.IsFinal, self =>
                    NodeVolumes.AnswerAsync(() => RefreshAsync(pass, self))
                );
                job.BegunAt = pass.BegunAt;
            }
        }

        return ProgressAsync(job, first.IsFinal, cancellation);
    }

    private async Task<PassProgress> ProgressAsync(Job job, bool isFinal, CancellationToken cancellation)
    {
        await job.Run.WaitAsync(ReportInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        var hasEnded = job.Run.IsCompleted;
        if (hasEnded)
        {
            await EndAsync(job);
        }

        // A pass that began while the tasks ran does not count as the final one.
        var (copied, transferred) = job.Copy?.Progress ?? default;
        return job.Result with { IsDone = hasEnded && (job.IsFinal || !isFinal), Copied = copied, Transferred = transferred };
    }

    /// <summary>Ends the job of a copy, and then does other work on it.</summary>
    internal Task ReplaceAsync(string copyId, Action work)
    {
        lock (_lock)
        {
            return EndAsync(Replace([copyId], isFinal: false, _ => NodeVolumes.RunBlockingAsync(work)));
        }
    }

    /// <summary>Ends all passes, because the node leaves its cluster or stops.</summary>
    internal void Stop()
    {
        lock (_lock)
        {
            _channels = null;
            foreach (var job in _jobs.Values)
            {
                // A copy is safe at any moment, so a slow disk need not delay the stop.
                _ = job.StopAsync();
            }
        }
    }

    /// <summary>Begins a job that first ends those of its copies. The caller has the lock.</summary>
    private Job Replace(List<string> copyIds, bool isFinal, Func<Job, Task> run)
    {
        var previous = copyIds.Select(_jobs.GetValueOrDefault).OfType<Job>().ToList();
        var job = new Job(isFinal, async self =>
        {
            await Task.WhenAll(previous.Select(one => one.StopAsync()));
            await run(self);
        });
        copyIds.ForEach(id => _jobs[id] = job);
        return job;
    }

    private async Task EndAsync(Job job)
    {
        try
        {
            await job.Run;
        }
        catch (OperationCanceledException e)
        {
            throw new RpcFault(RpcStatus.Unavailable, "the copying was interrupted", inner: e);
        }
        finally
        {
            lock (_lock)
            {
                foreach (var (copyId, _) in _jobs.Where(pair => pair.Value == job).ToList())
                {
                    _jobs.Remove(copyId);
                }
            }
        }
    }

    private NodeVolumesClient SourceOf(VolumePull pull) =>
        new(_channels ?? throw new RpcFault(RpcStatus.Unavailable, "this node is starting"), pull.SourceAddress, pull.SourceNodeId);

    private async Task RefreshAsync(StandbyPass pass, Job job)
    {
        var freeze = await new StandbyRefresh(volumes, SourceOf(pass.Pulls[0]), pass, time).RunAsync(job.Stopping);
        job.Result = new PassProgress { Freeze = freeze, HasCompared = pass.Compares };
        try
        {
            foreach (var pull in pass.Pulls)
            {
                await PrepareTasksAsync(pull, job);
            }
        }
        catch (EngineException e)
        {
            job.Result = job.Result with { Warning = $"its tasks could not start there: {e.Message}" };
        }
    }

    private async Task PrepareTasksAsync(VolumePull pull, Job job)
    {
        if (pull.BindSources.FirstOrDefault(path => !Path.Exists(path)) is { } missing)
        {
            throw EngineException.BadRequest($"bind source path does not exist: {missing}");
        }

        foreach (var image in pull.Images.Where(image => images.Find(image.Reference) is null))
        {
            await images.PullAsync(
                image.Reference,
                image.RegistryAuth.Length > 0 ? image.RegistryAuth : null,
                progress: null,
                job.Stopping
            );
        }
    }

    private async Task PassAsync(VolumePull pull, Job job)
    {
        var source = SourceOf(pull);
        await PrepareTasksAsync(pull, job);
        await NodeVolumes.RunBlockingAsync(() => volumes.Reuse(pull.BaseCopyId, pull.CopyId, pull.Name, staysWhole: false));
        if ((job.Copy = volumes.OpenIncoming(pull.CopyId, pull.Name, pull.Labels)) is not { } copy)
        {
            return;
        }

        await NodeVolumes.RunBlockingAsync(() => copy.Prepare(pull.Size, pull.IsFinal, job.Stopping));
        await using (var manifest = copy.OpenManifest())
        {
            await source.ReceiveAsync(
                pull with
                {
                    Images = [],
                },
                manifest,
                changes => NodeVolumes.RunBlockingAsync(() => copy.Apply(changes)),
                job.Stopping
            );
        }

        if (pull.IsFinal)
        {
            await NodeVolumes.RunBlockingAsync(() => copy.Finish(job.Stopping));
        }
    }

    private sealed class Job
    {
        private readonly CancellationTokenSource _stop = new();

        internal Job(bool isFinal, Func<Job, Task> run) => (IsFinal, Run) = (isFinal, Task.Run(() => run(this)));

        internal bool IsFinal { get; }

        internal Task Run { get; }

        internal IncomingCopy? Copy { get; set; }

        /// <summary>Tells the passes of a standby apart.</summary>
        internal DateTimeOffset? BegunAt { get; set; }

        internal PassProgress Result { get; set; } = new();

        internal CancellationToken Stopping => _stop.Token;

        /// <summary>The outcome of a job goes to the caller that waits for it, not to the one that stops it.</summary>
        internal async Task StopAsync()
        {
            await _stop.CancelAsync();
            await Run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
