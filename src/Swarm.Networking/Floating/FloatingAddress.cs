using System.Net;
using Microsoft.Extensions.Logging;
using Swarm.Networking.Netlink;

namespace Swarm.Networking.Floating;

/// <summary>
/// Runs the <see cref="Election"/> of one address while this node has a link for it. It has a thread of its own, because a busy thread
/// pool would delay advertisements and move the address. The thread is in the network namespace of its creator.
/// </summary>
internal sealed partial class FloatingAddress : IDisposable
{
    /// <summary>Time between looks at the node's links, and between attempts after an error.</summary>
    private static readonly TimeSpan CheckPause = TimeSpan.FromSeconds(1);

    /// <summary>A flood of packets must not keep the holder from advertising.</summary>
    private const int MaxPacketsPerTurn = 256;

    private const int MaxPacketBytes = 4608,
        StackBytes = 256 << 10;

    private readonly IPAddress _address;
    private readonly string _bridge;
    private readonly Action<IPAddress> _holderLost;
    private readonly Random _random;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly long _started;

    /// <summary>Guards the election, which <see cref="Dispose"/> ends from another thread.</summary>
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _stopped = new();
    private Election? _election;
    private volatile string _problem = "";

    /// <param name="holderLost">Gets the address of a holder that fell silent, when this node replaces it.</param>
    public FloatingAddress(IPAddress address, string bridge, Action<IPAddress> holderLost, Random random, TimeProvider time, ILogger logger)
    {
        (_address, _bridge, _holderLost, _random, _time, _logger) = (address, bridge, holderLost, random, time, logger);
        _started = time.GetTimestamp();
        new Thread(Run, StackBytes) { IsBackground = true, Name = "floating address" }.Start();
    }

    public bool IsHeld => _election?.IsHolder == true;

    /// <summary>Why this node cannot hold the address. Empty if it can.</summary>
    public string Problem => _problem;

    private TimeSpan Now => _time.GetElapsedTime(_started);

    /// <summary>Hands over the address before it returns. The thread ends within <see cref="CheckPause"/>.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _stopped.TrySetResult();
            Resign();
        }
    }

    private void Run()
    {
        while (!_stopped.Task.IsCompleted)
        {
            try
            {
                using var route = new RouteSocket();
                using var link = new FloatingLink(route, _address, FloatingPlace.Find(route, _address, _bridge));
                TakePart(route, link);
            }
            catch (Exception e) when (e is IOException or NetworkFault)
            {
                if (e.Message != _problem)
                {
                    LogUnable(_address, _problem = e.Message);
                }

                _stopped.Task.Wait(CheckPause);
            }
        }
    }

    /// <summary>Returns when this instance is disposed, or the link has changed.</summary>
    private void TakePart(RouteSocket route, FloatingLink link)
    {
        var (buffer, checkAt) = (new byte[MaxPacketBytes], Now + CheckPause);
        var election = new Election(_address, link.Place.Source, link, _random, Now);

        // A killed daemon may have left the address.
        link.Release();
        try
        {
            while (true)
            {
                lock (_lock)
                {
                    if (_stopped.Task.IsCompleted)
                    {
                        return;
                    }

                    (_election, _problem) = (election, "");
                    Turn(election, link.Socket, buffer);
                    if (Now >= checkAt)
                    {
                        checkAt = Now + CheckPause;
                        if (FloatingPlace.Find(route, _address, _bridge) != link.Place)
                        {
                            return;
                        }
                    }
                }

                link.Socket.Wait((election.Deadline < checkAt ? election.Deadline : checkAt) - Now);
            }
        }
        finally
        {
            lock (_lock)
            {
                Resign();
            }
        }
    }

    private void Turn(Election election, RawSocket socket, byte[] buffer)
    {
        // The clock is read first. Otherwise a pause of this thread after the last packet would look like a silent holder.
        var (now, wasHolder) = (Now, election.IsHolder);
        for (var count = 0; count < MaxPacketsPerTurn && socket.Receive(buffer, out var message) is { } sender; count++)
        {
            if (Advertisement.Read(message, sender) is { } advertisement)
            {
                election.Receive(advertisement, sender, now);
            }
        }

        election.Advance(now);
        if (election.IsHolder && !wasHolder)
        {
            if (election.Predecessor is { } silent)
            {
                _holderLost(silent);
            }

            LogTaken(_address);
        }
        else if (wasHolder && !election.IsHolder)
        {
            LogReleased(_address);
        }
    }

    private void Resign()
    {
        (var election, _election) = (_election, null);
        if (election is { IsHolder: true })
        {
            try
            {
                election.Resign();
                LogReleased(_address);
            }
            catch (IOException e)
            {
                LogNotHandedOver(_address, e.Message);
            }
        }
    }

    [LoggerMessage(8200, LogLevel.Information, "This node holds the floating address {Address}")]
    private partial void LogTaken(IPAddress address);

    [LoggerMessage(8201, LogLevel.Information, "This node no longer holds the floating address {Address}")]
    private partial void LogReleased(IPAddress address);

    [LoggerMessage(8202, LogLevel.Warning, "This node cannot hold the floating address {Address}: {Reason}")]
    private partial void LogUnable(IPAddress address, string reason);

    [LoggerMessage(8203, LogLevel.Warning, "This node gave up the floating address {Address} without telling the others: {Reason}")]
    private partial void LogNotHandedOver(IPAddress address, string reason);
}
