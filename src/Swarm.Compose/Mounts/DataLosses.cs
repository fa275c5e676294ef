using Swarm.Compose.Conversion;
using SourceKind = Swarm.Model.SourceKind;

namespace Swarm.Compose.Mounts;

/// <summary>Finds where a plan takes data from its service, or gives it a second writer. <see cref="LossTexts"/> words it.</summary>
/// <param name="unselected">The services of the files that keep their deployed specs.</param>
internal sealed class DataLosses(Stack stack, StackState state, IReadOnlyList<PlacedMount> planned, bool prunes, HashSet<string> unselected)
{
    internal string StackName => stack.Name;

    /// <summary>The mounts whose data their service, or the one that takes its place, would no longer find.</summary>
    private List<(PlacedMount Mount, StackService Service)> Detached =>
        field ??= [
            .. from mount in state.Former.Where(HasData)
            from service in SuccessorsOf(mount)
            where !IsKept(mount, service)
            select (mount, service),
        ];

    /// <summary>Returns records by which the new source of each such target stands for its data.</summary>
    internal IEnumerable<PlacedMount> Adoptions() =>
        from loss in Detached
        let old = loss.Mount
        where old.Home is not InAnonymous || old.Service == loss.Service.Name
        from next in planned
            .Where(next => next.Service == loss.Service.Name && Model.MountPaths.Contains(next.Point, old.Point))
            .OrderBy(next => next.Point.Length)
            .TakeLast(1)
        let path = next.Use!.Path?.At(next.Use.Path.Full + old.Point[next.Point.Length..])
        where next.Source != old.Source && (path is not null || next.Point == old.Point)
        select Adopted(old, path, next.Source);

    /// <summary>Returns the losses for which the plan is refused.</summary>
    /// <param name="remaining">The losses of the plan that has adopted all data.</param>
    internal IEnumerable<DataLoss> Refusals(DataLosses remaining) =>
        [.. Detachments(remaining), .. Disposals(), .. Namesakes(), .. SecondWriters(), .. UnselectedWriters()];

    /// <summary>Returns the mounts whose writes a declaration has given up.</summary>
    internal IEnumerable<PlacedMount> GivenUp() => Detached.Select(loss => loss.Mount).Where(IsGivenUp);

    /// <summary>Returns whether a service that has left the file writes to data that the plan gives to another.</summary>
    internal bool IsSuperseded(string service) => NewWriters().Any(mount => WritersOf(mount).Contains(service));

    private static PlacedMount Adopted(PlacedMount old, ProjectPath? path, string name)
    {
        var record = old with { Source = path?.ToString() ?? name, IsUnrecorded = false };
        if (old.Home is OnNode)
        {
            return record with { Source = path?.Full ?? name };
        }

        var subpath = (old.Home as InVolume)?.Subpath;
        var levels = old.Home is InVolume { Subpath: { } part, Root: { } root } && root != old.Source ? part.Split('/').Length : 0;
        var above = path?.At(path.Full + string.Concat(Enumerable.Repeat("/..", levels)));
        return record with { Home = new InVolume(old.Home.Name, subpath, above?.ToString()) };
    }

    /// <summary>An undeclared volume that no task has written to has only the project's files, unless the new source lacks them.</summary>
    private bool HasData(PlacedMount mount) =>
        mount switch
        {
            { IsDisposable: true } or { IsOnDevice: true } or { Home.Name: "" } => false,
            { Home: OnNode } => mount.Writes && MayHoldData(mount),
            { Home: InAnonymous } => mount.Writes && (state.HasData(mount.Home.Name) || state.ContentOf(mount.Home.Name) is null),
            _ => state.MayBeWritten(mount.Home.Name) || (state.ContentOf(mount.Home.Name) is { IsEmpty: false } && !IsSentAgain(mount)),
        };

    private bool IsSentAgain(PlacedMount old) =>
        old.Kind == SourceKind.Undeclared
        && planned.All(next =>
            next.Service != old.Service || next.Point != old.Point || (next.Use!.Path is { } path && state.OnClient(path).HasContent)
        );

    /// <summary>Older managers have recorded no paths of the machine, but a project may lie among them.</summary>
    private bool MayHoldData(PlacedMount bind)
    {
        var isOfProject = planned.Any(next =>
            next.Service == bind.Service && next.Point == bind.Point && (next.Use!.Details.IsRelative || next.Use.Path?.IsInProject == true)
        );
        return state.HoldersOf(bind.Home.Name).Length > 0
            ? state.MayBeWritten(bind.Home.Name)
            : isOfProject && (state.HasData(bind.Home.Name) || !state.HaveAllAnswered);
    }

