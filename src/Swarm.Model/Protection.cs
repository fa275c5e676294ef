namespace Swarm.Model;

/// <summary>
/// Decides whether a change opens something by omission (docs/reference/private.md). Each method returns the reason for a refusal, or
/// <c>null</c>. What a service has already, it may keep, so that one from an older version can still be scaled.
/// </summary>
/// <param name="guarded">The entrances that other services guard, and those that any service has guarded earlier.</param>
public sealed class Protection(IEnumerable<Entrance> guarded)
{
    private readonly ILookup<string, Entrance> _byPlace = guarded.ToLookup(entrance => entrance.Place);

    /// <param name="current">Is empty for a new service.</param>
    public string? RefusalOfChange(ServiceSpec spec, ServiceSpec current)
    {
        if (AccessLabels.MistakesIn(spec).Except(AccessLabels.MistakesIn(current)).FirstOrDefault() is { } mistake)
        {
            return mistake;
        }

        var kept = GapsOf(current, new()).Select(gap => gap.Entrance);
        return GapsOf(spec, current).ExceptBy(kept, gap => gap.Entrance).FirstOrDefault() is { } added
            ? $"{added.Text}. Give the service the label {added.Entrance.Label}. Its value {AccessLabels.None} means no such protection"
            : null;
    }

    /// <summary>An earlier `none` is no consent to open what is guarded today, so only the current one counts.</summary>
    /// <param name="target">Has the labels that <see cref="AccessLabels.Keep"/> gives it.</param>
    public string? RefusalOfRollback(ServiceSpec target, ServiceSpec current)
    {
        var open = Entrance.Of(current).Except(Entrance.GuardedIn(current)).ToHashSet();
        var waived = AccessLabels.Waived(current).ToList();
        var labels = target.Annotations.Labels.RemoveRange(AccessLabels.Waived(target));
        var gaps = GapsOf(target with { Annotations = target.Annotations with { Labels = labels } }, current);
        return gaps.FirstOrDefault(gap => !open.Contains(gap.Entrance) && !IsWaived(gap.Entrance))?.Text;

        bool IsWaived(Entrance entrance)
        {
            if (GuardOf(entrance) is not null)
            {
                return waived.Contains(entrance.Label) && open.Any(other => other.Label == entrance.Label && other.Place == entrance.Place);
            }

            return waived.Exists(label => IsOfSite(label) == entrance.IsSite);
        }
    }

    /// <summary>Refuses a new guard on a host name where another service would stay open without saying so.</summary>
    public static string? RefusalOfNeighbours(ServiceSpec spec, ServiceSpec current, IEnumerable<ServiceSpec> others)
    {
        var kept = Entrance.GuardedIn(current).Select(entrance => (entrance.Label, entrance.Place));
        var added = Entrance
            .GuardedIn(spec)
            .Where(entrance => entrance.IsSite)
            .ExceptBy(kept, entrance => (entrance.Label, entrance.Place));
        var refusals =
            from guard in added
            from other in others
            from open in UndeclaredIn(other)
            where open.Adjoins(guard)
            select $"service {other.Annotations.Name} would leave {open.Text} open beside {guard.Text}. "
                + $"Give it the label {open.Label} in the same deployment, or {open.Label}={AccessLabels.None} first";
        return refusals.FirstOrDefault();
    }

    private static bool IsOfSite(string label) => label != AccessLabels.PortAllow;

    private static IEnumerable<Entrance> UndeclaredIn(ServiceSpec spec) =>
        Entrance.Of(spec).Where(entrance => !spec.Annotations.Labels.ContainsKey(entrance.Label));

    private IEnumerable<Gap> GapsOf(ServiceSpec spec, ServiceSpec current)
    {
        var declared = AccessLabels.All.Where(spec.Annotations.Labels.ContainsKey).ToList();
        var (guards, lost) = (AccessLabels.Guarding(spec).ToList(), AccessLabels.Guarding(current).Except(declared).ToList());
        var present = Entrance.Of(current).ToHashSet();
        foreach (var entrance in UndeclaredIn(spec))
        {
            // One of its two labels is enough to say that a site has been thought of.
            var isForgotten = !declared.Exists(label => IsOfSite(label) == entrance.IsSite);
            var beside = guards.Concat(present.Contains(entrance) ? [] : lost).FirstOrDefault(label => IsOfSite(label) != entrance.IsSite);
            if (lost.Contains(entrance.Label))
            {
                yield return new(entrance, $"{entrance.Text} would lose the protection of {entrance.Label}");
            }
            else if (GuardOf(entrance) is { } guard)
            {
                yield return new(entrance, $"{entrance.Text} lacks the protection that {entrance.Label} has given to {guard.Text}");
            }
            else if (isForgotten && beside is not null)
            {
                yield return new(entrance, $"{entrance.Text} leads past the protection of {beside}");
            }
        }
    }

    private Entrance? GuardOf(Entrance entrance)
    {
        var candidates = entrance.Place.StartsWith('*')
            ? _byPlace.SelectMany(place => place)
            : _byPlace[entrance.Place].Concat(_byPlace[SiteAddress.WildcardOf(entrance.Place) ?? entrance.Place]);
        return candidates.FirstOrDefault(entrance.Adjoins);
    }

    private sealed record Gap(Entrance Entrance, string Text);
}
