using System.Collections.Immutable;
using Swarm.Manager.Scheduling.State;
using Swarm.Model;

namespace Swarm.Manager.Scheduling.Filters;

/// <summary>Accepts nodes for whose platform the image exists. If no platforms are known, all nodes may try.</summary>
internal sealed class PlatformFilter : INodeFilter
{
    public NodeRefusals Refusal => NodeRefusals.Platform;

    public bool AppliesTo(TaskNeeds needs) =>
        !needs.Task.Spec.Placement.Platforms.IsDefaultOrEmpty || !needs.Task.Spec.Placement.ImagePlatforms.IsDefaultOrEmpty;

    public bool Accepts(TaskNeeds needs, NodeInfo node) => Accepts(needs.Task.Spec.Placement, node.Node);

    public string Explain(int nodes) => nodes == 1 ? "unsupported platform on 1 node" : $"unsupported platform on {nodes} nodes";

    public IEnumerable<Lack> LacksOf(TaskNeeds needs, NodeInfo node)
    {
        var (placement, has) = (needs.Task.Spec.Placement, NameOf(node.Node.Description.Platform));
        var wanted = Accepts(placement.Platforms, node.Node) ? placement.ImagePlatforms : placement.Platforms;
        var remedy = new Remedy(RemedyKind.ChangeSoftware, $"update the service to an image for {has}");
        yield return new Lack($"wrong platform ({has}, {string.Join(" or ", wanted.Select(NameOf).Distinct())} needed)", [remedy]);
    }

    internal static bool Accepts(Placement placement, Node node) =>
        Accepts(placement.Platforms, node) && Accepts(placement.ImagePlatforms, node);

    private static string NameOf(Platform platform) => $"{platform.Os}/{PlatformNames.Architecture(platform.Architecture)}".Trim('/');

    private static bool Accepts(ImmutableArray<Platform> wanted, Node node)
    {
        var has = node.Description.Platform;
        return wanted.IsDefaultOrEmpty
            || wanted.Any(one =>
                (one.Os.Length == 0 || string.Equals(one.Os, has.Os, StringComparison.OrdinalIgnoreCase))
                && (
                    one.Architecture.Length == 0
                    || PlatformNames.Architecture(one.Architecture) == PlatformNames.Architecture(has.Architecture)
                )
            );
    }
}
