using Swarm.Manager.Loops;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Alerts;

/// <summary>Delivers to one receiver, one request at a time and in the background.</summary>
internal sealed class Courier(IObjectStore store, AlertSender sender, AlertReceiver addressee, TimeProvider time)
{
    /// <summary>The time between pings and between repetitions for Alertmanager, and the longest between attempts.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RetryStep = TimeSpan.FromSeconds(5),
        MaxRetryAfter = TimeSpan.FromHours(1);

    /// <summary>News that follows a message this closely shares the next one. Alertmanager groups by its own rules.</summary>
    private static readonly TimeSpan Spacing = TimeSpan.FromSeconds(15);

    private Task<Refusal?>? _attempt;
    private int _refusals;

    /// <summary>The timestamp at which the last attempt began, or that of its refusal.</summary>
    private long? _last;
    private TimeSpan _pause;

    internal Condition? Problem { get; private set; }

    internal bool Serves(AlertReceiver receiver) =>
        (receiver.Name, receiver.Kind, receiver.Url, receiver.Added) == (addressee.Name, addressee.Kind, addressee.Url, addressee.Added);

    /// <summary>Never waits for the receiver.</summary>
    internal async Task StartIfDueAsync(CancellationToken cancellation)
    {
        if (_attempt is { IsCompleted: true })
        {
            Note(await _attempt);
            _attempt = null;
        }

        if (_attempt is not null || store.View.Alerting is not { } record || record.Receivers.FirstOrDefault(Serves) is not { } receiver)
        {
            return;
        }

        var elapsed = _last is { } last ? time.GetElapsedTime(last) : Period;
        var repeats = receiver.Kind is ReceiverKind.Ping or ReceiverKind.Alertmanager && (elapsed >= Period || Problem is not null);
        if (elapsed >= _pause && (repeats || record.Alerts.Any(receiver.Lacks)))
        {
            _last = time.GetTimestamp();
            _attempt = DeliverAsync(record, receiver, cancellation);
        }
    }

    private void Note(Refusal? refusal)
    {
        if (refusal is null)
        {
            (_refusals, _pause, Problem) = (0, addressee.Kind == ReceiverKind.Alertmanager ? TimeSpan.Zero : Spacing, null);
            return;
        }

        _refusals++;
        _last = time.GetTimestamp();
        var ticks = Math.Clamp(refusal.RetryAfter.Ticks, Math.Min(RetryStep.Ticks * _refusals, Period.Ticks), MaxRetryAfter.Ticks);
        (_pause, var remedy) = refusal.IsFinal
            ? (TimeSpan.MaxValue, $"give it a new URL: swarm alert add {addressee.Name} discord")
            : (TimeSpan.FromTicks(ticks), $"repair it, and try it with swarm alert test {addressee.Name}; the leader keeps trying");
        Problem = Condition.Failure(
            ClusterFailures.ReceiverTopic,
            addressee.Name,
            $"the receiver {addressee.Name} {refusal.Reason}",
            remedy
        );
    }

    private async Task<Refusal?> DeliverAsync(Alerting record, AlertReceiver receiver, CancellationToken cancellation)
    {
        // A leader that was cut off or frozen learns here that it is none.
        var view = await store.ReadWhenLedAsync(time, cancellation);
        var alerts = record.Alerts.Where(alert => receiver.Lacks(alert) || (receiver.Kind == ReceiverKind.Alertmanager && alert.IsOpen()));
        var refusal = await sender.SendAsync(new AlertMessage(receiver, view.Cluster!.Id, [.. alerts], time.GetUtcNow()), cancellation);

        // A ping is recorded too, so that no further one follows if the cluster cannot store changes.
        if (refusal is null && (receiver.Delivered < record.Serial || receiver.Kind == ReceiverKind.Ping))
        {
            await store.UpdateAllAsync(() => Receipt(record.Serial), time, cancellation);
        }

        return refusal;
    }

    private IEnumerable<IStoreObject> Receipt(long serial)
    {
        if (store.View.Alerting is { } record && serial <= record.Serial && record.Receivers.FirstOrDefault(Serves) is { } receiver)
        {
            yield return record with
            {
                Receivers = record.Receivers.Replace(receiver, receiver with { Delivered = serial, DeliveredAt = time.GetUtcNow() }),
            };
        }
    }
}
