using System.Collections.Immutable;
using Swarm.Manager.Control.Requests;
using Swarm.Manager.Features.Scaling;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.Operations.Images;
using Swarm.Manager.Scheduling.Filters;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Refuses replicas that would each write their own copy of one source. Those that do so already may continue.</summary>
internal static class VolumeSharing
{
    /// <summary>Asks the nodes first, because a path or the name of a volume may stand for a socket or a file server.</summary>
    /// <param name="current">The service that gets the spec, or <c>null</c> if it is new.</param>
    /// <param name="paths">Without it, no source counts as harmless.</param>
    /// <exception cref="ControlException">The replicas would split their data.</exception>
    internal static async Task CheckAsync(
        StoreView view,
        ServiceSpec spec,
        Service? current,
        ClusterPaths? paths,
        CancellationToken cancellation
    )
    {
        var task = VolumeMap.Prototype(new Service { Spec = spec }, 1);
        foreach (var split in NewSplitsOf(spec, current))
        {
            var nodes = view.Nodes.Where(node => VolumeMap.Suits(task, node));
            if (paths is null || !await paths.HaveNoCopyAsync(nodes, NameScope.Of(task, split.Source).Name, cancellation))
            {
                throw Refusal(spec, split);
            }
        }
    }

    /// <summary>For a spec that was accepted earlier, and is now combined with another number of replicas.</summary>
    /// <exception cref="ControlException">The replicas would split data that has had one owner.</exception>
    internal static void Check(StoreView view, ServiceSpec spec, Service? current)
    {
        if (NewSplitsOf(spec, current).FirstOrDefault(HasOwner) is { } owned)
        {
            throw Refusal(spec, owned);
        }

        bool HasOwner(MountClass split)
        {
            var task = VolumeMap.Prototype(new Service { Spec = spec }, 1);
            return new VolumeMap(view).Find(task, NameScope.Of(task, split.Source).Name)?.HasData() == true
                || view.Nodes.Any(node => node.BindData.Contains(BindHome.KeyOf(task, split.Source)));
        }
    }

    /// <summary>Returns the <see cref="Service.SplitSources"/> of a service that gets a spec.</summary>
    internal static ImmutableArray<string> KeptFor(ServiceSpec spec, Service current) => spec.Replicas > 0 ? [] : [.. DeployedIn(current)];

    /// <summary>Returns the mounts that are split now, or after automatic scaling.</summary>
    internal static IEnumerable<MountClass> SplitsOf(ServiceSpec? spec) =>
        spec is null
            ? []
            : MountClass.AllOf(spec with { Replicas = ScaleRule.Of(spec)?.Max ?? spec.Replicas }).Where(mount => mount.IsSplit);

    private static IEnumerable<MountClass> NewSplitsOf(ServiceSpec spec, Service? current) =>
        SplitsOf(spec).ExceptBy(current is null ? [] : DeployedIn(current), split => split.Source);

    private static IEnumerable<string> DeployedIn(Service service) =>
        SplitsOf(service.Spec).Concat(SplitsOf(service.PreviousSpec)).Select(split => split.Source).Union(service.SplitSources);

    private static ControlException Refusal(ServiceSpec spec, MountClass split)
    {
        var (target, source) = (split.Mount.Target, split.Place == MountPlace.Path ? split.Source : $"volume {split.Source}");
        var remedy =
            MountRecord.KindOf(spec.Annotations.Labels, target) == SourceKind.Undeclared
                ? $"If {target} has only the project's files, add :ro or :files to its mount, and deploy the stack again"
                : "Keep one replica, or declare what it is. Settings: make the mount read-only. "
                    + "Data of each replica: put {{.Task.Slot}} into the source, or allow one replica on each node. "
                    + $"The same files on all nodes, made for several writers: label {VolumeLabel.Name}={VolumeLabel.Shared}. "
                    + $"A cache that may be lost: label {VolumeLabel.DisposableTargets}={target}";
        return ControlException.FailedPrecondition(
            $"the replicas of service {spec.Annotations.Name} would write to the same files in {source}, "
                + $"or each to its own copy on another node. {remedy}"
        );
    }
}
