using Swarm.Daemon.State;
using Swarm.Model;
using Swarm.Networking.Firewalls;
using Swarm.Networking.Netlink;
using Swarm.Rpc.Dispatch;

namespace Swarm.Daemon.Networks;

/// <summary>Remembers the subnets, the MTU and the firewall that the managers were told, and notices when the machine has others.</summary>
/// <param name="record">Returns the node's current record.</param>
/// <param name="survey">Asks the kernel, which may take a minute while it holds its lock on all networks to remove many containers.</param>
internal sealed class ReportedNetwork(
    Func<NodeRecord> record,
    Func<NodeRecord, MachineNetwork> survey,
    OtherFirewalls? firewalls,
    TimeProvider time
)
{
    /// <summary>Time from a change to the comparison. Changes come in bursts, and every container that starts causes some.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private MachineNetwork? _latest;
    private MachineNetwork? _reported;

    /// <summary>
    /// Adds them to the request that opens a session. It waits for the kernel only at first and for a new address, because a node that
    /// registers late counts as down.
    /// </summary>
    internal SessionRequest Describe(SessionRequest request)
    {
        lock (_lock)
        {
            var current = record();
            var network = _reported = _latest = _latest?.Record == current ? _latest : survey(current);
            return request with
            {
                Description = request.Description with { Subnets = network.Subnets, Mtu = network.Mtu, Firewall = firewalls?.Incoming },
                DataPathAddress = network.DataPathAddress,
            };
        }
    }

    /// <summary>Runs until cancelled. Does no work while the machine's network stays as it is.</summary>
    /// <param name="reportAgain">Must lead to a call of <see cref="Describe"/>.</param>
    internal async Task WatchAsync(Action reportAgain, CancellationToken cancellation)
    {
        firewalls?.IncomingChanged += reportAgain;
        try
        {
            await WatchRoutesAsync(reportAgain, cancellation);
        }
        finally
        {
            firewalls?.IncomingChanged -= reportAgain;
        }
    }

    private async Task WatchRoutesAsync(Action reportAgain, CancellationToken cancellation)
    {
        while (true)
        {
            using (var changes = new RouteChanges())
            {
                // This covers the changes from before the subscription.
                if (Refresh())
                {
                    reportAgain();
                }

                await changes.WaitAsync(cancellation);
            }

            await Task.Delay(SettleTime, time, cancellation);
        }
    }

    /// <summary>
    /// Asks the kernel, and returns whether the managers must be told. The gateway bridge appears with a node's first task and gives way to
    /// overlay networks, so its subnet alone is not worth a new session in the middle of a deployment.
    /// </summary>
    internal bool Refresh()
    {
        var now = survey(record());
        lock (_lock)
        {
            _latest = now;
            if (_reported is not { } told)
            {
                return false;
            }

            var known = told.Subnets.ToHashSet();
            var hasSameSubnets = known.SetEquals(now.Subnets) || known.SetEquals(now.SubnetsWithoutGateway);
            return !hasSameSubnets || (now.Mtu, now.DataPathAddress) != (told.Mtu, told.DataPathAddress);
        }
    }
}
