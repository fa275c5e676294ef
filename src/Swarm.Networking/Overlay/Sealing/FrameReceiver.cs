using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Swarm.Model;
using Swarm.Networking.Overlay.Frames;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>Opens the datagrams of other nodes, and gives their frames to <paramref name="frames"/>. Not thread-safe.</summary>
internal sealed partial class FrameReceiver(
    BatchSocket socket,
    SegmentJoiner frames,
    SealedEndpoint endpoint,
    SealedTrial trial,
    TimeProvider time,
    ILogger logger
) : IDisposable
{
    /// <summary>After this many batches, the links may be changed.</summary>
    private const int BatchesOfTurn = 64;

    /// <summary>Minimum time between two log messages about rejected datagrams.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly Opener _opener = new(IpAddresses.ToNumber(endpoint.Own), endpoint.Port, time);
    private readonly byte[] _batch = new byte[ushort.MaxValue],
        _packet = new byte[ushort.MaxValue];
    private long _logged;
    private long? _loggedAt;

    /// <summary>Handles the datagrams that wait in the socket.</summary>
    public void Forward(ImmutableDictionary<int, SealedNetwork> networks)
    {
        for (var count = 0; count < BatchesOfTurn && socket.Receive(_batch, out var size) is >= 0 and var length; count++)
        {
            for (var at = 0; at < length; at += size)
            {
                Open(_batch.AsSpan(at, Math.Min(size, length - at)), networks);
            }
        }

        frames.Flush();
    }

    public void Dispose() => _opener.Dispose();

    private void Open(Span<byte> datagram, ImmutableDictionary<int, SealedNetwork> networks)
    {
        if (trial.Hear(datagram))
        {
            return;
        }

        if (_opener.Open(networks, datagram, _packet) is > 0 and var length)
        {
            frames.Add(SealedFormat.Vni(datagram), _packet.AsSpan(SealedFormat.FrameAt(Headers.IsIPv6(_packet))..length));
        }
        else if (_loggedAt is null || time.GetElapsedTime(_loggedAt.Value) > LogInterval)
        {
            LogRejected(logger, _opener.Rejected - _logged);
            (_logged, _loggedAt) = (_opener.Rejected, time.GetTimestamp());
        }
    }

    [LoggerMessage(
        7126,
        LogLevel.Warning,
        "Rejected {Count} datagrams to encrypted networks: forged, replayed, or not from a node of the network"
    )]
    private static partial void LogRejected(ILogger logger, long count);
}
