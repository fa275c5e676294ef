using static Swarm.Networking.Netlink.RouteConstants;

namespace Swarm.Networking.Nftables;

/// <summary>
/// The priorities of the host's chains whose place matters. Of two chains with the same priority, the one that was written last runs
/// first, so none of these is a priority that other programs use.
/// </summary>
internal static class ChainOrder
{
    /// <summary>Before the chains that check a packet's source by its mark.</summary>
    public const int BeforeMangle = PriorityMangle - 1;

    /// <summary>The kernel runs all chains of the type nat at the usual priority, and only sorts them by their own.</summary>
    public const int BeforeTranslation = PriorityNatDestination - 1;

    /// <summary>A translation of the host's owner wins over ours.</summary>
    public const int HoldGuarded = PriorityNatDestination + 1,
        TranslateDestination = PriorityNatDestination + 2,
        TranslateSource = PriorityNatSource + 1;

    /// <summary>A port without a task refuses its clients, also where the host's firewall would drop them.</summary>
    public const int BeforeFilter = PriorityFilter - 1;

    /// <summary>No other program can follow, and change a mark or drop the packet. The kernel itself has the last place.</summary>
    public const int Last = int.MaxValue - 1;
}
