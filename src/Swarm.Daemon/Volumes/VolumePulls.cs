using Swarm.Engine.Images;
using Swarm.Engine.Volumes;
using Swarm.Rpc;
using Swarm.Rpc.Clients;
using Swarm.Rpc.Volumes;

namespace Swarm.Daemon;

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

        await job.Run.WaitAsync(ReportInterval, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
        var hasEnded = job.Run.IsCompleted;
        if (hasEnded)
        {
            await EndAsync(pull.CopyId, job);
        }

        // A pass that began while the tasks ran does not count as the final one.
        var (copied, transferred) = job.Copy?.Progress ?? default;
        return new PassProgress
        {
            IsDone = hasEnded && (job.IsFinal || !pull.IsFinal),
            Copied = copied,
            Transferred = transferred,
        };
    }

    /// <summary>Ends the job of a copy, and then does other work on it.</summary>
    internal Task ReplaceAsync(string copyId, Action work)
    {
        Job job;
        lock (_lock)
        {
            var previous = _jobs.GetValueOrDefault(copyId);
            _jobs[copyId] = job = new Job(isFinal: false, async _ =>
            {
                await (previous?.StopAsync() ?? Task.CompletedTask);
                await NodeVolumes.RunBlockingAsync(work);
            });
        }

        return EndAsync(copyId, job);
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

    private async Task EndAsync(string copyId, Job job)
    {
        try
        {
            await job.Run;
        }
        finally
        {
            lock (_lock)
            {
                if (_jobs.GetValueOrDefault(copyId) == job)
                {
                    _jobs.Remove(copyId);
                }
            }
        }
    }

    private async Task PassAsync(VolumePull pull, Job job)
    {
        var channels = _channels ?? throw new RpcFault(RpcStatus.Unavailable, "this node is starting");
        foreach (var image in pull.Images.Where(image => images.Find(image.Reference) is null))
        {
            await images.PullAsync(
                image.Reference,
                image.RegistryAuth.Length > 0 ? image.RegistryAuth : null,
                progress: null,
                job.Stopping
            );
        }

        if ((job.Copy = volumes.OpenIncoming(pull.CopyId, pull.Name, pull.Labels)) is not { } copy)
        {
            return;
        }

        await NodeVolumes.RunBlockingAsync(() => copy.Prepare(pull.Size, pull.IsFinal, job.Stopping));
        await using (var manifest = copy.OpenManifest())
        {
            var source = new NodeVolumesClient(channels, pull.SourceAddress, pull.SourceNodeId);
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

        internal CancellationToken Stopping => _stop.Token;

        /// <summary>The outcome of a job goes to the caller that waits for it, not to the one that stops it.</summary>
        internal async Task StopAsync()
        {
            await _stop.CancelAsync();
            await Run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
