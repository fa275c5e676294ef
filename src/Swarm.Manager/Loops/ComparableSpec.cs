using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Manager.Loops;

/// <summary>
/// Removes from a spec what makes no difference to a task that runs. Clients write the same settings in different ways, and a stack that
/// one has deployed must keep its tasks when another deploys the same file.
/// </summary>
internal static class ComparableSpec
{
    public static TaskSpec Of(TaskSpec spec)
    {
        var (container, placement) = (spec.Container, spec.Placement);
        var hasPrivileges = container.Privileges is { } privileges && !Codec.AreEqual(privileges, new Privileges());
        return spec with
        {
            Container = container with
            {
                // New credentials are used for the next pull.
                RegistryAuth = "",
                Privileges = hasPrivileges ? container.Privileges : null,
                CapabilityAdd = Capabilities(container.CapabilityAdd),
                CapabilityDrop = Capabilities(container.CapabilityDrop).RemoveRange(Capabilities(container.CapabilityAdd)),
                Mounts = Sorted(container.Mounts.Select(mount => mount with { CreateMountpoint = false }), mount => mount.Target),
                Secrets = Sorted(container.Secrets, file => file.TargetPath),
                Configs = Sorted(container.Configs.Select(file => file with { TargetPath = file.TargetPath.TrimStart('/') }), file =>
                    file.TargetPath
                ),
                Ulimits = Sorted(container.Ulimits, limit => limit.Name),
            },
            Networks = Sorted(spec.Networks, network => network.Target),

            // Earlier versions stored the image's platform as one that the client asked for.
            Placement = placement with
            {
                Platforms = placement.Platforms.IsDefaultOrEmpty ? placement.ImagePlatforms : placement.Platforms,
                ImagePlatforms = [],
            },
        };
    }

    private static ImmutableArray<string> Capabilities(ImmutableArray<string> names) =>
        Sorted(names.Select(name => name.ToUpperInvariant().Replace("CAP_", "", StringComparison.Ordinal)).Distinct(), name => name);

    private static ImmutableArray<T> Sorted<T>(IEnumerable<T> items, Func<T, string> key) =>
        [.. items.OrderBy(key, StringComparer.Ordinal)];
}
