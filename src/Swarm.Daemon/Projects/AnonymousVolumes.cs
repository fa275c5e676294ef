using System.Security.Cryptography;
using System.Text;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Records;
using Swarm.Engine.Volumes;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Daemon.Projects;

/// <summary>Gives names to the anonymous volumes of a task, so that the managers can pass them on to its successor.</summary>
internal static class AnonymousVolumes
{
    private const int HashDigits = 12;

    /// <summary>Returns a container's anonymous volumes, with those that have got a name here.</summary>
    internal static IEnumerable<MountPoint> Of(ContainerRecord container) =>
        container.Mounts.Where(mount =>
            mount.Anonymous
            || (container.HostConfig.Mounts ?? []).Any(asked =>
                asked.Source == mount.Name && asked.VolumeOptions?.Labels?.ContainsKey(ProjectLabels.Anonymous) == true
            )
        );

    /// <summary>Returns the mounts of a task's container. Each volume that the task keeps has an inherited name, or a new one.</summary>
    /// <param name="ofImage">The targets of the image's volumes.</param>
    internal static List<MountRequest> Name(SwarmTask task, List<MountRequest> mounts, IEnumerable<string> ofImage, VolumeStore volumes)
    {
        // A node without a leader creates the container of one task again, with the volumes that the leader had asked it to spare.
        var own = KeptVolumes.UsedBy(task).Where(volume => volumes.Ledger.Current.Services?.ContainsKey(volume.Name) == true);
        var inherited = KeptVolumes.Parse(task.InheritedVolumes).Union(own).ToList();
        if (inherited.Count == 0 && !task.KeepsData)
        {
            return mounts;
        }

        // The predecessor may be older than the label.
        inherited.ForEach(volume => volumes.Keep(volume.Name, ProjectLabels.Anonymous, task.ServiceName));
        var implied = ofImage
            .Where(Path.IsPathRooted)
            .Select(BindFolder.Normal)
            .Except(mounts.Select(mount => BindFolder.Normal(mount.Target!)));
        return [.. mounts.Concat(implied.Select(target => new MountRequest { Type = "volume", Target = target })).Select(Named)];

        MountRequest Named(MountRequest mount)
        {
            var target = BindFolder.Normal(mount.Target!);
            var isKept =
                inherited.Exists(volume => volume.Target == target)
                || MountClass.Of(task, MountClass.At(task.Spec, target)) is { Place: MountPlace.Anonymous, HoldsData: true };
            if (mount is not { Type: "volume", Source: null or "" } || !isKept)
            {
                return mount;
            }

            var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(task.Id + target)))[..HashDigits];
            var options = mount.VolumeOptions ?? new VolumeOptions();
            var labels = new Dictionary<string, string>(options.Labels ?? []) { [ProjectLabels.Anonymous] = task.ServiceName };
            if (task.ServiceLabels.TryGetValue(StackName.Label, out var stack))
            {
                labels[StackName.Label] = stack;
            }

            return mount with
            {
                Source = inherited.Find(volume => volume.Target == target).Name ?? $"{task.ServiceName}_{hash}",
                VolumeOptions = options with { Labels = labels },
            };
        }
    }
}
