using Swarm.Api.Wire;
using Swarm.Compose.Conversion;

namespace Swarm.Compose.Deployment;

/// <summary>A stack keeps the image that it has built until it builds again, because another stack may build the same tag.</summary>
internal static class OwnBuilds
{
    /// <summary>Returns the images with their digests by their tags, for the services that have a `build` which does not run now.</summary>
    internal static Dictionary<string, string> KeptBy(Stack stack, IReadOnlyList<Service> deployed, DeploymentHistory? history)
    {
        // A deployment that has not completed has the latest build, although its services may not.
        var last = history?.Deployments.LastOrDefault();
        var tried = last is { Outcome: not DeploymentInfo.Completed, Kind: not DeploymentInfo.Rollback } ? last.Services : [];
        var inService =
            from service in deployed
            where service.Spec?.Labels?.ContainsKey(Model.ProjectLabels.Built) == true
            orderby stack.Services.Any(one => one.CanBeBuilt && one.Name == service.Spec!.Name) descending
            select service.Spec!.TaskTemplate!.ContainerSpec!.Image!;
        var built = tried.Where(step => step.IsBuilt).Select(step => step.NewImage).Concat(inService).ToList();
        Dictionary<string, string> kept = [];
        foreach (var tag in stack.Services.Where(one => one.CanBeBuilt).Select(one => one.Spec.TaskTemplate!.ContainerSpec!.Image!))
        {
            if (built.Find(image => Model.ImageTags.IsPinOf(tag, image)) is { } own)
            {
                kept[tag] = own;
            }
        }

        return kept;
    }
}
