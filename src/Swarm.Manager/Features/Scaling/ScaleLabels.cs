using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;
using Swarm.Manager.Labels;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Features.Scaling;

/// <summary>Parses the labels `swarm.scale` and `swarm.scale.*` of a service.</summary>
internal static partial class ScaleLabels
{
    internal const string Bounds = MountClass.ScaleLabel;

    private const string Cpu = Bounds + ".cpu",
        Memory = Bounds + ".memory",
        Requests = Bounds + ".requests",
        Calm = Bounds + ".calm";

    private const ulong MaxReplicas = 10_000;

    private static readonly TimeSpan DefaultCalm = TimeSpan.FromMinutes(5),
        MaxCalm = TimeSpan.FromHours(24);

    /// <summary>Returns <c>null</c> if the service is not scaled.</summary>
    /// <exception cref="FormatException">A label is invalid, unknown or missing.</exception>
    internal static ScaleRule? Parse(ServiceSpec spec)
    {
        var labels = spec.Annotations.Labels;
        var bounds = labels.GetValueOrDefault(Bounds);
        if (bounds == "off")
        {
            return null;
        }

        new LabelGroup(labels, Bounds).EnsureOnly("cpu", "memory", "requests", "calm");
        if (bounds is null)
        {
            return Array.Find([Cpu, Memory, Requests, Calm], labels.ContainsKey) is { } name
                ? throw new FormatException($"label {name} needs the bounds, such as {Bounds}=2-10, or {Bounds}=off")
                : null;
        }

        if (spec.Mode != ServiceMode.Replicated)
        {
            throw new FormatException($"label {Bounds} needs a replicated service");
        }

        var (min, max) = ParseBounds(bounds);
        ImmutableArray<ScaleTarget> targets = [.. Targets(spec)];
        return targets.IsEmpty
            ? throw new FormatException($"label {Bounds} needs a target: {Cpu}, {Memory} or {Requests}")
            : new ScaleRule(min, max, targets, labels.TryGetValue(Calm, out var calm) ? ParseCalm(calm) : DefaultCalm);
    }

    private static (ulong Min, ulong Max) ParseBounds(string text) =>
        text.Split('-') is [var first, var second]
        && ulong.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var min)
        && ulong.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var max)
        && min >= 1
        && min <= max
        && max <= MaxReplicas
            ? (min, max)
            : throw Invalid(Bounds, $"off, or MIN-MAX between 1 and {MaxReplicas}, such as 2-10");

    private static IEnumerable<ScaleTarget> Targets(ServiceSpec spec)
    {
        var labels = spec.Annotations.Labels;
        if (labels.TryGetValue(Cpu, out var cpu))
        {
            var cpus = Quantity(cpu) switch
            {
                (var number, "") => number,
                (var percent, "%") => percent / 100 * (Allowance(spec.Task, resources => resources.NanoCpus) / 1e9 ?? 1),
                _ => throw Invalid(Cpu, "a percentage such as 70%, or a number of processors such as 0.5"),
            };
            yield return new ScaleTarget(ScaleMetric.Cpu, cpus);
        }

        if (labels.TryGetValue(Memory, out var memory))
        {
            var bytes = Quantity(memory) switch
            {
                (var number, "k" or "kb" or "kib") => number * (1 << 10),
                (var number, "m" or "mb" or "mib") => number * (1 << 20),
                (var number, "g" or "gb" or "gib") => number * (1 << 30),
                (var percent, "%") => percent / 100 * Allowance(spec.Task, resources => resources.MemoryBytes)
                    ?? throw new FormatException($"label {Memory} is a percentage, but the service has no memory reservation or limit"),
                _ => throw Invalid(Memory, "a percentage such as 80%, or a size such as 256M"),
            };
            yield return new ScaleTarget(ScaleMetric.Memory, bytes);
        }

        if (labels.TryGetValue(Requests, out var requests))
        {
            var rate = Quantity(requests) is (var number, "") ? number : throw Invalid(Requests, "requests per second, such as 50");
            yield return labels.ContainsKey(SiteLabels.Name)
                ? new ScaleTarget(ScaleMetric.Requests, rate)
                : throw new FormatException($"label {Requests} needs the label {SiteLabels.Name}: only the HTTP proxy counts requests");
        }
    }

    /// <summary>Returns what a percentage refers to: the reservation, or else the limit.</summary>
    private static long? Allowance(TaskSpec task, Func<Resources, long> amount) =>
        task.Reservations is { } reserved && amount(reserved) > 0 ? amount(reserved)
        : task.Limits is { } limits && amount(limits) > 0 ? amount(limits)
        : null;

    /// <summary>Returns a positive number and its unit in lower case, or <c>null</c>.</summary>
    private static (double Number, string Unit)? Quantity(string text) =>
        QuantityPattern().Match(text) is { Success: true } match
        && double.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture) is > 0 and var number
            ? (number, match.Groups[2].Value.ToLowerInvariant())
            : null;

    private static TimeSpan ParseCalm(string text) =>
        LabelDuration.Parse(text) is { } calm && calm <= MaxCalm ? calm : throw Invalid(Calm, "a duration up to 24h, such as 90s or 5m");

    private static FormatException Invalid(string label, string expected) => new($"invalid value of label {label}: expected {expected}");

    [GeneratedRegex(@"^([0-9]{1,12}(?:\.[0-9]{1,6})?)(%|[a-zA-Z]{0,3})\z")]
    private static partial Regex QuantityPattern();
}
