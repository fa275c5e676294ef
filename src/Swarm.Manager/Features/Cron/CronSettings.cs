using System.Globalization;
using Cronos;
using Swarm.Manager.Labels;
using Swarm.Model;

namespace Swarm.Manager.Features.Cron;

/// <summary>What happens if a run is due while the previous one has not ended.</summary>
public enum CronOverlap
{
    Skip,
    Queue,
    Replace,
}

/// <summary>The labels `swarm.cron*` of a service (docs/reference/cron.md).</summary>
public sealed class CronSettings
{
    private const string Off = "off";
    private const int DefaultHistory = 10;
    private const int MaxHistory = 100;
    private const int FieldsWithSeconds = 6;
    private static readonly TimeSpan DefaultDeadline = TimeSpan.FromHours(1);

    private readonly CronExpression? _times;

    private CronSettings(string expression, LabelGroup labels)
    {
        labels.EnsureOnly("timezone", "overlap", "deadline", "timeout", "history");
        Expression = expression;
        _times = expression == Off ? null : ParseTimes(expression);
        Zone = labels.Zone("timezone");
        Deadline = labels.Duration("deadline", TimeSpan.FromSeconds(1)) ?? DefaultDeadline;
        Timeout = labels.Duration("timeout", TimeSpan.FromSeconds(1));
        Overlap = labels.Text("overlap") switch
        {
            null or "skip" => CronOverlap.Skip,
            "queue" => CronOverlap.Queue,
            "replace" => CronOverlap.Replace,
            _ => throw labels.Invalid("overlap", "skip, queue or replace"),
        };
        History =
            labels.Text("history") is not { } text ? DefaultHistory
            : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count is > 0 and <= MaxHistory ? count
            : throw labels.Invalid("history", $"a number of runs from 1 to {MaxHistory}");
    }

    public string Expression { get; }

    public TimeZoneInfo Zone { get; }

    public CronOverlap Overlap { get; }

    /// <summary>How late a run may start.</summary>
    public TimeSpan Deadline { get; }

    /// <summary>How long a run may take, or <c>null</c> for no limit.</summary>
    public TimeSpan? Timeout { get; }

    /// <summary>Number of ended runs that are kept.</summary>
    public int History { get; }

    public static bool IsScheduled(ServiceSpec spec) => spec.Annotations.Labels.ContainsKey(CronLabel.Name);

    /// <summary>Returns <c>null</c> for a service without a schedule.</summary>
    /// <exception cref="FormatException">A label is invalid, or this machine lacks the time zone.</exception>
    public static CronSettings? Of(ServiceSpec spec) =>
        spec.Annotations.Labels.TryGetValue(CronLabel.Name, out var expression)
            ? new CronSettings(expression.Trim(), new LabelGroup(spec.Annotations.Labels, CronLabel.Name))
            : null;

    /// <summary>Returns why a run would start no task, or <c>null</c>.</summary>
    internal static string? WhyEmpty(ServiceSpec spec) =>
        spec is { Mode: ServiceMode.Replicated, Replicas: 0 } or { Mode: ServiceMode.ReplicatedJob, TotalCompletions: 0 }
            ? "the service has 0 replicas; a job that runs only by its schedule needs the mode replicated-job and at least 1"
            : null;

    /// <summary>
    /// Returns a warning if no run does anything, or one failing run could prevent all later ones. Otherwise <c>null</c>.
    /// </summary>
    public static string? WarningOf(ServiceSpec spec)
    {
        if (IsScheduled(spec) && WhyEmpty(spec) is { } reason)
        {
            return $"every run will be skipped: {reason}";
        }

        var labels = new LabelGroup(spec.Annotations.Labels, CronLabel.Name);
        return
            IsScheduled(spec)
            && spec.Mode.IsJob()
            && spec.Task.Restart is { Condition: not RestartCondition.None, MaxAttempts: 0 }
            && labels.Text("timeout") is null
            && labels.Text("overlap") != "replace"
            ? "a run that fails is retried without limit, and no other starts meanwhile: "
                + $"set the restart condition to none, limit the attempts, or add the label {CronLabel.Name}.timeout"
            : null;
    }

    /// <summary>Returns the first time of the schedule after <paramref name="time"/>, with the offset of its zone.</summary>
    public DateTimeOffset? After(DateTimeOffset time) => _times?.GetNextOccurrence(time, Zone);

    /// <summary>Returns the last time of the schedule that is not after <paramref name="time"/>.</summary>
    internal DateTimeOffset? Latest(DateTimeOffset time) => _times?.GetPreviousOccurrence(time, Zone, inclusive: true);

    private static CronExpression ParseTimes(string expression)
    {
        const string invalid = $"invalid value of label {CronLabel.Name}: ";
        var fields = expression.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries).Length;
        CronExpression times;
        try
        {
            times = CronExpression.Parse(expression, fields == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard);
        }
        catch (Exception e) when (e is FormatException or ArgumentException or MissingSeedException)
        {
            throw new FormatException(
                invalid
                    + "expected MINUTE HOUR DAY MONTH WEEKDAY such as \"0 3 * * *\", a name such as @daily, or off"
                    + (e is FormatException ? $". {e.Message}" : ""),
                e
            );
        }

        return times.GetNextOccurrence(DateTime.UnixEpoch) is null ? throw new FormatException(invalid + "no such date exists") : times;
    }
}
