using Swarm.Manager.Dispatch;
using Swarm.Model;

namespace Swarm.Manager.Features;

/// <summary>
/// Warns of labels that resemble ours but have no effect. Other programs also use the prefix, so only those that resemble
/// <see cref="AccessLabels"/> are refused.
/// </summary>
internal static class MistypedLabels
{
    private const int MaxLength = 64;

    /// <summary>The first two words of all our labels. Each feature checks the words after them.</summary>
    private static readonly string[] Groups =
    [
        .. "chaos cron depends-on devices discovery drain http import ingress privileged rebalance scale stack update volume"
            .Split(' ')
            .Select(word => "swarm." + word),
    ];

    internal static IEnumerable<string> Warnings(ServiceSpec spec)
    {
        foreach (var (name, value) in spec.Annotations.Labels.Where(label => label.Key.Length <= MaxLength))
        {
            var group = string.Join('.', name.Split('.').Take(2));
            if (Suggestions.Nearest(group, Groups) is { } near && near != group)
            {
                yield return TerminalText.Printable($"the label {name} has no effect (did you mean {near}{name[group.Length..]}?)");
            }
            else if (name == NetworkTableParts.Routing && value != NetworkTableParts.LocalFirst)
            {
                yield return $"the label {name} has no effect, because its only value is {NetworkTableParts.LocalFirst}";
            }
        }
    }
}
