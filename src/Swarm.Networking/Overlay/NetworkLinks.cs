using Swarm.Networking.Netlink;

namespace Swarm.Networking.Overlay;

/// <summary>The links of an overlay network on this node.</summary>
/// <param name="Name">Name of the bridge.</param>
/// <param name="TunnelIndex">0 if only the bridge of an earlier run was kept.</param>
internal sealed record OverlayLink(string Name, int Index, string TunnelName, int TunnelIndex, VxlanLink Tunnel)
{
    public bool IsOnlyBridge => TunnelIndex == 0;
}

/// <param name="IsSealed">Whether the network is encrypted.</param>
/// <param name="Entries">The entries that have been written.</param>
internal sealed record NetworkLinks(OverlayLink Link, bool IsSealed, Dictionary<EntryKey, LinkEntry> Entries)
{
    /// <summary>Selects the entries that belong into the kernel. The daemon itself follows the others of an encrypted network.</summary>
    public List<LinkEntry> OfKernel(IEnumerable<LinkEntry> entries) =>
        [.. entries.Where(entry => !IsSealed || entry.Kind == LinkEntryKind.Port)];
}

/// <summary>Identifies an entry. A new entry with the same key replaces the old one.</summary>
internal readonly record struct EntryKey(LinkEntryKind Kind, object Address)
{
    public static EntryKey Of(LinkEntry entry) => new(entry.Kind, entry.Kind == LinkEntryKind.Neighbour ? entry.Address! : entry.Mac);
}
