using Swarm.Manager.Features.Sites;
using Swarm.Model;
using Swarm.Model.Templates;
using Swarm.Store;

namespace Swarm.Manager.Control;

/// <summary>Keeps <see cref="Cluster.RemovedServices"/>.</summary>
internal static class RemovedServices
{
    internal static readonly int MaxCount = Thresholds.Current.RemovedServices;

    /// <summary>The cluster's record must fit into one transaction.</summary>
    private const int MaxBytes = 512 << 10;

    private static readonly string[] Labels =
    [
        StackName.Label,
        ProjectLabels.Kinds,
        ProjectLabels.Node,
        VolumeLabel.Name,
        VolumeLabel.DisposableTargets,
    ];

    /// <summary>Returns those whose names are still free, the latest first.</summary>
    internal static IEnumerable<RemovedService> In(StoreView view) =>
        Enumerable
            .Reverse(view.Cluster?.RemovedServices ?? [])
            .Where(removed => view.Services.FindByName(removed.Annotations.Name) is null);

    /// <summary>Returns a transaction that records the removal of a service, if a later one needs to know of it.</summary>
    internal static StoreTransaction Record(StoreView view, Service service)
    {
        var cluster = After(view, service);
        cluster = GuardedEntrances.After(view, cluster ?? view.Cluster, service with { PendingDelete = true }) ?? cluster;
        return cluster is null ? new() : new StoreTransaction().Update(cluster);
    }

    /// <summary>Returns the cluster's record after the removal of a service, or <c>null</c> if it stays.</summary>
    internal static Cluster? After(StoreView view, Service service)
    {
        var (spec, labels) = (service.Spec, service.Spec.Annotations.Labels);
        if (view.Cluster is not { } cluster || service.Run is not null)
        {
            return null;
        }

        var removed = new RemovedService
        {
            Annotations = spec.Annotations with { Labels = labels.RemoveRange(labels.Keys.Except(Labels)) },
            Mounts = [.. MountClass.AllOf(spec).Where(mount => mount.Source.Length > 0).Select(WithoutOptions)],
            Repository = Inheritance.RepositoryOf(spec),
            DataName = service.DataName,
        };
        var all = cluster.RemovedServices.RemoveAll(other => other.Annotations.Name == spec.Annotations.Name);
        var isNeeded = !removed.Mounts.IsEmpty || labels.ContainsKey(ProjectLabels.Node);
        if (isNeeded && Codec.Serialize(removed).Length <= MaxBytes)
        {
            all = [.. all.Append(removed).TakeLast(MaxCount)];
            while (all.Sum(one => Codec.Serialize(one).Length) > MaxBytes)
            {
                all = all.RemoveAt(0);
            }
        }

        return all.SequenceEqual(cluster.RemovedServices) ? null : cluster with { RemovedServices = all };
    }

    /// <summary>The options for a file server may have a password, which must not outlive its service.</summary>
    private static Mount WithoutOptions(MountClass mount) =>
        mount.Mount.VolumeDriver is { } driver && new VolumeDevice(driver.Options).BoundPath is null
            ? mount.Mount with
            {
                VolumeDriver = driver with { Options = driver.Options.RemoveRange(driver.Options.Keys.Except(["type"])) },
            }
            : mount.Mount;
}
