using Swarm.Model;

namespace Swarm.BuildKit.Builds;

/// <summary>
/// The running builds and the most recently ended ones, because a client may ask for the progress of a build after its end. Thread-safe.
/// </summary>
internal sealed class BuildJobs(TimeProvider time)
{
    private static readonly int MaxEnded = Thresholds.Current.EndedBuilds;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, BuildJob> _jobs = [];
    private readonly Queue<string> _ended = [];

    /// <summary>Returns the build. The calls of one build arrive in any order, and the first one creates it.</summary>
    public BuildJob Get(string name)
    {
        lock (_gate)
        {
            return _jobs.TryGetValue(name, out var job) ? job : _jobs[name] = new BuildJob(name, time);
        }
    }

    /// <summary>Returns a build, or <c>null</c> if no call has referred to it recently.</summary>
    public BuildJob? Find(string name)
    {
        lock (_gate)
        {
            return _jobs.GetValueOrDefault(name);
        }
    }

    public void End(string name)
    {
        lock (_gate)
        {
            _jobs[name].End();
            _ended.Enqueue(name);
            if (_ended.Count > MaxEnded)
            {
                _jobs.Remove(_ended.Dequeue());
            }
        }
    }

    /// <summary>Removes a build that was never started, when the client that referred to it has disconnected.</summary>
    public void Forget(string name)
    {
        lock (_gate)
        {
            if (_jobs.TryGetValue(name, out var job) && !job.Request.IsCompleted)
            {
                _jobs.Remove(name);
            }
        }
    }
}
