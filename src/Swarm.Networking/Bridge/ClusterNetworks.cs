using System.Collections.Immutable;
using Swarm.Model;
using Swarm.Networking.Dns;
using Swarm.Networking.Overlay;

namespace Swarm.Networking.Bridge;

/// <summary>Makes this node's part of the cluster's networks equal to the tables that a manager sends.</summary>
internal sealed class ClusterNetworks(
    ClusterTables tables,
    PendingNetworks pending,
    OverlayNetworks overlays,
    PerNodeNetworks perNode,
    ContainerSandboxes containers,
    OverlayGateway gateway,
    SandboxServices services,
    ServiceIngress ingress,
    GoneEndpoints gone,
    ContainerNames names
)
{
    private volatile ImmutableDictionary<string, NetworkTable> _applied = ImmutableDictionary<string, NetworkTable>.Empty;

    /// <summary>The tables of networks whose links, names and rules are in place. Any thread may read them.</summary>
    public ImmutableDictionary<string, NetworkTable> Applied => _applied;

    /// <summary>
    /// Applies new tables. Endpoints that are gone lose their names first, then their rules, then their forwarding
    /// entries. New endpoints can be reached before they get names. The tables are saved before anything else
    /// changes, and the next start finishes what a crash interrupts.
    /// </summary>
    /// <exception cref="NetworkFault">A network could not be created. The others are up to date.</exception>
    public async Task ApplyAsync(string nodeId, ImmutableDictionary<string, NetworkTable> wanted)
    {
        var before = tables.All;
        var isSameNode = nodeId == tables.NodeId;
        var now = wanted.ToImmutableDictionary(
            pair => pair.Key,
            pair => isSameNode && before.TryGetValue(pair.Key, out var old) && IsSame(old, pair.Value) ? old : pair.Value
        );
        names.SetTables(before.Keys.Where(now.ContainsKey).Select(id => Intersect(before[id], now[id])));
        tables.Replace(nodeId, now);
        List<NetworkFault> faults;
        try
        {
            faults = await UpdateAsync(before, now);
        }
        catch
        {
            tables.Revert(before); // the next call repeats all steps, which are idempotent
            throw;
        }

        NoteApplied();
        if (faults.Count > 0)
        {
            throw faults[0];
        }
    }

    /// <summary>Restores the networks of an earlier run, before its containers.</summary>
    public void Restore()
    {
        tables.Load();
        foreach (var id in tables.All.Keys)
        {
            pending.Add(id);
        }

        overlays.Restore();
        perNode.Restore();
        ingress.Adopt();
        names.SetTables(tables.All.Values);
        NoteApplied();
    }

    /// <summary>
    /// Publishes the ports of services again, and removes what an earlier run left of networks without a table.
    /// </summary>
    public async Task FinishRestoreAsync()
    {
        await RemoveAsync(perNode.FindStrays());
        if (tables.Ingress is null)
        {
            ingress.Remove();
        }
        else
        {
            ingress.Update();
        }

        gone.Resume(tables.NodeId, tables.All);
        if (tables.All.IsEmpty)
        {
            overlays.Leave(); // after the published ports, whose veth ends in the overlays' namespace
        }
    }

    /// <summary>Restores links and rules that another program removed.</summary>
    public void Repair()
    {
        var wasIngressBroken = overlays.Repair();
        if (ingress.Repair() || wasIngressBroken)
        {
            ingress.Update();
        }
    }

    /// <summary>Removes all overlay networks of this node, after its containers.</summary>
    public void Teardown()
    {
        ingress.Remove();
        overlays.Teardown();
        tables.Delete();
    }

    /// <summary>A kept network counts, because running tasks are adopted by these tables, and a new agent removes all others.</summary>
    private void NoteApplied() => _applied = tables.All.RemoveRange(pending.Ids.Where(id => !overlays.IsKept(id)));

    private async Task<List<NetworkFault>> UpdateAsync(
        ImmutableDictionary<string, NetworkTable> before,
        ImmutableDictionary<string, NetworkTable> now
    )
    {
        foreach (var id in now.Keys.Where(id => !ReferenceEquals(now[id], before.GetValueOrDefault(id))))
        {
            pending.Add(id);
        }

        var faults = overlays.CreatePending();
        faults.AddRange(await perNode.CreatePendingAsync());
        names.SetTables(now.Values);
        await RemoveAsync(before.Keys.Where(id => !now.ContainsKey(id)));
        services.Update(before, now);
        if (ingress.Update() is { } fault)
        {
            faults.Add(fault);
        }

        overlays.Trim();
        gone.Sweep(tables.NodeId, before, now);
        overlays.Watch();
        return faults;
    }

    private async Task RemoveAsync(IEnumerable<string> ids)
    {
        foreach (var id in ids)
        {
            await containers.DisconnectAllAsync(id);
            if (!await perNode.TryRemoveAsync(id))
            {
                ingress.Leave(id);
                overlays.Remove(id);
            }
        }

        await gateway.RemoveUnusedAsync();
    }

    private static bool IsSame(NetworkTable one, NetworkTable other) => one.Index == other.Index && Codec.AreEqual(one, other);

    /// <summary>Returns a table with only the services and endpoints that both tables have.</summary>
    private static NetworkTable Intersect(NetworkTable before, NetworkTable now)
    {
        // The ingress network has no names.
        if (
            now.Network.Ingress
            || (before.Services.Keys.All(now.Services.ContainsKey) && before.Endpoints.Keys.All(now.Endpoints.ContainsKey))
        )
        {
            return before;
        }

        return now with
        {
            Services = now.Services.RemoveRange(now.Services.Keys.Where(id => !before.Services.ContainsKey(id))),
            Endpoints = now.Endpoints.RemoveRange(now.Endpoints.Keys.Where(id => !before.Endpoints.ContainsKey(id))),
        };
    }
}
