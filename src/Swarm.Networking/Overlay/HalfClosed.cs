namespace Swarm.Networking.Overlay;

/// <summary>
/// The kernel forgets a connection a minute after one side has stopped sending. A later answer of the other side would no longer be
/// translated, and be lost without a reset.
/// </summary>
internal static class HalfClosed
{
    private const string Setting = "net/netfilter/nf_conntrack_tcp_timeout_close_wait",
        DefaultSeconds = "60",
        Seconds = "3600";

    /// <summary>Extends the time in the calling thread's namespace, unless somebody has chosen one. Call after rules are loaded.</summary>
    public static void KeepLonger()
    {
        if (Sysctl.Get(Setting) == DefaultSeconds)
        {
            Sysctl.Set(Setting, Seconds);
        }
    }
}
