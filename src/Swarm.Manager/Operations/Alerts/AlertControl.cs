using Swarm.Manager.Control.Requests;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Operations.Alerts;

/// <summary>Serves the commands of `swarm alert`. No error repeats an invalid argument, because that may be a misplaced URL.</summary>
public sealed class AlertControl(IObjectStore store, TimeProvider time)
{
    private const int MaxReceivers = 16,
        MaxName = 64,
        MaxUrl = 2048;
    private static readonly TimeSpan MaxDuration = TimeSpan.FromDays(366);

    public static string NameOf(ReceiverKind kind) => kind.ToString().ToLowerInvariant();

    public Task AddAsync(string name, string kind, string url, CancellationToken cancellation)
    {
        var receiver = new AlertReceiver
        {
            Name = Checked(name),
            Kind = KindOf(kind),
            Url = url,
        };
        CheckUrl(receiver);
        return CommitAsync(
            view =>
            {
                if (view.Alerting is not { } record)
                {
                    return new StoreTransaction().Create(new Alerting { Receivers = [receiver] });
                }

                if (record.Receivers.FirstOrDefault(other => other.Name == name) is { } old)
                {
                    if (old.Kind != receiver.Kind)
                    {
                        throw new ControlException(
                            409,
                            $"the receiver {name} exists, and is of the kind {NameOf(old.Kind)}: choose another name"
                        );
                    }

                    return new StoreTransaction().Update(record with { Receivers = record.Receivers.Replace(old, old with { Url = url }) });
                }

                if (record.Receivers.Length >= MaxReceivers)
                {
                    throw new ControlException(409, $"a cluster can have at most {MaxReceivers} receivers");
                }

                return new StoreTransaction().Update(
                    record with
                    {
                        Receivers = record.Receivers.Add(receiver with { Added = record.Serial }),
                    }
                );
            },
            cancellation
        );
    }

    public Task RemoveAsync(string name, CancellationToken cancellation) =>
        CommitAsync(
            view =>
            {
                var receiver = Find(view, name);
                var rest = view.Alerting! with { Receivers = view.Alerting.Receivers.Remove(receiver) };
                return rest.Receivers.IsEmpty ? new StoreTransaction().Delete(rest) : new StoreTransaction().Update(rest);
            },
            cancellation
        );

    public async Task TestAsync(string name, AlertSender sender, CancellationToken cancellation)
    {
        var view = await store.ReadAsync(cancellation);
        if (await sender.SendAsync(AlertMessage.Test(Find(view, name), view.Cluster!.Id, time.GetUtcNow()), cancellation) is { } refusal)
        {
            throw new ControlException(502, $"the receiver {name} {refusal.Reason}");
        }
    }

    public Task MuteAsync(TimeSpan duration, CancellationToken cancellation) =>
        CommitAsync(
            view =>
            {
                var record = view.Alerting ?? throw new ControlException(409, "there is no receiver to mute");
                return new StoreTransaction().Update(
                    record with
                    {
                        MutedUntil = duration == TimeSpan.Zero ? null : view.Now + Checked(duration),
                    }
                );
            },
            cancellation
        );

    public Task LimitBackupAgeAsync(TimeSpan age, CancellationToken cancellation) =>
        CommitAsync(view => new StoreTransaction().Update(view.Cluster! with { MaxBackupAge = Checked(age) }), cancellation);

    private static AlertReceiver Find(StoreView view, string name) =>
        view.Alerting?.Receivers.FirstOrDefault(receiver => receiver.Name == name)
        ?? throw ControlException.NotFound($"there is no receiver {Checked(name)}");

    /// <summary>ntfy has the same rule for its topics.</summary>
    private static bool IsName(string text) =>
        text.Length is > 0 and <= MaxName && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');

    private static string Checked(string name)
    {
        if (!IsName(name))
        {
            throw new ControlException(400, $"the name of a receiver has 1 to {MaxName} letters, digits, hyphens or underscores");
        }

        return name;
    }

    private static TimeSpan Checked(TimeSpan duration)
    {
        if (duration < TimeSpan.Zero || duration > MaxDuration)
        {
            throw new ControlException(400, $"the duration must be between 0 and {MaxDuration.TotalDays} days");
        }

        return duration;
    }

    private static ReceiverKind KindOf(string name)
    {
        var kinds = Enum.GetValues<ReceiverKind>().ToDictionary(NameOf, StringComparer.OrdinalIgnoreCase);
        if (!kinds.TryGetValue(name, out var kind))
        {
            throw new ControlException(400, $"the kind of a receiver is one of {string.Join(", ", kinds.Keys)}");
        }

        return kind;
    }

    private static void CheckUrl(AlertReceiver receiver)
    {
        var isPlain = receiver.Url.Length <= MaxUrl && receiver.Url.All(letter => letter is > ' ' and <= '~');
        if (!isPlain || !Uri.TryCreate(receiver.Url, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
        {
            throw new ControlException(
                400,
                $"the URL must begin with https:// or http://, and be one word of at most {MaxUrl} ASCII characters"
            );
        }

        if (receiver.Kind == ReceiverKind.Ntfy && !IsName(AlertMessage.NtfyPartsOf(url.AbsolutePath).Topic))
        {
            throw new ControlException(400, "the URL of ntfy must end with a topic, as in https://ntfy.example.com/shop");
        }
    }

    private Task<bool> CommitAsync(Func<StoreView, StoreTransaction> decide, CancellationToken cancellation) =>
        store.CommitAsync(view => (decide(view), true), nameTaken: null, cancellation);
}
