using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.Deployments.Steps;

/// <summary>Decides when a step has been stuck for too long. Nothing of it is stored, so a new leader grants the time again.</summary>
internal sealed class Patience(DateTimeOffset start)
{
    /// <summary>Time that a step may make no progress because of a known problem. Long enough for a few restarts.</summary>
    internal static readonly TimeSpan WithProblem = TimeSpan.FromSeconds(30);

    /// <summary>The same time if nothing is being tried again.</summary>
    private static readonly TimeSpan Final = TimeSpan.FromSeconds(3);

    private int _mostDone;
    private DateTimeOffset? _stuckSince;
    private DateTimeOffset? _finalSince;
    private DateTimeOffset _progressedAt = start;

    /// <summary>A user who grants updates more time by the label has that for problems too.</summary>
    internal static TimeSpan LimitOf(ServiceSpec spec) =>
        LabelDuration.Parse(spec.Annotations.Labels.GetValueOrDefault(UpdateDeadline.Label)) is { } own && own > WithProblem
            ? own
            : WithProblem;

    /// <summary>Returns why the step is given up, or <c>null</c>. No attempt that is under way is cut short.</summary>
    internal string? Judge(StepProgress progress, ServiceSpec spec, DateTimeOffset now)
    {
        if (progress.Done > _mostDone)
        {
            (_mostDone, _stuckSince, _progressedAt) = (progress.Done, null, now);
        }

        _finalSince = progress is { Problem: not null, IsFinal: true } ? _finalSince ?? now : null;
        if (progress.Problem is { } problem)
        {
            _stuckSince ??= now;
            return now - _stuckSince >= LimitOf(spec) || now - _finalSince >= Final ? problem : null;
        }

        _progressedAt = progress.IsBusy || progress.IsComplete ? now : _progressedAt;
        var limit = Deadlines.OfUpdate(spec);
        if (now - _progressedAt < limit)
        {
            return null;
        }

        return progress.FirstStart is { } reason
            ? $"it did not become healthy within {limit.TotalSeconds}s: {reason}"
            : $"no progress for {limit.TotalSeconds}s";
    }
}
