using System.Net.NetworkInformation;
using Microsoft.Extensions.Logging;
using Swarm.Model;

namespace Swarm.Daemon.Membership;

/// <summary>Checks this machine's addresses whenever the kernel reports a change.</summary>
internal static class AddressWatcher
{
    /// <param name="check">Reads the addresses and applies changes.</param>
    internal static async Task RunAsync(Action check, CancellationToken cancellation)
    {
        var changed = new WakeUp();
        void OnChanged(object? sender, EventArgs e) => changed.Set();
        NetworkChange.NetworkAddressChanged += OnChanged;
        try
        {
            while (true)
            {
                // The first check covers changes from before the subscription.
                check();
                await changed.WaitAndResetAsync(cancellation);
            }
        }
        finally
        {
            NetworkChange.NetworkAddressChanged -= OnChanged;
        }
    }
}
