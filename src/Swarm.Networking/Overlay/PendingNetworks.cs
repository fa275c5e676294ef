using System.Collections.Immutable;
using Swarm.Model;

namespace Swarm.Networking.Overlay;

/// <summary>
/// The cluster's networks that this node still has to create, or to change as their tables say. Owned by the loop of a
/// node's networks; any thread may read <see cref="Unsupported"/> and <see cref="Failed"/>.
/// </summary>
internal sealed class PendingNetworks(ConditionBoard conditions)
{
    private readonly HashSet<string> _ids = [];
    private volatile ImmutableDictionary<string, Failure> _failures = ImmutableDictionary<string, Failure>.Empty;

    private sealed record Failure(string Name, string Reason, bool IsUnsupported);

    public IReadOnlyList<string> Ids => [.. _ids];

    /// <summary>Networks that this node cannot create as it is configured, with the reasons.</summary>
    public ImmutableDictionary<string, string> Unsupported => ReasonsOf(_failures.Where(pair => pair.Value.IsUnsupported));

    /// <summary>All networks whose last attempt failed, with the reasons.</summary>
    public ImmutableDictionary<string, string> Failed => ReasonsOf(_failures);

    public bool Contains(string id) => _ids.Contains(id);

    public void Add(string id) => _ids.Add(id);

    /// <summary>The network is created, or no longer wanted.</summary>
    public void Remove(string id)
    {
        _ids.Remove(id);
        Set(_failures.Remove(id));
    }

    /// <summary>Removes all networks that are not in <paramref name="wanted"/>.</summary>
    public void Retain(IEnumerable<string> wanted)
    {
        _ids.IntersectWith(wanted);
        Set(_failures.RemoveRange(_failures.Keys.Where(id => !_ids.Contains(id))));
    }

    /// <param name="isUnsupported">False if a later attempt may succeed.</param>
    /// <returns>Whether the reason is new.</returns>
    public bool Fail(Network network, string reason, bool isUnsupported)
    {
        var before = _failures.GetValueOrDefault(network.Id);
        Set(_failures.SetItem(network.Id, new Failure(network.Annotations.Name, reason, isUnsupported)));
        return before?.Reason != reason;
    }

    private void Set(ImmutableDictionary<string, Failure> failures)
    {
        const string remedy = "remove the cause or the network; the node keeps trying";
        _failures = failures;
        conditions.Replace(
            "network",
            failures.Values.Select(one => Condition.Failure("network", one.Name, $"cannot set up network {one.Name}: {one.Reason}", remedy))
        );
    }

    private static ImmutableDictionary<string, string> ReasonsOf(IEnumerable<KeyValuePair<string, Failure>> failures) =>
        failures.ToImmutableDictionary(pair => pair.Key, pair => pair.Value.Reason);
}
