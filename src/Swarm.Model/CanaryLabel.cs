using System.Globalization;

namespace Swarm.Model;

/// <summary>The label by which an update holds after some slots, until a user promotes it.</summary>
public static class CanaryLabel
{
    internal const string Name = "swarm.update.canary";

    /// <exception cref="FormatException">The label is invalid.</exception>
    public static void Check(ServiceSpec spec)
    {
        if (CountIn(spec) is not { } count)
        {
            throw new FormatException($"invalid value of label {Name}: expected a number of slots, such as 1");
        }

        if (count > 0 && spec.Mode.IsJob())
        {
            throw new FormatException($"label {Name} cannot be used with a job, whose tasks are not updated");
        }
    }

    public static string? Warning(ServiceSpec spec) =>
        spec is { Mode: ServiceMode.Replicated, Replicas: > 0 and var replicas } && (ulong?)CountIn(spec) >= replicas
            ? $"the label {Name} makes every replica a canary, so no task of the earlier revision keeps running beside them"
            : null;

    /// <summary>Returns whether the service has an update that may not go beyond its canaries yet.</summary>
    public static bool Limits(Service service) =>
        service.Update is { Kind: UpdateKind.Update, Phase: not UpdatePhase.Completed, IsPromoted: false } && CountIn(service.Spec) > 0;

    /// <summary>Returns <c>null</c> if the label is invalid.</summary>
    public static int? CountIn(ServiceSpec spec)
    {
        var text = spec.Annotations.Labels.GetValueOrDefault(Name)?.Trim() is [_, ..] given ? given : "0";
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null;
    }
}
