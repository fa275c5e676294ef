namespace Swarm.Model.Templates;

/// <summary>How many copies of a mount's source the tasks of a service use.</summary>
public enum MountCopies
{
    One,
    PerSlot,

    /// <summary>The service says that each node has its own.</summary>
    PerNode,

    /// <summary>Several replicas name one source, and nothing says what that means.</summary>
    PerReplica,
}

/// <summary>
/// Says whether a mount holds data, and whose. A writable mount does until the user declares otherwise. Only the node knows what is
/// behind a path or the name of a volume, so its report may <see cref="With">correct</see> the spec.
/// </summary>
/// <param name="Source">The path, or else the name of the volume. It may be a template.</param>
public sealed record MountClass(Mount Mount, MountPlace Place, string Source, bool Writes, MountCopies Copies)
{
    public const string ScaleLabel = "swarm.scale";

    /// <summary>Whether the user has declared that its data may be lost.</summary>
    public bool IsDisposable { get; private init; }

    /// <summary>Whether the user has declared that all nodes have the same files, and that several tasks may write to them.</summary>
    public bool IsShared { get; private init; }

    public bool HoldsData => Place != MountPlace.Nowhere && Writes && !IsDisposable;

    /// <summary>Whether one slot has the data to itself. A plain volume is on one node, whatever a label says or a task may do.</summary>
    public bool IsOwned =>
        Copies is MountCopies.One or MountCopies.PerSlot
        && Place switch
        {
            MountPlace.Volume => !IsDisposable,
            MountPlace.Anonymous => HoldsData,
            _ => HoldsData && !IsShared,
        };

    /// <summary>Whether replicas would each write their own copy, although the user has not said so.</summary>
    public bool IsSplit =>
        Copies == MountCopies.PerReplica && HoldsData && !IsShared && Place is MountPlace.Volume or MountPlace.Path or MountPlace.Device;

    public static IEnumerable<MountClass> AllOf(ServiceSpec service) => service.Task.Container.Mounts.Select(mount => Of(service, mount));

    public static MountClass Of(ServiceSpec service, Mount mount)
    {
        var labels = service.Annotations.Labels;
        var (place, source, writes) = Locate(mount);
        var scope = NameScope.Of(
            new SwarmTask
            {
                ServiceName = service.Annotations.Name,
                ServiceLabels = labels,
                Slot = 1,
            },
            source
        );
        return new(mount, scope.IsPerTask ? MountPlace.Nowhere : place, source, writes, CopiesOf(service, place, scope))
        {
            IsDisposable = VolumeLabel.IsDisposable(labels, mount),
            IsShared = VolumeLabel.IsShared(labels) || VolumeLabel.IsShared(mount.VolumeLabels),
        };
    }

    /// <summary>Classifies a mount on a node, which knows only the task and not its service.</summary>
    public static MountClass Of(SwarmTask task, Mount mount) =>
        Of(
            new ServiceSpec
            {
                Annotations = new() { Name = task.ServiceName, Labels = task.ServiceLabels },
                Mode = task.Slot == 0 ? ServiceMode.Global : ServiceMode.Replicated,
                Replicas = task.KeepsData ? 1 : ulong.MaxValue,
            },
            mount
        );

    /// <summary>Returns the mount of an anonymous volume, which the spec lacks if the volume is the image's.</summary>
    public static Mount At(TaskSpec spec, string target) =>
        spec.Container.Mounts.FirstOrDefault(mount => mount.Target.TrimEnd('/') == target)
        ?? new() { Type = MountType.Volume, Target = target };

    public static string SourceOf(Mount mount) => Locate(mount).Source;

    /// <summary>Returns whether a service runs one lasting task. The anonymous volumes of any other end with their tasks.</summary>
    public static bool IsSingle(ServiceSpec service) =>
        service is { Mode: ServiceMode.Replicated, Replicas: <= 1 }
        && service.Annotations.Labels.GetValueOrDefault(ScaleLabel) is null or "off";

    /// <summary>Returns the class with what a node has found behind the source.</summary>
    public MountClass With(Storage found) =>
        (Place == MountPlace.Nowhere ? Storage.None : found) switch
        {
            Storage.Plain => this with { Place = MountPlace.Volume, Source = Mount.Source },
            Storage.Volume => this with { Place = MountPlace.Device, Source = Mount.Source },
            Storage.ServerVolume => this with { Place = MountPlace.Server, Source = Mount.Source },
            Storage.ServerPath => this with { Place = MountPlace.Server },
            Storage.Path => this,
            _ => this with { Place = MountPlace.Nowhere },
        };

    private static (MountPlace Place, string Source, bool Writes) Locate(Mount mount)
    {
        var options = new VolumeDevice(mount.VolumeDriver?.Options ?? ImmutableSortedDictionary<string, string>.Empty);
        var place = mount switch
        {
            { Type: MountType.Bind } => MountPaths.HasDockerSocket(mount.Source) ? MountPlace.Nowhere : MountPlace.Path,
            { Type: not MountType.Volume } => MountPlace.Nowhere,
            { VolumeDriver.Name: not (null or "" or "local"), Source.Length: > 0 } => MountPlace.Server,
            { Source: "" } when options.Place == MountPlace.Volume => MountPlace.Anonymous,
            _ => options.Place,
        };
        return (place, options.BoundPath ?? mount.Source, !mount.ReadOnly && !options.IsReadOnly);
    }

    private static MountCopies CopiesOf(ServiceSpec service, MountPlace place, NameScope scope)
    {
        if (service.Mode.IsPerNode())
        {
            return MountCopies.PerNode;
        }

        if (scope.IsPerSlot)
        {
            return MountCopies.PerSlot;
        }

        if (place == MountPlace.Anonymous ? IsSingle(service) : service.Replicas <= 1)
        {
            return MountCopies.One;
        }

        return scope.IsPerNode || service.Task.Placement.MaxReplicasPerNode == 1 ? MountCopies.PerNode : MountCopies.PerReplica;
    }
}
