using Swarm.Manager.Loops;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Features.Volumes;

/// <summary>Relates the tasks of one view to the records of their volumes.</summary>
public sealed class VolumeMap(StoreView view)
{
    /// <summary>The tasks with named volumes that are not meant to stop.</summary>
    internal static readonly TableIndex<SwarmTask> Mounters = TableIndex<SwarmTask>.Where(task =>
        task.DesiredState <= TaskState.Running && MayMount(task)
    );

    private static readonly TableIndex<ServiceVolume> ByName = new(volume => [volume.Name]);
    private static readonly TableIndex<ServiceVolume> ByUser = new(volume => volume.Users.Select(user => user.ServiceName));

    private static readonly TableIndex<ServiceVolume> ByKeeper = new(volume => volume.Anonymous is { } mount ? [mount.ServiceId] : []);

    internal StoreView View { get; } = view;

    /// <summary>The services that have anonymous volumes with a record.</summary>
    internal IEnumerable<Service> Keepers =>
        View.Volumes.In(ByKeeper).Keys.Select(id => View.Services.Find(id)).OfType<Service>().Where(service => !service.PendingDelete);

    /// <summary>Returns whether the task may have volumes with a record.</summary>
    internal static bool MayMount(SwarmTask task) =>
        task.InheritedVolumes.Length > 0 || NamedVolume.MayBeIn(task.Spec) || task.Status.Container?.AnonymousMounts.Length > 0;

    /// <summary>Returns whether a service would keep an anonymous volume at a target, if it had one replica.</summary>
    internal static bool MayKeep(ServiceSpec service, TaskSpec task, string target) =>
        MountClass.Of(service, MountClass.At(task, target)) is { Place: MountPlace.Anonymous, HoldsData: true };

    /// <summary>Returns whether the task belongs on a node, whatever its state and its load are.</summary>
    internal static bool Suits(SwarmTask task, Node? node) =>
        node is not null && FilterPipeline.OfPlacement(task).Accepts(new NodeInfo(node));

    /// <summary>All nodes are suspect for a moment after an election, which must not make a drain stop its tasks at once.</summary>
    internal static bool TakesVolumes(Node node) =>
        node is { Status.State: NodeState.Ready or NodeState.Suspect, Spec.Availability: NodeAvailability.Active };

    /// <summary>Returns the volumes that a task has to itself within its service, and whose data must stay with it.</summary>
    internal static IEnumerable<NamedVolume> ClaimsOf(ServiceSpec service, SwarmTask task)
    {
        if (!NamedVolume.MayBeIn(task.Spec))
        {
            return [];
        }

        return NamedVolume.Of(task).Where(volume => MountClass.Of(service, volume.Mount).IsOwned).DistinctBy(volume => volume.Name);
    }

    /// <summary>Returns a task as the service would create it now in a slot, without an identity.</summary>
    internal static SwarmTask Prototype(Service service, ulong slot) =>
        new()
        {
            ServiceId = service.Id,
            ServiceName = (service.Run?.Annotations ?? service.Spec.Annotations).Name,
            Run = service.Run,
            ServiceLabels = service.Spec.Annotations.Labels,
            Slot = slot,
            Spec = service.Spec.Task,
            SpecVersion = service.SpecVersion,
        };

    /// <summary>Returns whether the task runs, or is meant to.</summary>
    public static bool IsActive(SwarmTask task) => task.DesiredState <= TaskState.Running && !task.Status.State.IsTerminal();

    /// <summary>Returns whether a commit changes a volume, or a service that is recorded as the user of one.</summary>
    internal static bool IsAffectedBy(StoreCommit commit) =>
        commit.Changes.Any(change =>
            change.Object is ServiceVolume || (change.Object is Service service && new VolumeMap(commit.View).UsedBy(service).Any())
        );

    /// <summary>Returns the claims of the task's spec, and the anonymous volumes of its slot.</summary>
    internal IEnumerable<NamedVolume> ClaimsOf(SwarmTask task)
    {
        if (!MayClaim(task) || View.Services.Find(task.Run?.ServiceId ?? task.ServiceId) is not { } service)
        {
            return [];
        }

        return ClaimsOf(service.Spec, task).Concat(AnonymousClaimsOf(service, task));
    }

    /// <summary>Returns the anonymous volumes of a service, also those that only a rollback would mount again.</summary>
    internal IEnumerable<ServiceVolume> KeptBy(Service service) =>
        View
            .Volumes.In(ByKeeper)[service.Id]
            .Where(volume => !VolumeLabel.IsDisposable(service.Spec.Annotations.Labels, new Mount { Target = volume.Anonymous!.Target }));

    public IEnumerable<ServiceVolume> Named(string name) => View.Volumes.In(ByName)[name];

    internal IEnumerable<ServiceVolume> UsedBy(Service service) => View.Volumes.In(ByUser)[service.Spec.Annotations.Name];

    /// <summary>Returns the record for a task's claim, or <c>null</c> if the data has not been located yet.</summary>
    internal ServiceVolume? Find(SwarmTask task, string name) =>
        Named(name).FirstOrDefault(volume => volume.Users.Any(user => user.ServiceName == task.ServiceName));

    /// <summary>Returns the located volumes that bind a task to their node.</summary>
    public IReadOnlyList<ServiceVolume> Of(SwarmTask task)
    {
        if (!MayClaim(task))
        {
            return [];
        }

        return [.. ClaimedBy(task).Where(volume => Ties(volume, task))];
    }

    /// <summary>Like <see cref="Of"/>, but also returns the volumes that do not <see cref="Ties">tie</see> the task.</summary>
    internal IEnumerable<ServiceVolume> ClaimedBy(SwarmTask task) =>
        ClaimsOf(task).Select(claim => Find(task, claim.Name)).OfType<ServiceVolume>().Where(volume => !volume.IsUnbound);

