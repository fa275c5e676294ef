using System.Globalization;
using Swarm.Api.Wire;

namespace Swarm.Lab.Members;

/// <summary>Converts nodes of the API to the short form that the lab shows.</summary>
public static class NodeViews
{
    public static NodeView Of(Node node) =>
        new(node.ID, node.Description?.Hostname ?? "", node.Status?.State ?? "unknown", node.Spec?.Availability ?? "", ManagerOf(node));

    private static string ManagerOf(Node node) =>
        node.ManagerStatus switch
        {
            null => "",
            { Leader: true } => "Leader",
            { Reachability: var word } => CultureInfo.InvariantCulture.TextInfo.ToTitleCase(word ?? "unknown"),
        };
}
