namespace Swarm.Manager.Features.Sites;

/// <summary>
/// Spaces the attempts for one name. Let's Encrypt allows five failed validations an hour, and pauses a name that keeps failing more
/// often than once a day.
/// </summary>
internal static class RetryDelays
{
    /// <summary>About a day of visits. A name that fails for longer is unlikely to be one that has just moved.</summary>
    private const int FrequentAttempts = 100;

    /// <summary>The second attempt follows soon, because it uses the other kind of challenge.</summary>
    private static readonly TimeSpan[] Delays =
    [
        TimeSpan.FromSeconds(1),
        TimeSpan.FromMinutes(1),
        TimeSpan.FromMinutes(15),
        TimeSpan.FromMinutes(45),
        TimeSpan.FromHours(1),
        TimeSpan.FromHours(2),
        TimeSpan.FromHours(4),
        TimeSpan.FromHours(8),
        TimeSpan.FromDays(1),
    ];

    private static readonly TimeSpan Urgent = TimeSpan.FromHours(1);

    /// <summary>The longest period of Let's Encrypt's limits.</summary>
    private static readonly TimeSpan MaxRetryAfter = TimeSpan.FromDays(7);

    /// <param name="validFor">The time that the current certificate has left. Attempts come closer as it ends.</param>
    /// <param name="failure">A CA that was out of order has counted no failed validation.</param>
    internal static TimeSpan After(int attempts, TimeSpan? validFor, Acme.AcmeException? failure)
    {
        var delay = Delays[Math.Min(attempts, Delays.Length) - 1];
        if (failure is { IsTemporary: true })
        {
            delay = Min(delay, Urgent);
        }
        else if (validFor is { Ticks: > 0 } left)
        {
            delay = Min(delay, Max(left / 2, Urgent));
        }

        return AtLeastAsked(delay, failure);
    }

    /// <summary>Returns the shortest wait that a visitor can cause. The CA grants another failed validation every 12 minutes.</summary>
    /// <param name="early">The number of attempts that visitors have brought forward.</param>
    internal static TimeSpan Shortest(int early, Acme.AcmeException? failure)
    {
        var delay = early switch
        {
            0 => TimeSpan.FromMinutes(1),
            < FrequentAttempts => TimeSpan.FromMinutes(15),
            _ => TimeSpan.FromHours(1),
        };
        return AtLeastAsked(delay, failure);
    }

    private static TimeSpan AtLeastAsked(TimeSpan delay, Acme.AcmeException? failure) =>
        Max(delay, Min(failure?.RetryAfter ?? TimeSpan.Zero, MaxRetryAfter));

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
