using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Orchestration.Slots;
using Swarm.Model;

namespace Swarm.Manager.History;

/// <summary>
/// Where a rollback without a number leads. Later changes of settings are carried into its spec, so it differs from the current one only
/// by the change that is undone.
/// </summary>
public sealed record WayBack(int Revision, ServiceSpec Spec)
{
    /// <summary>A restart can be taken back until it has succeeded. From then on, it is no change.</summary>
    public static WayBack? Of(Service service)
    {
        if (service.History.Find(service.History.Current) is { State: not RevisionState.Stable, Restarted: { } origin })
        {
            return new(origin.Revision, WithCounter(service.Spec, origin.ForceUpdate));
        }

        return Stored(service);
    }

    /// <summary>Returns whether Docker's previous spec is the current one, because the last request has changed nothing.</summary>
    public static bool IsRepeated(Service service) =>
        service.RepeatedAt > 0 && service.RepeatedAt == service.SpecVersion && !new UpdateTerms(service).IsUnfinished;

    /// <summary>Returns 0 if there is no way back.</summary>
    public static int RevisionOf(Service service) => Of(service)?.Revision ?? 0;

    /// <summary>Returns what is stored as the previous spec when a service gets a new one.</summary>
    internal static WayBack? After(Service service, ServiceSpec spec, int revision)
    {
        var (left, stored) = (new WayBack(service.History.Current, service.Spec), Stored(service));
        if (service.History.Current == 0)
        {
            return stored;
        }

        if (SpecParts.IsOtherRelease(service.Spec, spec))
        {
            return HasDoneBetter(service) ? PastRelease(service, Of(service)!) : left with { Revision = ReleaseOf(service) };
        }

        // A restart is no change, and undoing a change of settings must not repeat it.
        if (!SpecParts.Changed(service.Spec, spec).Any())
        {
            return stored?.Revision == left.Revision ? new(revision, WithCounter(stored.Spec, spec.Task.ForceUpdate)) : stored;
        }

        if (revision != left.Revision)
        {
            return HasDoneBetter(service) ? Following(Of(service)) : left;
        }

        return HasDoneBetter(service) || new UpdateTerms(service).IsUnfinished ? Following(stored) : left;

        WayBack? Following(WayBack? back)
        {
            if (back is null)
            {
                return null;
            }

            var scaled = back with { Spec = ScaleRule.WithReplicas(back.Spec, service.Spec) };
            return back with { Spec = EarlierSites.Carry(service, service.Spec, spec, scaled) };
        }
    }

    /// <summary>Returns the revision that a mere restart returns to if it fails, or <c>null</c> if that is the stored one.</summary>
    internal static RestartOrigin? OfRestart(Service service)
    {
        if (HasDoneBetter(service))
        {
            return service.History.Find(service.History.Current)!.Restarted;
        }

        return new() { Revision = ReleaseOf(service), ForceUpdate = service.Spec.Task.ForceUpdate };
    }

    /// <summary>Returns the current revision, or the one that it has only restarted if both work.</summary>
    private static int ReleaseOf(Service service) =>
        service.History.Find(service.History.Current) is { State: RevisionState.Stable, Restarted.Revision: var restarted }
        && service.History.StateOf(restarted) == RevisionState.Stable
            ? restarted
            : service.History.Current;

    /// <summary>A way back that only undid settings now undoes a release, and so keeps them.</summary>
    private static WayBack PastRelease(Service service, WayBack back) =>
        SpecParts.IsOtherRelease(back.Spec, service.Spec) ? back : back with { Spec = SpecParts.Carry(back.Spec, service.Spec, back.Spec) };

    /// <summary>Returns whether the way back leads to a revision that is more proven than the current one.</summary>
    private static bool HasDoneBetter(Service service) =>
        service.History.Find(RevisionOf(service)) is { IsRejected: false } target
        && target.State > service.History.StateOf(service.History.Current);

    private static WayBack? Stored(Service service) => service.PreviousSpec is { } spec ? new(service.History.Previous, spec) : null;

    private static ServiceSpec WithCounter(ServiceSpec spec, ulong counter) =>
        spec with
        {
            Task = spec.Task with { ForceUpdate = counter },
        };
}
