using Swarm.Model;
using Swarm.Store;

namespace Swarm.Manager.Control.Requests;

/// <summary>Finds the cluster network that a user refers to by id, by name or by a unique prefix of the id.</summary>
internal static class NetworkLookup
{
    /// <exception cref="ControlException">400: several ids have this prefix.</exception>
    public static Network? TryFind(StoreView view, string input)
    {
        if (input.Length == 0)
        {
            return null;
        }

        if ((view.Networks.Find(input) ?? view.Networks.FindByName(input)) is { } exact)
        {
            return exact;
        }

        var found = view.Networks.Where(network => network.Id.StartsWith(input, StringComparison.Ordinal)).ToList();
        return found.Count > 1
            ? throw new ControlException(400, $"network {input} is ambiguous ({found.Count} matches found)")
            : found.FirstOrDefault();
    }

    /// <inheritdoc cref="TryFind"/>
    /// <exception cref="ControlException">404: the network does not exist.</exception>
    public static Network Network(this StoreView view, string input) =>
        TryFind(view, input) ?? throw ControlException.NotFound($"network {input} not found");
}
