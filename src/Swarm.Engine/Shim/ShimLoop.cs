using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// The event loop of the shim. On a single thread it waits for Start, runs the OCI runtime, copies the streams, records
/// the exit and deletes the runtime's state.
/// </summary>
internal sealed class ShimLoop : IDisposable
{
    public const string SocketName = "s";

    /// <summary>
    /// Name of the exit record in the bundle, which is written only if <see cref="ShimOptions.ExitFile"/> cannot be.
    /// </summary>
    public const string ExitName = "exit";
    public const int MaximumClients = 64;
    private const int ControlDescriptor = 0,
        EventBatch = 16;

    /// <summary>
    /// Bytes to read from a stream after the process has ended, while descendants may still write to it. This is the
    /// kernel's default limit for the size of a pipe; more is read only if the pipe already holds more. Later output of
    /// descendants is lost.
    /// </summary>
    private const int DrainLimit = 1 << 20;

    /// <summary>How long an exec waits for the output of its descendants, such as a `tee`. Docker waits as long.</summary>
    private const int LingerMilliseconds = 2000;
    private readonly ShimOptions _options;
    private readonly TimeProvider _time;
    private readonly ShimProcesses _processes;
    private readonly ContainerStdio _stdio;
    private readonly ShimLog? _log;
    private readonly ShimInput _input;
    private readonly Epoll _epoll = new();
    private readonly OomKills _oomKills;
    private readonly ShimLease _lease;
    private readonly ShimClients _clients;
    private readonly byte[] _frame = new byte[ShimFrame.HeaderSize + ShimFrame.MaximumPayload];
    private readonly int _listener;
    private byte[]? _exit;
    private long? _endedAt;
    private bool _started,
        _done;
    private int _result;

    public ShimLoop(ShimOptions options, TimeProvider time)
    {
        (_options, _time) = (options, time);
        _processes = new ShimProcesses(new OciRuntimeProcess(options), _epoll);
        _oomKills = new OomKills(options.OomFile, _epoll);
        _lease = new ShimLease(options.Bundle);
        _stdio = new ContainerStdio(options.Tty, options.Stdin, options.StreamOwner, _epoll.Forget);
        _input = new ShimInput(_stdio, options.StdinOnce);
        _log = options.Log.Length > 0 ? new ShimLog(options, time) : null;
        _listener = LocalSocket.Listen(SocketName, MaximumClients);
        FileDescriptors.SetNonBlocking(ControlDescriptor);
        _clients = new ShimClients(OnDisconnected);
        _clients.Add(new ShimClientConnection(ControlDescriptor) { Interest = ShimInterest.Lifecycle, SaidHello = true });
    }

    private bool IsFull => _clients.Count >= MaximumClients;

    public int Run()
    {
        _clients.Announce(ShimInterest.Lifecycle, ShimFrameKind.Ready, default);
        Span<Epoll.Event> ready = stackalloc Epoll.Event[EventBatch];
        var linger = 0;
        while (!_done)
        {
            MakeRoomForClients();
            Rearm();
            var count = _epoll.Wait(ready, linger > 0 ? linger : _oomKills.Timeout);
            if (count == 0)
            {
                ReportOomKills();
            }

            for (var i = 0; i < count && !_done; i++)
            {
                Handle((int)ready[i].Data, ready[i].Events);
            }

            if (_processes.Status is { } status && _exit is null)
            {
                linger = LingerAfter(status);
                if (linger == 0)
                {
                    Drain(status);
                }
            }

            if (_exit is not null && !_processes.IsDeleting && !_clients.AnyPending)
            {
                _done = true;
            }
        }

        FileDescriptors.Unlink(SocketName);
        return _result;
    }

    public void Dispose()
    {
        _epoll.Dispose();
        _processes.Exits.Dispose();
    }

    private void Handle(int fd, uint events)
    {
        if (fd == _listener)
        {
            AcceptClient();
        }
        else if (fd == _processes.Watched)
        {
            Reap();
        }
        else if (fd == _processes.Exits.Descriptor)
        {
            _processes.ReapOrphans();
        }
        else if (fd == _oomKills.Watched)
        {
            ReportOomKills();
        }
        else if (fd == _stdio.Output || fd == _stdio.Error)
        {
            if ((events & Epoll.Out) != 0)
            {
                ContinueInput();
            }

            if ((events & ~Epoll.Out) != 0 && !_clients.AnyPending)
            {
                Pump(fd);
            }
        }
        else if (fd == _stdio.Input)
        {
            ContinueInput();
        }
        else if (_clients.Find(fd) is { } client)
        {
            HandleClient(client, events);
        }
    }

    private void HandleClient(ShimClientConnection client, uint events)
    {
        var alive = (events & Epoll.Out) == 0 || client.Flush();
        if (alive && (events & ~Epoll.Out) != 0)
        {
            alive = client.Receive() && HandleFrames(client);
        }

        if (!alive)
        {
            _clients.Drop(client);
        }
    }

