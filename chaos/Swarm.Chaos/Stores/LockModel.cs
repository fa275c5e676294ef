using System.Text.RegularExpressions;
using Swarm.Chaos.Checkers;
using Swarm.Chaos.Histories;
using Swarm.Chaos.Yaml;

namespace Swarm.Chaos.Stores;

/// <summary>Takes a lock, holds it and releases it, each time as a new owner. It never has two holders.</summary>
/// <param name="lease">The time after which the lock is free again by itself. <c>null</c> if it never is.</param>
/// <param name="hasUse">Whether holders also work on what the lock protects.</param>
internal sealed partial class LockModel(string name, TimeSpan? lease, bool hasUse) : IStoreModel
{
    private const int Attempts = 100;
    private const double Overstay = 1.5;

    private static readonly TimeSpan LongestHold = TimeSpan.FromSeconds(4);

    /// <summary>Holders do not outstay a longer lease, because the run would see too few of them.</summary>
    private static readonly TimeSpan ShortLease = TimeSpan.FromSeconds(10);

    public IReadOnlyList<StoreRequest> Reads => [];

    public TimeSpan FirstRound => hasUse && lease <= ShortLease ? lease.Value * Overstay : TimeSpan.Zero;

    public static LockModel FromYaml(YamlMap map, int index, Dictionary<string, CallSpec> operations) =>
        new(
            $"l{index + 1}",
            map.ReadOrNull("lease", Units.Positive, Units.APositive),
            hasUse: operations.Count == 0 || operations.ContainsKey(StoreRequest.Use)
        );

    public async Task<string?> TryAsync(StoreTrial trial, CancellationToken cancellation)
    {
        var first = await trial.Client.CallAsync(Acquire(trial.Values), cancellation);
        var problem = StoreTrial.Problem(first) ?? await TryHoldingAsync(first, trial, cancellation);
        var unreleased = await trial.CallAsync([Release(first)], cancellation);
        return problem ?? unreleased;
    }

    public string? Misfit(Operation read, IReadOnlyList<Operation> trial) => null;

    public IEnumerable<StoreRequest> Requests(SeededRandom dice, StoreValues values, Func<Operation> last)
    {
        // A request that timed out may still acquire the lock. Without a lease, it would never be released.
        var doubts = new Queue<Operation>();
        var outstays = false;
        while (true)
        {
            yield return Acquire(values);
            var acquire = last();
            if (acquire.Outcome == Outcome.Failed)
            {
                if (doubts.TryDequeue(out var doubt))
                {
                    doubts.Enqueue(doubt);
                    yield return Release(doubt);
                }

                continue;
            }

            var isHeld = acquire.Outcome == Outcome.Ok;
            outstays ^= isHeld;
            foreach (var request in isHeld ? Holding(acquire, outstays, dice, Challenges(values, last, doubts)) : [Release(acquire)])
            {
                yield return request;
            }

            for (var attempt = 1; attempt < Attempts && last().Outcome == Outcome.Unknown; attempt++)
            {
                yield return Release(acquire);
            }

            if (!(lease <= ShortLease) && (acquire.Outcome != Outcome.Ok || last().Outcome != Outcome.Ok))
            {
                doubts.Enqueue(acquire);
            }
        }
    }

    public Operation Understand(Operation operation, string answer, StoreValues values) =>
        operation.Kind == OperationKind.Acquire && answer.Length > 0
            ? operation with
            {
                Answer = StoreClient.Shortened(answer),
            }
            : operation;

    public Judgement Judge(string property, IReadOnlyList<Operation> history, IReadOnlyList<Operation> final, TimeProvider time)
    {
        var holders = LockHolder.In(history.Where(operation => !operation.IsTrial), lease);
        if (Judgement.Violated(property, [LockHolder.Overlaps(holders), LockHolder.LateUses(holders)]) is { } violated)
        {
            return violated;
        }

        if (holders.Count < 2)
        {
            return Judgement.Of(Finding.Unknown(property, "the lock never passed from one holder to another"));
        }

        var uses = holders.Sum(holder => holder.Uses.Count);
        return Judgement.Of(Finding.Held(property, $"{holders.Count} holders had the lock one at a time, and used it {uses} times"));
    }

    private async Task<string?> TryHoldingAsync(Operation first, StoreTrial trial, CancellationToken cancellation)
    {
        if (hasUse && trial.Spec.Program is null && await trial.CallAsync([Use(first)], cancellation) is { } problem)
        {
            return problem;
        }

        // A lease that the scenario does not name shows here.
        await Task.Delay(lease is null ? LongestHold : TimeSpan.Zero, trial.Time, cancellation);
        var second = await trial.Client.CallAsync(Acquire(trial.Values), cancellation);
        if (second.Outcome == Outcome.Failed)
        {
            return null;
        }

        await trial.Client.CallAsync(Release(second), cancellation);
        return $"{second} was not refused while {first.Value} held the lock: name the text of a refusal with 'refused', or set 'lease'";
    }

    /// <summary>Every other holder of a client, beginning with the first, outstays a short lease, as a process does that hangs.</summary>
    private IEnumerable<StoreRequest> Holding(Operation acquire, bool outstays, SeededRandom dice, IEnumerable<StoreRequest> challenges)
    {
        StoreRequest[] uses = hasUse ? [Use(acquire)] : [];
        var hold = dice.Between(LongestHold / 2, LongestHold);
        if (lease is { } length && length <= ShortLease)
        {
            (hold, challenges) = (length * (outstays ? Overstay : 0.8), []);
        }

        var afterwards = challenges.Concat(uses).Append(Release(acquire));
        return uses.Concat(afterwards.Select((request, position) => request with { After = position == 0 ? hold : TimeSpan.Zero }));
    }

    /// <summary>Asks as a second owner until the store answers. So a holder outlasts a restart that forgets the lock.</summary>
    private IEnumerable<StoreRequest> Challenges(StoreValues values, Func<Operation> last, Queue<Operation> doubts)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            yield return Acquire(values);
            if (last().Outcome != Outcome.Failed)
            {
                doubts.Enqueue(last());
            }

            if (last() is { Outcome: not Outcome.Unknown, IsUnsent: false })
            {
                yield break;
            }
        }
    }

    private StoreRequest Acquire(StoreValues values) => new(StoreRequest.Acquire, name, values.Next());

    private StoreRequest Use(Operation acquire) => AsHolder(StoreRequest.Use, acquire);

    private StoreRequest Release(Operation acquire) => AsHolder(StoreRequest.Release, acquire);

    private StoreRequest AsHolder(string verb, Operation acquire)
    {
        var token = Number().Matches(acquire.Answer ?? "").Select(number => number.Value).FirstOrDefault(text => text != acquire.Value);
        return new StoreRequest(verb, name, acquire.Value) { More = [("{token}", token ?? "0")] };
    }

    [GeneratedRegex(@"\b[0-9]+\b")]
    private static partial Regex Number();
}
