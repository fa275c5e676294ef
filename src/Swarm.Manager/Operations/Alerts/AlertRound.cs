using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Alerts;

/// <summary>Compares the recorded alerts with the present failures, and decides what is news.</summary>
internal sealed class AlertRound(StoreView view, Alerting record, IReadOnlyList<Failure> failures, DateTimeOffset now)
{
    /// <summary>Limits the size of the record. It applies to each topic, so that many broken services cannot hide a lost node.</summary>
    internal const int MaxPerTopic = 32;

    private const int FlapCount = 4;
    private static readonly TimeSpan FlapSpan = TimeSpan.FromMinutes(5);

    /// <summary>A failure gets this time to heal by itself.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    /// <summary>A failure that returns sooner has not ended. News also waits this long for other news, to share a message.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(15);

    /// <summary>A failure that returns later is a new one.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(10);

    private readonly Dictionary<FailureKey, Failure> _present = Limited(record, failures).ToDictionary(failure => failure.Key);
    private readonly HashSet<FailureKey> _undecided =
    [
        .. failures.Where(failure => failure.Urgency == Urgency.Undecided).Select(failure => failure.Key),
    ];

    /// <summary>Returns the same instance if nothing has changed.</summary>
    /// <param name="isOutOfSight">Says whether the leader cannot know if a failure has ended.</param>
    internal Alerting Decide(Predicate<Alert> isOutOfSight)
    {
        var begun = _present
            .Keys.Except(record.Alerts.Select(FailureKey.Of))
            .Select(key =>
                Begun(
                    new Alert
                    {
                        Topic = key.Topic,
                        Subject = key.Subject,
                        NodeId = key.NodeId,
                    }
                )
            );
        var alerts = Remembered([.. record.Alerts.Select(alert => Followed(alert, isOutOfSight)), .. begun]);
        if (HasNews(alerts))
        {
            return record with
            {
                Alerts = [.. alerts.Select(alert => NewsAt(alert) <= now ? Announced(alert) : alert)],
                Serial = record.Serial + 1,
            };
        }

        return alerts.SequenceEqual(record.Alerts) ? record : record with { Alerts = [.. alerts] };
    }

    private static IEnumerable<Failure> Limited(Alerting record, IEnumerable<Failure> failures)
    {
        var known = record.Alerts.Where(alert => alert.GoneAt is null || alert.IsOpen()).Select(FailureKey.Of).ToHashSet();
        foreach (
            var topic in failures
                .Where(failure => failure.Urgency != Urgency.Undecided)
                .DistinctBy(failure => failure.Key)
                .GroupBy(failure => failure.Key.Topic)
        )
        {
            var room = Math.Max(0, MaxPerTopic - known.Count(key => key.Topic == topic.Key));
            var byIsKnown = topic.ToLookup(failure => known.Contains(failure.Key));
            foreach (var failure in byIsKnown[true].Concat(byIsKnown[false].Take(room)))
            {
                yield return failure;
            }

            if (byIsKnown[false].Count() - room is > 0 and var more)
            {
                yield return new(
                    new(topic.Key, "(more)"),
                    $"{more} more failures have the topic {topic.Key}",
                    "run swarm doctor",
                    topic.First().Urgency
                )
                {
                    Extent = more,
                };
            }
        }
    }

    private static bool IsFlapping(Alert alert) => alert.Occurrences >= FlapCount && alert.Since - alert.FirstSince >= FlapSpan;

    private static AlertNotice Described(AlertNotice notice, Failure failure, string remark = "") =>
        notice with
        {
            Text = Condition.Printable(failure.Text) + remark,
            Remedy = Condition.Printable(failure.Remedy),
            Extent = failure.Extent,
        };

    private Alert Begun(Alert alert) => alert with { Occurrences = 1, FirstSince = now, Since = now, GoneAt = null };

    private Alert Followed(Alert alert, Predicate<Alert> isOutOfSight)
    {
        var key = FailureKey.Of(alert);
        if (!_present.TryGetValue(key, out var failure))
        {
            var isInDoubt = alert.IsOpen() && (_undecided.Contains(key) || isOutOfSight(alert));
            return alert with { GoneAt = isInDoubt ? null : alert.GoneAt ?? now };
        }

        // An improvement is no news, but a later relapse is.
        if (alert.Notice is { EndedAt: null } open && failure.Extent < open.Extent && now - open.At >= Memory)
        {
            alert = alert with { Notice = Described(open, failure) };
        }

        return (now - alert.GoneAt) switch
        {
            var gap when gap >= Memory => Begun(alert),
            var gap when gap >= Moment => alert with { Occurrences = alert.Occurrences + 1, Since = now, GoneAt = null },
            _ => alert with { GoneAt = null },
        };
    }

    /// <summary>An alert that is over is kept for a receiver that has missed it, and to notice that it flaps.</summary>
    private List<Alert> Remembered(List<Alert> alerts)
    {
        var over = alerts.FindAll(alert => alert.GoneAt is not null && !alert.IsOpen());
        var kept = over.Where(alert => now - alert.GoneAt < Memory || IsOwed(alert))
            .GroupBy(alert => alert.Topic)
            .SelectMany(topic => topic.OrderByDescending(alert => (IsOwed(alert), alert.GoneAt)).Take(2 * MaxPerTopic));
        return [.. alerts.Except(over.Except(kept))];

        bool IsOwed(Alert alert) => record.Receivers.Any(receiver => receiver.Lacks(alert));
    }

    private bool HasNews(List<Alert> alerts)
    {
        var times = alerts.ConvertAll(NewsAt);
        if (now < record.MutedUntil || times.Min() is not { } first)
        {
            return false;
        }

        return times.Where(at => at <= first + Moment).Max() <= now;
    }

    /// <summary>Returns when the start, the growth or the end of a failure becomes news if nothing changes.</summary>
    private DateTimeOffset? NewsAt(Alert alert)
    {
        var failure = _present.GetValueOrDefault(FailureKey.Of(alert));
        if (alert.Notice is { EndedAt: null } open)
        {
            var calm = IsFlapping(alert) ? Memory : Moment;
            return failure?.Extent > open.Extent ? open.At + Patience : alert.GoneAt + calm;
        }

        return failure switch
        {
            null => null,
            { Urgency: Urgency.Immediate } => DateTimeOffset.MinValue,
            _ when IsFlapping(alert) => alert.Since,
            { Urgency: Urgency.Incident } => alert.Since + Patience + ConditionBoard.IncidentTime,
            _ => alert.Since + Patience,
        };
    }

    private Alert Announced(Alert alert)
    {
        if (alert is { GoneAt: not null, Notice: { } open })
        {
            var end = new[] { view.TimeOfDay(alert.GoneAt), open.Since }.Max();
            return alert with { Notice = open with { Serial = record.Serial + 1, EndedAt = end, At = now } };
        }

        var failure = _present[FailureKey.Of(alert)];
        var flaps = IsFlapping(alert) ? $" (flapping: {alert.Occurrences} times since {view.TimeOfDay(alert.FirstSince):u})" : "";
        var notice = new AlertNotice
        {
            Serial = record.Serial + 1,
            Severity = alert.Notice is { EndedAt: null } worsened ? worsened.Severity : failure.Key.Severity,
            Since = view.TimeOfDay(failure.Since ?? alert.Since),
            At = now,
        };
        return alert with { Notice = Described(notice, failure, flaps) };
    }
}