    /// <summary>
    /// A user that must leave the node of an unwritten volume gets its own copy, unless all can move together. A volume with one user
    /// moves wherever it can, because the report of its first write may be on its way.
    /// </summary>
    internal bool Ties(ServiceVolume volume, SwarmTask user)
    {
        if (volume is not { Writes: VolumeWrites.None, Standby: null } || View.PhaseOf(volume) != VolumePhase.Ready)
        {
            return true;
        }

        if (MayStay(user, View.Nodes.Find(volume.NodeId)!) || !this.IsUnwritten(volume))
        {
            return true;
        }

        var isShared = volume.Users.Length > 1;
        var group = VolumeGroup.Of(this, [volume], ties: (other, _) => isShared || other.Id == volume.Id);
        return View.Nodes.Any(node =>
            TakesVolumes(node) && group.Users.All(other => MayStay(other, node)) && !group.Volumes.Any(other => HasNamesake(other, node.Id))
        );
    }

    /// <summary>Returns whether a slot and its volumes belong on a node.</summary>
    internal bool MayStay(SwarmTask user, Node node) =>
        node.Spec.Availability != NodeAvailability.Drain
        && Suits(user, node)
        && (BindHome.Of(View, user)?.Node ?? node).Id == node.Id
        && AwaitedDataFilter.IsOn(node.Id, TaskNeeds.AwaitedBy(View, user).Where(data => data.NodeId.Length > 0));

    /// <summary>Returns a prototype for each slot that the volume belongs to, whether it has a task now or not.</summary>
    internal IEnumerable<SwarmTask> UsersOf(ServiceVolume volume) =>
        from user in volume.Users
        let service = View.Services.FindByName(user.ServiceName)
        where service is not null
        let task = NextTaskOf(service, user.Slot)
        where ClaimsOf(task).Any(claim => claim.Name == volume.Name)
        select task;

    /// <summary>Returns the tasks of all services that may be using a volume on a node.</summary>
    internal IEnumerable<SwarmTask> MountersOf(string name, string nodeId) =>
        View.TasksOnNode(nodeId)
            .Where(task => task.Status.State is >= TaskState.Assigned and <= TaskState.Running && NamedVolume.IsMountedBy(task, name));

    /// <summary>Returns the tasks that could outlast the volume's lease. One that has not been told to start needs none.</summary>
    internal IEnumerable<SwarmTask> UnleasedOf(ServiceVolume volume) =>
        MountersOf(volume.Name, volume.NodeId)
            .Where(task => !NeverReleased.Is(task) && View.LeaseOf(volume)?.TaskIds.Contains(task.Id) != true);

    /// <summary>
    /// Returns a volume of the task whose copy on this node is about to be replaced or set aside, whether it binds or not.
    /// </summary>
    internal ServiceVolume? SwitchingOn(string nodeId, SwarmTask task)
    {
        if (!MayClaim(task))
        {
            return null;
        }

        return NamedVolume
            .NamesIn(task)
            .Union(ClaimsOf(task).Select(claim => claim.Name))
            .SelectMany(Named)
            .FirstOrDefault(volume =>
                volume.OutdatedNodeIds.Contains(nodeId)
                || (volume.PendingCopyId.Length > 0 && volume.NodeId == nodeId)
                || (volume.Move is { IsStopping: true } move && (volume.NodeId == nodeId || move.TargetNodeId == nodeId))
            );
    }

    /// <summary>Returns whether the node has, or is getting, another volume with the same name.</summary>
    internal bool HasNamesake(ServiceVolume volume, string nodeId) =>
        Named(volume.Name)
            .Any(other =>
                other.Id != volume.Id
                && (other.NodeId == nodeId || other.Move?.TargetNodeId == nodeId || other.OutdatedNodeIds.Contains(nodeId))
            );

    public string NameOfNode(string id) => View.Nodes.Find(id)?.Description.Hostname is { Length: > 0 } name ? name : id;

    private bool MayClaim(SwarmTask task) =>
        NamedVolume.MayBeIn(task.Spec)
        || (View.Volumes.Count > 0 && View.Volumes.In(ByKeeper)[task.Run?.ServiceId ?? task.ServiceId].Any());

    /// <summary>Leaves out the volumes at whose targets the task's spec has something else.</summary>
    private IEnumerable<NamedVolume> AnonymousClaimsOf(Service service, SwarmTask task) =>
        from volume in KeptBy(service)
        let target = volume.Anonymous!.Target
        where volume.Anonymous!.Slot == task.Slot && MayKeep(service.Spec, task.Spec, target)
        let mount = MountClass.At(task.Spec, target)
        let labels = mount.VolumeLabels.SetItem(ProjectLabels.Anonymous, task.ServiceName)
        select new NamedVolume(volume.Name, IsPerSlot: false, mount with { Target = target, VolumeLabels = labels });

    /// <summary>A slot keeps its spec if a paused or unpromoted update has not reached it, or has failed in it.</summary>
    private SwarmTask NextTaskOf(Service service, ulong slot)
    {
        var prototype = Prototype(service, slot);
        var isKept =
            service.Update is { } update
            && (update.Phase == UpdatePhase.Paused || CanaryLabel.Limits(service) || update.FailedSlots.Contains($"{slot}"));
        var live = View.TasksOfService(service.Id).Where(task => task.Slot == slot && task.DesiredState <= TaskState.Running);
        return isKept && live.MinBy(task => task.Meta.CreatedAt) is { } holder ? prototype with { Spec = holder.Spec } : prototype;
    }
}
