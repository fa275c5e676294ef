using System.Net;
using Swarm.Model;
using Swarm.Security.Audit;

namespace Swarm.Security.Strangers;

/// <summary>
/// Records failed logins, and limits them for each address. An address may fail ten times a minute with one name, and thirty times with
/// all names, so one program with an old password does not lock out its neighbours. Thread-safe.
/// </summary>
/// <param name="action">What the audit trail calls such a login.</param>
public sealed class FailedLogins(string action, AuditTrail audit, TimeProvider time)
{
    /// <summary>The time after which a client that has used up its attempts has another one.</summary>
    public const int RetrySeconds = 6;

    private const int PerName = 10,
        PerAddress = 30;

    private const int MaxRemembered = 10_000,
        MaxNameLength = 64;

    private static readonly TimeSpan Window = TimeSpan.FromSeconds(RetrySeconds * PerName);

    private readonly long _start = time.GetTimestamp();
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Debt> _debts = new(StringComparer.Ordinal);

    /// <summary>Returns whether the client has attempts left. Ask before a password is checked; random tokens cannot be guessed.</summary>
    /// <param name="name">The account or the object that the client names.</param>
    public bool Allows(IPAddress? address, string name)
    {
        lock (_gate)
        {
            var now = time.GetElapsedTime(_start);
            return LimitsOf(address, name).All(limit => _debts.GetValueOrDefault(limit.Key).Until + limit.Cost <= now + Window);
        }
    }

    /// <summary>Counts a login that failed, or that <see cref="Allows"/> did not allow.</summary>
    /// <param name="who">For the audit trail. It must not be text of the client, who may have typed a password as the name.</param>
    /// <returns>False if the client had no attempts left, and should get status 429.</returns>
    public bool Add(IPAddress? address, string name, string who)
    {
        var (wasAllowed, refusals) = Count(address, name);

        // A flood leaves a few records: at the first, the tenth and the hundredth refusal, and so on.
        if (wasAllowed || Math.Log10(refusals) % 1 == 0)
        {
            audit.AddFailedLogin(
                new AuditRecord
                {
                    Who = who,
                    From = ClientAddress.Text(address),
                    Action = action,
                    Result = wasAllowed ? "failed" : $"blocked ({refusals} so far)",
                }
            );
        }

        return wasAllowed;
    }

    private static (string Key, TimeSpan Cost)[] LimitsOf(IPAddress? address, string name)
    {
        var client = ClientAddress.Key(address);
        return [(client, Window / PerAddress), ($"{client} {name[..Math.Min(name.Length, MaxNameLength)]}", Window / PerName)];
    }

    private (bool WasAllowed, long Refusals) Count(IPAddress? address, string name)
    {
        lock (_gate)
        {
            var now = time.GetElapsedTime(_start);
            if (!Allows(address, name))
            {
                var client = ClientAddress.Key(address);
                var debt = _debts.GetValueOrDefault(client);
                _debts[client] = debt with { Refusals = debt.Refusals + 1 };
                return (false, debt.Refusals + 1);
            }

            ForgetIfFull();
            foreach (var (key, cost) in LimitsOf(address, name))
            {
                var debt = _debts.GetValueOrDefault(key);
                _debts[key] = debt.Until > now ? debt with { Until = debt.Until + cost } : new Debt(now + cost, 0);
            }

            return (true, 0);
        }
    }

    /// <summary>Forgets the half that is closest to being forgiven.</summary>
    private void ForgetIfFull()
    {
        if (_debts.Count >= MaxRemembered)
        {
            foreach (var (key, _) in _debts.OrderBy(debt => debt.Value.Until).Take(MaxRemembered / 2).ToList())
            {
                _debts.Remove(key);
            }
        }
    }

    /// <param name="Until">When all failures are forgiven.</param>
    private readonly record struct Debt(TimeSpan Until, long Refusals);
}
