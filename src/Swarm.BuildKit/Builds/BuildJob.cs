using System.Globalization;
using Swarm.Builder;
using Swarm.BuildKit.Protocol.Gateway;
using Swarm.Images;
using SolveRequest = Swarm.BuildKit.Protocol.SolveRequest;

namespace Swarm.BuildKit.Builds;

/// <summary>The state of one build. The client uses it in several concurrent calls.</summary>
internal sealed class BuildJob(string name, TimeProvider time)
{
    private const string SourcePrefix = "source-";

    private readonly List<BuildFiles> _sources = [];
    private readonly List<(BuildOutcome Outcome, IDisposable Images)> _outcomes = [];
    private readonly TaskCompletionSource<SolveRequest> _request = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<ReturnRequest> _returned = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private bool _hasEnded;

    public BuildProgress Progress { get; } = new(name, time);

    /// <summary>Completes when the client has requested the build.</summary>
    public Task<SolveRequest> Request => _request.Task;

    /// <summary>Completes with the result of the client's gateway function.</summary>
    public Task<ReturnRequest> Returned => _returned.Task;

    /// <summary>Starts the build. Returns <c>false</c> if it has already started.</summary>
    public bool TryBegin(SolveRequest request) => _request.TrySetResult(request);

    public void Return(ReturnRequest result) => _returned.TrySetResult(result);

    /// <summary>Keeps files that the client wants to read until the build ends. Returns their reference.</summary>
    public string Keep(BuildFiles files)
    {
        lock (_sources)
        {
            if (_hasEnded)
            {
                files.Dispose();
                throw EngineException.BadRequest("the build has already ended");
            }

            _sources.Add(files);
            return SourcePrefix + (_sources.Count - 1).ToString(CultureInfo.InvariantCulture);
        }
    }

    /// <summary>Returns the files, or <c>null</c> if the name is not a reference from <see cref="Keep(BuildFiles)"/>.</summary>
    public BuildFiles? Find(string name)
    {
        lock (_sources)
        {
            return
                name.StartsWith(SourcePrefix, StringComparison.Ordinal)
                && int.TryParse(name.AsSpan(SourcePrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? _sources.ElementAtOrDefault(number)
                : null;
        }
    }

    /// <summary>Keeps an outcome until the build ends, and then releases its images.</summary>
    public BuildOutcome Keep(BuildOutcome outcome, IDisposable images)
    {
        lock (_sources)
        {
            if (_hasEnded)
            {
                images.Dispose();
                throw EngineException.BadRequest("the build has already ended");
            }

            _outcomes.Add((outcome, images));
            return outcome;
        }
    }

    /// <summary>Returns the latest outcome that has exactly these images, or <c>null</c> if there is none.</summary>
    public BuildOutcome? FindOutcome(HashSet<string> images)
    {
        lock (_sources)
        {
            return _outcomes.FindLast(kept => images.SetEquals(kept.Outcome.Images.Select(image => image.Id))).Outcome;
        }
    }

    public void End()
    {
        Progress.End();
        lock (_sources)
        {
            _hasEnded = true;
            _sources.ForEach(files => files.Dispose());
            _sources.Clear();
            _outcomes.ForEach(kept => kept.Images.Dispose());
            _outcomes.Clear();
        }
    }
}
