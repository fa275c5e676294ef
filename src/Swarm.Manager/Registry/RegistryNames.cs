using Swarm.Manager.Membership.Certificates;
using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Registry;

/// <summary>The names and addresses under which clients reach the cluster's registry.</summary>
internal static class RegistryNames
{
    /// <summary>
    /// Adds the digest to a tag of this registry, so that nodes can load the image from the managers without a login.
    /// Returns <c>null</c> if the registry does not have the image.
    /// </summary>
    /// <param name="image">An image without a digest, such as 10.0.0.1:5000/team/app:1.</param>
    internal static string? Pin(StoreView view, string image)
    {
        var (slash, port) = (image.IndexOf('/', StringComparison.Ordinal), $":{view.Cluster?.Registry?.Port}");
        if (
            view.Cluster?.Registry is not { IsEnabled: true } registry
            || slash < 0
            || !image[..slash].EndsWith(port, StringComparison.Ordinal)
            || !IsOwn(view, registry, image[..(slash - port.Length)].Trim('[', ']'))
        )
        {
            return null;
        }

        var tagged = image.LastIndexOf(':') > slash ? image : image + ":latest";
        return view.RegistryTags.Find(tagged[(slash + 1)..]) is { } tag ? $"{tagged}@{tag.Digest}" : null;
    }

    private static bool IsOwn(StoreView view, ClusterRegistry registry, string host) =>
        view
            .Nodes.Where(node => node.Role == NodeRole.Manager)
            .SelectMany(node => ManagerCertificate.NamesOf(node, registry.Names))
            .Contains(host, StringComparer.OrdinalIgnoreCase);
}
