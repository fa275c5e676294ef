using Swarm.Manager.Control.Requests;
using Swarm.Model;

namespace Swarm.Manager.Control;

/// <summary>Rejects options that Docker supports and Swarm does not, instead of ignoring them.</summary>
internal static class Unsupported
{
    internal static void Check(ServiceSpec spec)
    {
        var problem = spec switch
        {
            _ when spec.Task.Container.Mounts.Any(mount => mount.Type is MountType.NamedPipe or MountType.Cluster or MountType.Image) =>
                "mounts of type npipe, cluster and image are not supported: use bind, volume or tmpfs",
            _ => null,
        };
        if (problem is not null)
        {
            throw ControlException.NotSupported($"service {spec.Annotations.Name}: {problem}");
        }
    }
}
