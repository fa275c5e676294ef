using Swarm.Model;

namespace Swarm.Manager.History;

/// <summary>Keeps the specs of a service's revisions, for `service history` and `service rollback --to`.</summary>
public static class RevisionArchive
{
    internal static readonly int MaxRevisions = Thresholds.Current.Revisions;

    /// <summary>The specs are part of the service's record, which must fit into one entry of the log.</summary>
    internal const int MaxBytes = 256 << 10;

    /// <summary>Returns the revision that a change to this spec makes.</summary>
    internal static Revision Next(Service service, ServiceSpec spec, string author, DateTimeOffset now) =>
        new()
        {
            Number = service.History.Revisions is [.., var last] ? last.Number + 1 : 1,
            CreatedAt = now,
            Author = author,
            Changes = service.History.Current == 0 ? "" : string.Join(' ', SpecChanges.Of(service.Spec, spec)),
        };

    /// <summary>Returns the history with a revision and its latest spec, and without what exceeds the limits.</summary>
    internal static ServiceHistory Keep(ServiceHistory history, Revision revision, ServiceSpec spec)
    {
        var all = history.With(WithSpec(revision, spec)).Revisions;
        var stable = all.LastOrDefault(one => one.State == RevisionState.Stable)?.Number;

        // Nightly restarts must not displace the releases.
        var byWorth = all.OrderByDescending(one => one.Number == history.Current || one.Number == history.Previous || one.Number == stable)
            .ThenBy(one => one.Changes == SpecChanges.Force)
            .ThenByDescending(one => one.Number);
        var (kept, bytes) = (new List<Revision>(), 0);
        foreach (var one in byWorth.Take(MaxRevisions))
        {
            bytes += one.Spec.Length;
            kept.Add(bytes <= MaxBytes ? one : one with { Spec = [] });
        }

        return history with
        {
            Revisions = [.. kept.OrderBy(one => one.Number)],
        };
    }

    /// <summary>Returns <c>null</c> if the revision or its spec was not kept.</summary>
    public static ServiceSpec? SpecOf(Service service, int number)
    {
        if (number == service.History.Current)
        {
            return service.Spec;
        }

        if (number == service.History.Previous)
        {
            return service.PreviousSpec;
        }

        return Read(service.History.Find(number));
    }

    internal static ServiceSpec? Read(Revision? revision) =>
        revision is { Spec: [_, ..] bytes } ? Codec.Deserialize<ServiceSpec>(bytes) : null;

    /// <summary>Returns the revision with a spec that has today's settings.</summary>
    internal static Revision WithSpec(Revision revision, ServiceSpec spec) =>
        revision with
        {
            Spec = Codec.Serialize(spec),
            FollowsSettings = true,
        };

    /// <summary>Changes each revision whose spec was kept.</summary>
    internal static ServiceHistory Rewrite(Service service, Func<Revision, ServiceSpec, Revision> change)
    {
        return service.History with { Revisions = [.. service.History.Revisions.Select(Changed)] };

        Revision Changed(Revision revision)
        {
            var spec = revision.Number == service.History.Current ? service.Spec : Read(revision);
            return spec is null ? revision : change(revision, spec);
        }
    }
}
