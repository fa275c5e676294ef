using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Floating;

/// <summary>
/// Takes part in holding the cluster's floating addresses (docs/architecture/proxy.md). Nothing runs while there is none. Thread-safe.
/// </summary>
/// <param name="bridge">Name of the default bridge.</param>
public sealed partial class FloatingAddresses(string bridge, Random random, TimeProvider time, ILogger logger)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, FloatingAddress> _running = [];
    private bool _isServing = true;
    private Stance _stance;

    /// <summary>Raised with the address of a holder that fell silent, when this node replaces it. Handlers must be fast.</summary>
    public event Action<IPAddress>? HolderLost;

    /// <summary>Recognises a floating address, also one that a killed daemon has left: it has no subnet and expires soon.</summary>
    public static bool IsFloating(LinkAddress address) =>
        address.PrefixLength == IpAddresses.Bits(address.Address.AddressFamily) && address.Lifetime <= Election.Lifetime;

    /// <summary>Takes part for these addresses, and hands over all others before it returns.</summary>
    /// <param name="isServing">Whether this node can answer visitors. If not, it holds no address.</param>
    public void Set(IEnumerable<IPAddress> addresses, bool isServing)
    {
        HashSet<IPAddress> wanted = isServing ? [.. addresses] : [];
        lock (_lock)
        {
            _isServing = isServing;
            foreach (var address in _running.Keys.Except(wanted).ToList())
            {
                _running[address].Dispose();
                _running.Remove(address);
            }

            foreach (var address in wanted.Except(_running.Keys).ToList())
            {
                _running[address] = new FloatingAddress(address, bridge, silent => HolderLost?.Invoke(silent), random, time, logger)
                {
                    Stance = _stance,
                };
            }
        }
    }

    /// <summary>
    /// Passes this node's addresses to others as soon as their open connections have ended, or after <paramref name="limit"/>. Until
    /// <paramref name="drained"/> is cancelled, the node then holds an address only if no other node can.
    /// </summary>
    public Task HandOverAsync(TimeSpan limit, CancellationToken drained)
    {
        Take(Stance.Reluctant, drained);
        drained.Register(() => Take(Stance.Willing, CancellationToken.None));
        if (Held() is not [_, ..] held)
        {
            Take(Stance.Offering, drained);
            return Task.CompletedTask;
        }

        return Task.Factory.StartNew(Move, drained, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        void Move()
        {
            try
            {
                new QuietMove(held, time, drained).Run(limit, () => Take(Stance.Offering, drained), () => Held().Count > 0);
            }
            catch (IOException e)
            {
                LogNotQuiet(logger, e.Message);
            }

            Take(Stance.Offering, drained);
        }
    }

    /// <summary>Returns what this node does with an address, or what it would do if the address were set.</summary>
    public FloatingState StateOf(IPAddress address)
    {
        using var route = new RouteSocket();
        if (FloatingPlace.ConflictOf(route, address) is { } conflict)
        {
            return new FloatingState { Role = FloatingRole.Conflict, Reason = conflict };
        }

        try
        {
            var (place, state) = (FloatingPlace.Find(route, address, bridge), RoleOf(address));
            return state with
            {
                IsElsewhere = !IsWaiting(address) && AddressProbe.IsAnswered(address, place, route.Links().Select(link => link.Mac), time),
            };
        }
        catch (Exception fault) when (fault is NetworkFault or IOException)
        {
            return new FloatingState { Role = FloatingRole.Unable, Reason = fault.Message };
        }
    }

    internal List<IPAddress> Held()
    {
        lock (_lock)
        {
            return [.. _running.Where(one => one.Value.IsHeld).Select(one => one.Key)];
        }
    }

    private void Take(Stance stance, CancellationToken cancellation)
    {
        lock (_lock)
        {
            cancellation.ThrowIfCancellationRequested();
            _stance = stance;
            foreach (var address in _running.Values)
            {
                address.Stance = stance;
            }
        }
    }

    /// <summary>A node that waits for its turn would only find the holder.</summary>
    private bool IsWaiting(IPAddress address)
    {
        lock (_lock)
        {
            return _running.GetValueOrDefault(address) is { IsHeld: false };
        }
    }

    private FloatingState RoleOf(IPAddress address)
    {
        lock (_lock)
        {
            return _running.GetValueOrDefault(address) switch
            {
                { IsHeld: true } => new FloatingState { Role = FloatingRole.Holder },
                { Problem: { Length: > 0 } problem } => new FloatingState { Reason = problem },
                null when !_isServing => new FloatingState { Reason = "its proxy cannot open its ports" },
                _ => new FloatingState { Role = FloatingRole.Standby },
            };
        }
    }

    [LoggerMessage(8204, LogLevel.Warning, "Connections to the floating addresses may hang after the move: {Reason}")]
    private static partial void LogNotQuiet(ILogger logger, string reason);
}