    private bool HandleFrames(ShimClientConnection client)
    {
        while (client.TryPeek(out var kind, out var payload))
        {
            if (kind == ShimFrameKind.Stdin && IsPaused(client))
            {
                break; // ContinueInput handles it later; frames of other clients are handled meanwhile
            }

            if (!HandleFrame(client, kind, payload))
            {
                return false;
            }

            client.Consume(payload.Length);
        }

        return true;
    }

    /// <summary>
    /// Continues to pass input when the process reads again. Input that clients sent meanwhile is already in their
    /// buffers and triggers no event.
    /// </summary>
    private void ContinueInput()
    {
        _input.Continue();
        _clients.DropWhere(client => client.Interest.HasFlag(ShimInterest.Stdin) && !HandleFrames(client));
    }

    private bool HandleFrame(ShimClientConnection client, ShimFrameKind kind, ReadOnlySpan<byte> payload)
    {
        switch (kind)
        {
            case ShimFrameKind.Hello when payload.Length == 1:
                client.Interest = (ShimInterest)payload[0];
                client.SaidHello = true;
                return Greet(client);
            case ShimFrameKind.Start when client.Descriptor == ControlDescriptor && !_started:
                StartContainer();
                return true;
            case ShimFrameKind.Signal when payload.Length == 1:
                _processes.Signal(payload[0], _options.IsExec);
                return true;
            case ShimFrameKind.WatchLease when _processes.IsRunning:
                return _lease.Watch(_processes.Pid) && ShimClients.Send(client, ShimFrameKind.WatchesLease, default);
            case ShimFrameKind.Resize when payload.Length == 4 && _options.Tty && _stdio.Output >= 0:
                Terminal.Resize(
                    _stdio.Output,
                    BinaryPrimitives.ReadUInt16BigEndian(payload),
                    BinaryPrimitives.ReadUInt16BigEndian(payload[2..])
                );
                return true;
            case ShimFrameKind.Resize:
                return true;
            case ShimFrameKind.Stdin when client.Interest.HasFlag(ShimInterest.Stdin):
                _input.Write(payload);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Sends a new client the frames that describe the current state.</summary>
    private bool Greet(ShimClientConnection client)
    {
        var alive = ShimClients.Send(client, ShimFrameKind.Attached, default);
        if (alive && client.Interest.HasFlag(ShimInterest.Lifecycle))
        {
            alive = _processes.Pid == 0 || ShimClients.Send(client, ShimFrameKind.Started, Text(_processes.Pid));
            alive = alive && (_oomKills.Count == 0 || ShimClients.Send(client, ShimFrameKind.OomKilled, Text(_oomKills.Count)));
            alive = alive && (_exit is null || ShimClients.Send(client, ShimFrameKind.Exited, _exit));
        }

        return alive;
    }

    private void StartContainer()
    {
        _started = true;
        try
        {
            _log?.Open();
            _processes.StartRuntime(_stdio);
        }
        catch (IOException e) when (!_options.IsExec)
        {
            // The shim of an exec ends instead, so that a health check can tell this from a command that was refused.
            Fail(Encoding.UTF8.GetBytes(e.Message));
            return;
        }

        _stdio.CloseChildEnds();
        _processes.WatchRuntime();
    }

    private void Reap()
    {
        if (_processes.Reap() is not { } runtime)
        {
            return;
        }

        if (_processes.Pid == 0)
        {
            _processes.DeleteFailed();
            Fail(OciRuntimeProcess.ReadFailure(runtime));
        }
        else
        {
            _stdio.ReceiveTerminal();
            ContinueInput();
            _clients.Announce(ShimInterest.Lifecycle, ShimFrameKind.Started, Text(_processes.Pid));
            _oomKills.Start();
            ReportOomKills();
        }
    }

    private void ReportOomKills()
    {
        if (_oomKills.Update())
        {
            _clients.Announce(ShimInterest.Lifecycle, ShimFrameKind.OomKilled, Text(_oomKills.Count));
        }
    }

    private void Fail(ReadOnlySpan<byte> reason)
    {
        _clients.Announce(ShimInterest.Lifecycle, ShimFrameKind.Failed, reason);
        _result = 1;
        _done = true;
    }

    /// <summary>Returns for how many more milliseconds the output may flow after the process has ended.</summary>
    private int LingerAfter(WaitStatus status)
    {
        if (!_options.IsExec || status.Signal != 0 || _stdio is { Output: < 0, Error: < 0 })
        {
            return 0;
        }

        _endedAt ??= _time.GetTimestamp();
        return (int)Math.Max(0, LingerMilliseconds - _time.GetElapsedTime(_endedAt.Value).TotalMilliseconds);
    }

    /// <summary>
    /// Reads the rest of the output after the process has ended, and records the exit. It does not wait for descendants
    /// that keep the pipes open, nor for slow clients, whose output is buffered.
    /// </summary>
    private void Drain(WaitStatus status)
    {
        foreach (var fd in new[] { _stdio.Output, _stdio.Error })
        {
            for (long rest = fd < 0 ? 0 : Math.Max(DrainLimit, FileDescriptors.Available(fd)); rest > 0; )
            {
                var count = Pump(fd);
                rest = count > 0 ? rest - count : 0;
            }
        }

        _log?.Finish();
        RecordExit(status);
    }

    private void RecordExit(WaitStatus status)
    {
        ReportOomKills();
        var record = new ExitRecord(status.ExitCode, status.Signal, _oomKills.Count > 0, _time.GetUtcNow())
        {
            Lease = _lease.State,
        }.ToUtf8();
        ExitFile.Write(_options, record);
        _exit = record;
        _clients.Announce(ShimInterest.Lifecycle, ShimFrameKind.Exited, record);
        if (!_options.IsExec)
        {
            _processes.Delete();
        }

        _clients.DropWhere(client => !client.Interest.HasFlag(ShimInterest.Lifecycle) && client.SaidHello && !client.HasPending);
    }

    /// <summary>Reads output once and passes it to the log and the clients.</summary>
    /// <returns>The bytes read; 0 if none are available or the stream has ended.</returns>
    private int Pump(int fd)
    {
        var kind = fd == _stdio.Output ? ShimFrameKind.Stdout : ShimFrameKind.Stderr;
        var count = FileDescriptors.Read(fd, _frame.AsSpan(ShimFrame.HeaderSize));
        if (count is -LinuxError.Again or -LinuxError.Interrupted)
        {
            return 0;
        }

        if (count <= 0)
        {
            // A terminal returns EIO when all processes have closed it.
            _stdio.CloseOutput(fd);
            return 0;
        }

        _log?.Write(_frame.AsSpan(ShimFrame.HeaderSize, count), kind);
        ShimFrame.WriteHeader(_frame, kind, count);
        var frame = _frame.AsSpan(0, ShimFrame.HeaderSize + count);
        _clients.Broadcast(kind == ShimFrameKind.Stdout ? ShimInterest.Stdout : ShimInterest.Stderr, frame);
        _clients.NotifyLogReaders();
        return count;
    }

    private void AcceptClient()
    {
        var fd = LocalSocket.Accept(_listener);
        if (fd >= 0)
        {
            _clients.Add(new ShimClientConnection(fd));
        }
    }

    /// <summary>Gives up input whose senders have left if it takes all connections, because the next daemon needs one.</summary>
    private void MakeRoomForClients()
    {
        if (IsFull)
        {
            _clients.DropWhere(client => IsPaused(client) && LocalSocket.IsHungUp(client.Descriptor));
        }
    }

    private bool IsPaused(ShimClientConnection client) => _input.IsBlocked && client.Interest.HasFlag(ShimInterest.Stdin);

    private void OnDisconnected(ShimClientConnection client)
    {
        _epoll.Forget(client.Descriptor);
        if (client.Interest.HasFlag(ShimInterest.Stdin))
        {
            _input.End();
        }

        if (client.Descriptor == ControlDescriptor && !_started)
        {
            // The daemon ended before it sent Start, so nothing was run.
            (_done, _result) = (true, 1);
        }
    }

    /// <summary>
    /// Registers exactly those descriptors with epoll that can be handled now. A paused stream is removed, because
    /// hang-ups cannot be masked.
    /// </summary>
    private void Rearm()
    {
        // Before the runtime has succeeded, the output may be its own error message, which belongs to the daemon and
        // not to the log.
        var flowing = _processes.Pid > 0 && !_clients.AnyPending && _exit is null;
        _epoll.Watch(_listener, IsFull ? 0 : Epoll.In);
        _epoll.Watch(_processes.Watched, Epoll.In);
        _epoll.Watch(_processes.Exits.Descriptor, Epoll.In);
        _epoll.Watch(_stdio.Error, flowing ? Epoll.In : 0);
        var blocked = _input.IsBlocked ? Epoll.Out : 0;
        if (_stdio.Input == _stdio.Output)
        {
            _epoll.Watch(_stdio.Output, (flowing ? Epoll.In : 0) | blocked);
        }
        else
        {
            _epoll.Watch(_stdio.Output, flowing ? Epoll.In : 0);
            _epoll.Watch(_stdio.Input, blocked);
        }

        var ofPaused = IsFull ? Epoll.HangUp : 0; // for MakeRoomForClients
        foreach (var client in _clients.All)
        {
            _epoll.Watch(client.Descriptor, (IsPaused(client) ? ofPaused : Epoll.In) | (client.HasPending ? Epoll.Out : 0));
        }
    }

    private static byte[] Text(int number) => Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture));
}
