using System.Globalization;
using Cronos;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Labels;
using Swarm.Manager.Orchestration.Restart;
using Swarm.Model;
using Swarm.Store;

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
    private const string Days = "days";
    private const string DaysLabel = $"{CronLabel.Name}.{Days}";
    private const int DefaultHistory = 10;
    private const int MaxHistory = 100;
    private const int FieldsWithSeconds = 6;
    private static readonly TimeSpan DefaultDeadline = TimeSpan.FromHours(1);

    /// <summary>The positions of the two day fields, with or without seconds in front.</summary>
    private static readonly Index Day = ^3,
        Weekday = ^1;

    /// <summary>A run is due at each time of any of these.</summary>
    private readonly CronExpression[] _times;

    private CronSettings(string expression, LabelGroup labels)
    {
        labels.EnsureOnly("timezone", "overlap", "deadline", "timeout", "history", Days);
        Expression = expression;
        MatchesEitherDay = labels.Text(Days) switch
        {
            null or "both" => false,
            "either" => HasBothDays(expression),
            _ => throw labels.Invalid(Days, "either or both"),
        };
        _times = expression == Off ? [] : ParseTimes(expression, MatchesEitherDay);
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

    /// <summary>Whether both day fields are restricted, and a date needs to match only one of them.</summary>
    internal bool MatchesEitherDay { get; }

    public static bool IsScheduled(ServiceSpec spec) => spec.Annotations.Labels.ContainsKey(CronLabel.Name);

    /// <summary>Returns <c>null</c> for a service without a schedule.</summary>
    /// <exception cref="FormatException">A label is invalid, or this machine lacks the time zone.</exception>
    public static CronSettings? Of(ServiceSpec spec) =>
        spec.Annotations.Labels.TryGetValue(CronLabel.Name, out var expression)
            ? new CronSettings(expression.Trim(), new LabelGroup(spec.Annotations.Labels, CronLabel.Name))
            : null;

    /// <summary>
    /// Refuses a new schedule that restricts both day fields and does not say what that means. A stored one goes on matching both.
    /// </summary>
    /// <param name="current">The spec that is updated, or <c>null</c>.</param>
    /// <exception cref="ControlException">400: the meaning is missing, or a manager is too old for it.</exception>
    internal static void EnsureClearDays(StoreView view, ServiceSpec spec, ServiceSpec? current)
    {
        var (expression, days) = DaysOf(spec);
        if (expression is null || (current is not null && DaysOf(current) == (expression, days)))
        {
            return;
        }

        if (days is null && HasBothDays(expression))
        {
            throw ControlException.Invalid(
                $"invalid value of label {CronLabel.Name}: it restricts both the day of the month and the weekday, which has two meanings. "
                    + $"Add the label {DaysLabel}=either to run on days that match one of them, as classic cron does, "
                    + $"or {DaysLabel}=both to run only on days that match both"
            );
        }

        // A leader of 1.4 would not follow a schedule with this label. This gate is deleted in 1.6.
        var managers = view.Nodes.Where(node => node.Role == NodeRole.Manager || node.Spec.Role == NodeRole.Manager);
        if (days is not null && ClusterLevel.Of(managers).ObstacleTo(Release.V1_5) is { } obstacle)
        {
            throw ControlException.Invalid($"{obstacle}, which does not know the label {DaysLabel}: upgrade or remove it first");
        }
    }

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
            && RestartRules.PolicyOf(spec) is { Condition: not RestartCondition.None, MaxAttempts: 0 }
            && labels.Text("timeout") is null
            && labels.Text("overlap") != "replace"
            ? "a run that fails is retried without limit, and no other starts meanwhile: "
                + $"set the restart condition to none, limit the attempts, or add the label {CronLabel.Name}.timeout"
            : null;
    }

    /// <summary>Returns the first time of the schedule after <paramref name="time"/>, with the offset of its zone.</summary>
    public DateTimeOffset? After(DateTimeOffset time) => _times.Min(times => times.GetNextOccurrence(time, Zone));

    /// <summary>Returns the last time of the schedule that is not after <paramref name="time"/>.</summary>
    internal DateTimeOffset? Latest(DateTimeOffset time) => _times.Max(times => times.GetPreviousOccurrence(time, Zone, inclusive: true));

    private static (string? Expression, string? Days) DaysOf(ServiceSpec spec)
    {
        var labels = spec.Annotations.Labels;
        return (labels.GetValueOrDefault(CronLabel.Name)?.Trim(), new LabelGroup(labels, CronLabel.Name).Text(Days));
    }

    private static string[] FieldsOf(string expression) => expression.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries);

    private static bool HasBothDays(string expression) => FieldsOf(expression) is [_, _, .., not ("*" or "?"), _, not ("*" or "?")];

    private static string WithAny(Index position, string expression)
    {
        var fields = FieldsOf(expression);
        fields[position] = "*";
        return string.Join(' ', fields);
    }

    /// <summary>Cronos requires both day fields to match, so "either" is two schedules with one of them each.</summary>
    private static CronExpression[] ParseTimes(string expression, bool matchesEitherDay)
    {
        const string invalid = $"invalid value of label {CronLabel.Name}: ";
        var format = FieldsOf(expression).Length == FieldsWithSeconds ? CronFormat.IncludeSeconds : CronFormat.Standard;
        string[] parts = matchesEitherDay ? [WithAny(Day, expression), WithAny(Weekday, expression)] : [expression];
        CronExpression[] times;
        try
        {
            times = Array.ConvertAll(parts, part => CronExpression.Parse(part, format));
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

        var hasDate = times.Any(part => part.GetNextOccurrence(DateTime.UnixEpoch) is not null);
        return hasDate ? times : throw new FormatException(invalid + "no such date exists");
    }
}
