using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Swarm.Manager.Features.Volumes;
using Swarm.Manager.History;
using Swarm.Model;
using Swarm.Model.Templates;

namespace Swarm.Manager.Inventory;

/// <summary>Something that the spec of a revision names.</summary>
/// <param name="Source">The source of a mount, the id of a secret, or an image.</param>
internal sealed record Need(DataKind Kind, string Source, DataUser User);

/// <summary>Reads from all revisions of a service which data they need, whether they have tasks or not.</summary>
internal static class ServiceNeeds
{
    /// <summary>Bounds the expansions of a name for slots whose volumes have no record.</summary>
    private const ulong MaxSlots = 1000;

    /// <summary>Earlier specs are stored as bytes, and a record never changes.</summary>
    private static readonly ConditionalWeakTable<Service, Need[]> Decoded = [];

    internal static Need[] Of(Service service) => Decoded.GetValue(service, Decode);

    /// <summary>Returns the names that the source of a volume stands for, in all slots and on all nodes.</summary>
    internal static IEnumerable<string> NamesOf(VolumeMap map, Service service, string source)
    {
        if (!source.Contains("{{", StringComparison.Ordinal))
        {
            return [source];
        }

        var isPerNode = service.Spec.Mode.IsPerNode() || source.Contains("Node", StringComparison.Ordinal);
        IEnumerable<Node> nodes = isPerNode ? map.View.Nodes : [new Node()];
        return nodes.SelectMany(node => NamesOn(map, service, source, node));
    }

    internal static string Expand(Service service, string source, ulong slot, Node node)
    {
        try
        {
            return new TaskTemplate(VolumeMap.Prototype(service, slot) with { NodeId = node.Id }, node.Description).Expand(source);
        }
        catch (TemplateException)
        {
            // The node rejects such a task, and reports this error.
            return source;
        }
    }

    /// <summary>Slots that were scaled away still have their volumes.</summary>
    internal static HashSet<string> NamesOn(VolumeMap map, Service service, string source, Node node)
    {
        HashSet<string> names = [];
        for (var slot = 1UL; ; slot++)
        {
            var name = Expand(service, source, service.Spec.Mode.IsPerNode() ? 0 : slot, node);
            var isKnown = map.Named(name).Any() || node.LocalVolumes.Any(volume => volume.Name == name);
            if ((slot > Math.Clamp(service.Spec.Replicas, 1, MaxSlots) && !isKnown) || !names.Add(name))
            {
                return names;
            }
        }
    }

    private static Need[] Decode(Service service)
    {
        var history = service.History;
        var specs = history
            .Revisions.Select(revision => (revision.Number, Spec: RevisionArchive.SpecOf(service, revision.Number)))
            .Append((Number: history.Previous, Spec: service.PreviousSpec))
            .Append((Number: history.Current, service.Spec));
        return
        [
            .. from revision in specs
            where revision.Spec is not null
            from need in Of(service with { Spec = revision.Spec! }, revision.Spec!.Task.Container)
            group revision.Number by need into numbers
            let user = new DataUser(service.Spec.Annotations.Name, [.. numbers.Where(number => number > 0).Distinct().Order()])
            select new Need(numbers.Key.Kind, numbers.Key.Source, user),
        ];
    }

    private static IEnumerable<(DataKind Kind, string Source)> Of(Service service, ContainerSpec container)
    {
        return
        [
            (DataKind.Image, container.Image),
            .. container.Secrets.Select(secret => (DataKind.Files, secret.Id)),
            .. MountClass.AllOf(service.Spec).Where(mount => !mount.IsDisposable).SelectMany(mount => Of(service.Spec, mount)),
        ];
    }

    private static (DataKind Kind, string Source)[] Of(ServiceSpec spec, MountClass mount)
    {
        // A service without replicas may have had several.
        var isRecorded =
            spec.Replicas > 0 && mount.IsOwned && !NameScope.Of(VolumeMap.Prototype(new() { Spec = spec }, 1), mount.Source).IsPerNode;
        return mount.Place switch
        {
            MountPlace.Nowhere or MountPlace.Anonymous => [],
            MountPlace.Volume => [(isRecorded ? DataKind.Volume : DataKind.LocalVolume, mount.Source)],
            _ => [(DataKind.BindMount, mount.Source), (DataKind.BindMount, mount.Mount.Source)],
        };
    }
}
