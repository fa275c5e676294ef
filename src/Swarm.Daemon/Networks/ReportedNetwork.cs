using Swarm.Daemon.State;
using Swarm.Model;
using Swarm.Networking.Firewalls;
using Swarm.Networking.Netlink;
using Swarm.Networking.Networks;

namespace Swarm.Daemon.Networks;

/// <summary>Remembers the subnets, the MTU and the firewall that the managers were told, and notices when the machine has others.</summary>
/// <param name="record">Returns the node's current record.</param>
internal sealed class ReportedNetwork(Func<NodeRecord> record, OtherFirewalls? firewalls, TimeProvider time)
{
    /// <summary>Time from a change to the comparison. Changes come in bursts, and every container that starts causes some.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private NodeDescription? _reported;

    /// <summary>Adds them to the description that opens a session.</summary>
    internal NodeDescription Describe(NodeDescription description)
    {
        lock (_lock)
        {
            return _reported = NodeSubnets.In(description, record()) with { Firewall = firewalls?.Incoming };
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
                if (IsOutdated())
                {
                    reportAgain();
                }

                await changes.WaitAsync(cancellation);
            }

            await Task.Delay(SettleTime, time, cancellation);
        }
    }

    /// <summary>
    /// The gateway bridge appears with a node's first task and gives way to overlay networks, so its subnet alone is not worth a new
    /// session in the middle of a deployment.
    /// </summary>
    private bool IsOutdated()
    {
        lock (_lock)
        {
            if (_reported is null)
            {
                return false;
            }

            var now = NodeSubnets.In(_reported, record());
            var known = _reported.Subnets.ToHashSet();
            return now.Mtu != _reported.Mtu
                || !(known.SetEquals(now.Subnets) || known.SetEquals(NodeSubnets.Read(exceptLink: NetworkRecord.Gateway)));
        }
    }
}
