using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Swarm.Linux;
using Swarm.Networking.Overlay.Frames;

namespace Swarm.Networking.Overlay.Sealing;

/// <summary>Runs the two threads of the encrypted data path: one sends frames, and one receives them.</summary>
internal sealed class Forwarder : IDisposable
{
    private const int MaxReady = 16;

    private readonly Epoll _sending = new(),
        _receiving = new();
    private readonly (int Read, int Write) _stop = FileDescriptors.Pipe();
    private readonly BatchSocket _socket;
    private readonly FrameSender _sender;
    private readonly FrameReceiver _receiver;
    private readonly Thread[] _threads;

    /// <summary>The threads hold it while they use links. Another file may get the descriptor of a closed link.</summary>
    private readonly ReaderWriterLockSlim _inUse = new();
    private ImmutableDictionary<int, TunDevice> _links = ImmutableDictionary<int, TunDevice>.Empty;
    private Dictionary<int, int> _networkOfDescriptor = [];
    private volatile ImmutableDictionary<int, SealedNetwork> _networks = ImmutableDictionary<int, SealedNetwork>.Empty;

    /// <summary>Takes ownership of the socket.</summary>
    public Forwarder(BatchSocket socket, SealedEndpoint endpoint, SealedTrial trial, TimeProvider time, ILogger logger)
    {
        _socket = socket;
        _sender = new FrameSender(socket, endpoint, time);
        _receiver = new FrameReceiver(socket, new SegmentJoiner(Deliver), endpoint, trial, time, logger);
        _receiving.Watch(socket.Descriptor, Epoll.In);
        _threads = [Start(_sending, Send), Start(_receiving, _ => _receiver.Forward(_networks))];
    }

    /// <summary>Replaces the encrypted networks.</summary>
    public void SetNetworks(ImmutableDictionary<int, SealedNetwork> networks) => _networks = networks;

    /// <summary>Replaces the link of each network. Those that are left out may be closed afterwards.</summary>
    public void SetLinks(ImmutableDictionary<int, TunDevice> links)
    {
        _inUse.EnterWriteLock();
        try
        {
            var (gone, added) = (_links.Values.Except(links.Values).ToList(), links.Values.Except(_links.Values).ToList());
            (_links, _networkOfDescriptor) = (links, links.ToDictionary(link => link.Value.Descriptor, link => link.Key));
            gone.ForEach(link => _sending.Forget(link.Descriptor));
            added.ForEach(link => _sending.Watch(link.Descriptor, Epoll.In));
        }
        finally
        {
            _inUse.ExitWriteLock();
        }
    }

    public void Dispose()
    {
        _ = FileDescriptors.Write(_stop.Write, [0]);
        foreach (var thread in _threads)
        {
            thread.Join();
        }

        FileDescriptors.Close(_stop.Read);
        FileDescriptors.Close(_stop.Write);
        _sending.Dispose();
        _receiving.Dispose();
        _sender.Dispose();
        _receiver.Dispose();
        _socket.Dispose();
        _inUse.Dispose();
    }

    private Thread Start(Epoll epoll, Action<int> onReady)
    {
        epoll.Watch(_stop.Read, Epoll.In);
        var thread = new Thread(() => Loop(epoll, onReady)) { IsBackground = true, Name = "sealed path" };
        thread.Start();
        return thread;
    }

    private void Loop(Epoll epoll, Action<int> onReady)
    {
        Span<Epoll.Event> ready = stackalloc Epoll.Event[MaxReady];
        while (true)
        {
            foreach (var readable in ready[..epoll.Wait(ready, milliseconds: -1)])
            {
                if (readable.Data == _stop.Read)
                {
                    return;
                }

                _inUse.EnterReadLock();
                onReady((int)readable.Data);
                _inUse.ExitReadLock();
            }
        }
    }

    /// <summary>A deleted link would stay readable until the repair of its network replaces it.</summary>
    private void Send(int descriptor)
    {
        if (_networkOfDescriptor.TryGetValue(descriptor, out var vni) && !_sender.Forward(_links[vni], vni, _networks))
        {
            _sending.Forget(descriptor);
        }
    }

    private void Deliver(int vni, ReadOnlySpan<byte> frame)
    {
        if (_links.TryGetValue(vni, out var link))
        {
            _ = FileDescriptors.Write(link.Descriptor, frame); // the kernel drops it if it is malformed, or the link is down
        }
    }
}
