using System.Net;
using System.Net.NetworkInformation;
using Microsoft.Extensions.Logging;
using Swarm.Api;
using Swarm.Daemon.Membership;
using Swarm.Daemon.Networks;
using Swarm.Daemon.State;
using Swarm.Images.Events;
using Swarm.Model;
using Swarm.Security.Certificates;
using Swarm.Store;

namespace Swarm.Simulation.Years;

/// <summary>
/// A machine that runs the real daemon from certificates to consensus. Only containers, networks and the clock are
/// simulated. Its directory, address and containers survive a restart.
/// </summary>
internal sealed class LongRunningNode(string name, string root, Calendar calendar, Random random, ILoggerFactory loggers) : IAsyncDisposable
{
    private static int _lastPort = 23_000;

    private readonly string _address = FreeAddress();
    private Exception? _fatal;
    private SwarmMembership? _membership;

    internal string Name => name;

    internal Containers Containers { get; } = new(name);

    internal Calendar.Clock Clock { get; } = new(calendar);

    internal bool IsOn => _membership is not null;

    internal NodeSwarmState State => Membership.State;

    internal NodeCertificate Certificate => Membership.Certificate;

    /// <summary>The manager's store, or <c>null</c> if the node is a worker or off.</summary>
    internal IObjectStore? Store => _membership?.Store;

    private SwarmMembership Membership =>
        _fatal is null
            ? _membership ?? throw new InvalidOperationException($"{name} is off")
            : throw new InvalidOperationException($"{name} died", _fatal);

    internal async Task StartAsync(CancellationToken cancellation)
    {
        var tasks = new NodeTasks(Containers, Containers, new EventBus(Clock), Containers, new ClusterNetworks());
        _membership = new SwarmMembership(
            Path.Combine(root, name),
            "no-bridge",
            new RestartHints(null, []),
            tasks,
            failure => _fatal = failure,
            random,
            Clock,
            loggers
        );
        await _membership.ResumeAsync(cancellation);
    }

    internal async Task StopAsync()
    {
        if (_membership is { } membership)
        {
            _membership = null;
            await membership.HandOverAsync();
            await membership.DisposeAsync();
        }
    }

    internal Task InitAsync(CancellationToken cancellation) =>
        Membership.InitAsync(new SwarmInit(_address, "", "", 0, [], 0, false, NodeAvailability.Active, new ClusterSpec()), cancellation);

    internal Task JoinAsync(LongRunningNode manager, string token, CancellationToken cancellation) =>
        Membership.JoinAsync(new SwarmJoin(_address, "", "", [manager._address], token, NodeAvailability.Active), cancellation);

    internal Task LeadAsync(CancellationToken cancellation) => Membership.TransferLeadershipAsync(State.NodeId, cancellation);

    internal Task LeaveAsync(CancellationToken cancellation) => Membership.LeaveAsync(force: true, cancellation);

    public async ValueTask DisposeAsync() => await StopAsync();

    /// <summary>A port that the kernel chose could go to an outgoing connection whenever the node is not listening.</summary>
    private static string FreeAddress()
    {
        var taken = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Select(listener => listener.Port).ToHashSet();
        int port;
        do
        {
            port = Interlocked.Increment(ref _lastPort);
        } while (taken.Contains(port));

        return $"{IPAddress.Loopback}:{port}";
    }
}
