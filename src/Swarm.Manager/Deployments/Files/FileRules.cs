using Swarm.Manager.Control;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.History;
using Swarm.Manager.Inventory;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Deployments.Files;

/// <summary>
/// Decides which versions of a stack's secrets and configs go (docs/decisions/0046-secret-versions.md). A deployment retires those that
/// it replaces, and a retired version is removed when nothing needs it.
/// </summary>
public static class FileRules
{
    internal static readonly PayloadKind[] Kinds = [PayloadKind.Secret, PayloadKind.Config];

    /// <summary>Returns the names of the versions that go once a deployment has completed.</summary>
    /// <param name="before">The state before the deployment.</param>
    /// <param name="view">The state in which the services have their new specs.</param>
    /// <param name="chosen">The names of the versions that the deployment uses.</param>
    /// <param name="removed">The ids of the services that it removes.</param>
    public static IEnumerable<string> UnusedAfter(
        StoreView before,
        StoreView view,
        PayloadKind kind,
        string stack,
        string[] chosen,
        bool prunes,
        string[] removed
    )
    {
        var ids = chosen.Select(name => kind.FindByName(view, name)?.Id).OfType<string>().ToHashSet();
        var services = view.Services.Where(service => !service.PendingDelete && !removed.Contains(service.Id));

        // A deployment that changes something takes the place of the one in effect, and returns to the services' previous specs.
        var isRecorded = removed.Length > 0 || view.ServicesOfStack(stack).Any(IsChanged);
        List<ServiceSpec> earlier = isRecorded ? [] : SpecsOfRollback(view, stack);
        return Retired(view, kind, stack)
            .Concat(Replaced(view, kind, stack, ids, prunes))
            .Where(version => !ids.Contains(version.Id) && !IsNeededBy(services, view, kind, version))
            .Where(version => !earlier.Exists(spec => Uses(spec, kind, version)))
            .Select(version => version.Annotations.Name);

        bool IsChanged(Service service) => before.Services.Find(service.Id) is not { } old || SpecChanges.Differ(old.Spec, service.Spec);
    }

    /// <summary>Returns the retired versions that nothing needs now.</summary>
    internal static IEnumerable<IPayload> Unused(StoreView view, PayloadKind kind, string stack)
    {
        // A service that is being removed still counts, so that `stack rm` finds the secrets that it has listed.
        var services = view.Services.Concat(view.StagedServices());
        var running = view.Tasks.Where(task => task.Status.State <= TaskState.Running);
        var earlier = SpecsOfRollback(view, stack);
        return Retired(view, kind, stack)
            .Where(version => !IsNeededBy(services, view, kind, version))
            .Where(version => !earlier.Exists(spec => Uses(spec, kind, version)))
            .Where(version => !running.Any(task => Mounts(task.Spec, kind, version)));
    }

    /// <summary>Returns the versions that a deployment retires. An entry that has left the compose files goes only by pruning.</summary>
    /// <param name="chosen">The ids of the versions that it uses.</param>
    internal static List<IPayload> Replaced(StoreView view, PayloadKind kind, string stack, HashSet<string> chosen, bool prunes)
    {
        // If a later deployment has retired the chosen version, the choice of that one holds.
        var current = VersionsOf(view, kind, stack).Where(version => !IsRetired(version)).ToList();
        var keys = current.Where(version => chosen.Contains(version.Id)).Select(KeyOf).ToHashSet();
        return current.FindAll(version => !chosen.Contains(version.Id) && (prunes || keys.Contains(KeyOf(version)) || IsArchive(version)));
    }

    /// <summary>Returns whether a version of the same file of the same stack has this name.</summary>
    public static bool IsVersionTaken(StoreView view, PayloadKind kind, Annotations file) =>
        VersionsOf(view, kind, file.Labels.GetValueOrDefault(StackName.Label, ""))
            .Any(version => version.Annotations.Name == file.Name && KeyOf(version) == file.Labels.GetValueOrDefault(ProjectLabels.Key));

    internal static IEnumerable<IPayload> Retired(StoreView view, PayloadKind kind, string stack) =>
        VersionsOf(view, kind, stack).Where(IsRetired);

    /// <summary>What a user or Docker's client has created has no key, and is no version.</summary>
    internal static IEnumerable<IPayload> VersionsOf(StoreView view, PayloadKind kind, string stack) =>
        kind.All(view).Where(one => StackOf(one) == stack && KeyOf(one) is not null);

    /// <summary>Returns whether a service has a version, or a running deployment is about to give it one.</summary>
    internal static bool IsDeployed(StoreView view, PayloadKind kind, IPayload version) =>
        view.Services.Concat(view.StagedServices()).Any(service => Uses(service.Spec, kind, version));

    internal static bool IsRetired(IPayload version) => version.Annotations.Labels.ContainsKey(ProjectLabels.Retired);

    internal static string StackOf(IPayload version) => version.Annotations.Labels.GetValueOrDefault(StackName.Label, "");

    internal static string? KeyOf(IPayload version) => version.Annotations.Labels.GetValueOrDefault(ProjectLabels.Key);

    private static bool IsArchive(IPayload version) => version.Annotations.Labels.ContainsKey(ProjectLabels.Path);

    /// <summary>Sent files stay for all revisions, and other versions only for the next rollback.</summary>
    private static bool IsNeededBy(IEnumerable<Service> services, StoreView view, PayloadKind kind, IPayload version)
    {
        var specs = services.SelectMany(service => new[] { service.Spec, service.PreviousSpec, WayBack.Of(service)?.Spec });
        return specs.OfType<ServiceSpec>().Any(spec => Uses(spec, kind, version))
            || (IsArchive(version) && new DataInventory(view).NeedsOf(version.Id).Any());
    }

    /// <summary>Returns what `stack rollback` returns to. After a change of a setting, that is no longer the previous spec.</summary>
    private static List<ServiceSpec> SpecsOfRollback(StoreView view, string stack)
    {
        var steps = UndoChoice.InEffect(view.DeploymentsOf(stack))?.Steps.Where(step => step.HasBegun) ?? [];
        List<ServiceSpec?> specs = [];
        foreach (var step in steps)
        {
            if (step.From > 0 && view.Services.Find(step.ServiceId) is { } service)
            {
                specs.Add(RevisionArchive.SpecOf(service, step.From));
                specs.Add(step.SettingsBefore);
            }
        }

        return [.. specs.OfType<ServiceSpec>()];
    }

    private static bool Uses(ServiceSpec spec, PayloadKind kind, IPayload version) =>
        Mounts(spec.Task, kind, version) || (version is Secret && AccessLabels.NamesSecret(spec, version.Annotations.Name));

    private static bool Mounts(TaskSpec spec, PayloadKind kind, IPayload version) =>
        kind.References(spec.Container).Any(reference => reference.Id == version.Id);
}
