namespace Swarm.Agent;

/// <summary>Some of the cluster's networks could not be set up on this node. All others are up to date.</summary>
/// <param name="reasons">Why each of them failed, by network id.</param>
public sealed class NetworksIncompleteException(IReadOnlyDictionary<string, string> reasons, Exception first)
    : Exception(first.Message, first)
{
    public IReadOnlyDictionary<string, string> Reasons { get; } = reasons;
}