    /// <summary>
    /// A new service with the image or the target of one that has left the file may be the same under another name. The volumes of its
    /// image are not known yet, so it may have the target of any anonymous one.
    /// </summary>
    private IEnumerable<StackService> SuccessorsOf(PlacedMount old)
    {
        if (stack.Services.FirstOrDefault(service => service.Name == old.Service) is { } same)
        {
            return [same];
        }

        var last = state.Deployed.Count > 0 ? state.Deployed : state.Records.Removed;
        var isUsed = planned.Any(next => next.Home.Name == old.Home.Name);
        return from service in stack.Services
            where !isUsed && last.Contains(old.Spec) && !last.Any(spec => spec.Name == service.Name)
            where
                (prunes && old.Home is InAnonymous)
                || service.Spec.Repository() == old.Spec.Repository()
                || planned.Any(next => next.Service == service.Name && next.Point == old.Point && !state.MayBeWritten(next.Home.Name))
            select service;
    }

    private bool IsKept(PlacedMount old, StackService service)
    {
        var own = planned.Where(next => next.Service == service.Name).ToList();
        var next = own.Find(next => next.Point == old.Point);
        if (next is not null)
        {
            return (old.Home, next.Home) is (InAnonymous, InAnonymous)
                ? old.Service == service.Name
                : next.Home.Location == old.Home.Location;
        }

        if (old.Home is InAnonymous)
        {
            // The image may still have the volume. If it does not, the service keeps it for a rollback.
            return old.Service == service.Name && old.Mount is null;
        }

        // Volumes are found by their names, but only its own service finds the node of a path.
        var sharers = planned.Where(other =>
            other.Service == service.Name || (other.Writes && (other.Home is InVolume || !NewWriters().Contains(other)))
        );
        return !old.Writes || sharers.Any(other => other.Home.Name.Length > 0 && Model.MountPaths.Contains(other.Home.Name, old.Home.Name));
    }

    private bool IsGivenUp(PlacedMount old) =>
        old.Kind == SourceKind.Undeclared && planned.Any(next => next.Source == old.Source && next.Kind == SourceKind.Files);

    private IEnumerable<DataLoss> Detachments(DataLosses remaining) =>
        from loss in Detached
        where !IsGivenUp(loss.Mount)
        let isAdoptable = !remaining.Detached.Contains(loss) && !remaining.Detached.Except(Detached).Any()
        select new DataLoss.Detachment(loss.Service, loss.Mount, RemedyFor(loss.Mount, loss.Service, isAdoptable));

    private LossRemedy RemedyFor(PlacedMount old, StackService service, bool isAdoptable)
    {
        if (isAdoptable)
        {
            return LossRemedy.KeepData;
        }

        if (!state.Deployed.Contains(old.Spec))
        {
            return LossRemedy.RestoreMount;
        }

        return old.Home is InAnonymous && old.Service != service.Name ? LossRemedy.NameVolumeFirst : LossRemedy.KeepMount;
    }

    private IEnumerable<DataLoss> Disposals() =>
        from service in stack.Services.Where(service => service.Spec.IsDisposable())
        from old in state.Former.Where(old => old.Service == service.Name && HasData(old)).Take(1)
        select new DataLoss.Disposal(service, old);

    private IEnumerable<DataLoss> Namesakes() =>
        from mount in NewWriters().Where(mount => mount.Source == mount.Home.Name)
        from other in planned.Where(other => other.Home.Name == mount.Source && other.Source != mount.Source).Take(1)
        select new DataLoss.Namesake(mount, other);

    private IEnumerable<DataLoss> SecondWriters() =>
        from mount in NewWriters()
        from other in WritersOf(mount).Except(stack.Services.Select(service => service.Name))
        let hasLeft = state.Deployed.Any(spec => spec.Name == other)
        where hasLeft ? !prunes : mount.Class is { IsDisposable: false, IsShared: false }
        select new DataLoss.SecondWriter(mount, other, hasLeft);

    /// <summary>Two writers that are both in the files are meant to share the data.</summary>
    private IEnumerable<DataLoss> UnselectedWriters() =>
        from mount in NewWriters().Where(mount => !unselected.Contains(mount.Service))
        from other in WritersOf(mount).Where(unselected.Contains)
        where !planned.Any(next => next.Writes && next.Service == other && next.Home.Name == mount.Home.Name)
        select new DataLoss.UnselectedWriter(mount, other);

    private IEnumerable<PlacedMount> NewWriters() =>
        planned.Where(next =>
            next is { Writes: true, Home: InVolume or OnNode }
            && !state.Current.Exists(old => old.Writes && old.Service == next.Service && old.Home.Name == next.Home.Name)
        );

    private IEnumerable<string> WritersOf(PlacedMount mount)
    {
        if (mount is { Home: OnNode, Use.Path.IsInProject: false } && MachinePaths.Include(mount.Home.Name))
        {
            return [];
        }

        var inStack = state.Current.Where(old => old.Writes && old.Home.Name == mount.Home.Name).Select(old => old.Service);
        return inStack.Union(Array.Find(state.Records.Data, data => data.Source == mount.Home.Name)?.Writers ?? []);
    }
}
