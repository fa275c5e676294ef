using System.Net.Security;
using System.Net.Sockets;

namespace Swarm.Proxy.Backends;

/// <summary>
/// A connection to a task, with the bytes that were read from it. It has one reader and one writer. Anybody may close it.
/// </summary>
internal sealed class TaskConnection : IDisposable
{
    /// <summary>How long a request or an upgraded connection may be silent in both directions.</summary>
    internal static readonly TimeSpan ActivityTimeout = TimeSpan.FromHours(1);

    /// <summary>Shorter than the 5 s after which Apache and Node.js close idle connections, so that no request meets that close.</summary>
    internal static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(4);

    /// <summary>The buffer doubles while reads fill it. Only a long line makes it larger than this.</summary>
    private const int FirstBufferSize = 4 << 10,
        StreamBufferSize = 64 << 10;

    private readonly Socket _socket;
    private readonly TimeProvider _time;
    private readonly ITimer _watch;
    private readonly Lock _closing = new();
#pragma warning disable CA2213 // It has no timer, and its token is read after the close.
    private readonly CancellationTokenSource _closed = new();
#pragma warning restore CA2213
    private Stream _stream;
    private byte[] _buffer = new byte[FirstBufferSize];
    private int _start,
        _end;
    private long _activeAt;
    private bool _isClosed;

    /// <summary>The read that began when the connection became idle. It ends early if the task closes it, or sends stray bytes.</summary>
    private Task<bool>? _readAhead;

    internal TaskConnection(NetworkStream stream, TimeProvider time)
    {
        (_stream, _socket, _time, _activeAt) = (stream, stream.Socket, time, time.GetTimestamp());
        _watch = time.CreateTimer(_ => Watch(), null, IdleTimeout, IdleTimeout);
    }

    internal CancellationToken Closed => _closed.Token;

    /// <summary>Why reading has failed, or the connection has closed itself.</summary>
    internal Exception? Failure { get; private set; }

    /// <summary>The read ahead completes on another thread, so its bytes count only after <see cref="TryReadAsync"/>.</summary>
    internal ReadOnlySpan<byte> Buffered => _readAhead is null ? _buffer.AsSpan(_start.._end) : [];

    /// <summary>Whether the task has sent anything since the connection was last idle.</summary>
    internal bool HasAnswered { get; private set; }

    internal bool IsReusable => _readAhead is { IsCompleted: false } && _time.GetElapsedTime(_activeAt) < IdleTimeout;

    internal Task SecureAsync(string host)
    {
        var tls = new SslStream(_stream);
        _stream = tls;
        return tls.AuthenticateAsClientAsync(TaskDialer.TlsOptions(host), Closed);
    }

    /// <summary>Consumes buffered bytes. They are valid until the next read.</summary>
    internal ReadOnlySpan<byte> Take(int count)
    {
        _start += count;
        return _buffer.AsSpan(_start - count, count);
    }

    /// <summary>Adds bytes to <see cref="Buffered"/>. Returns false at the end, and after a <see cref="Failure"/>.</summary>
    internal Task<bool> TryReadAsync()
    {
        (var begun, _readAhead) = (_readAhead, null);
        return begun ?? FillAsync();
    }

    /// <returns>False if the task stopped reading. It may still have answered, so the reader reports the failure.</returns>
    internal async ValueTask<bool> TryWriteAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await _stream.WriteAsync(bytes);
            _activeAt = _time.GetTimestamp();
            return true;
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The kernel reports an error only once, and the reader would take it for a regular end.
            Failure ??= e.InnerException is SocketException { SocketErrorCode: SocketError.TimedOut } silence ? silence : null;
            return false;
        }
    }

    internal async Task EndWritingAsync()
    {
        if (_stream is SslStream tls)
        {
            await tls.ShutdownAsync();
        }

        _socket.Shutdown(SocketShutdown.Send);
    }

    internal void BecomeIdle()
    {
        HasAnswered = false;
        _readAhead = FillAsync();
    }

    public void Dispose()
    {
        lock (_closing)
        {
            _isClosed = true;
        }

        _watch.Dispose();
        _closed.Cancel();
        _stream.Dispose();
    }

    private async Task<bool> FillAsync()
    {
        var grows = _end == _buffer.Length && (_start == 0 || _buffer.Length < StreamBufferSize);
        var next = grows ? new byte[_buffer.Length * 2] : _buffer;
        Buffered.CopyTo(next);
        (_buffer, _start, _end) = (next, 0, _end - _start);
        try
        {
            var count = await _stream.ReadAsync(_buffer.AsMemory(_end));
            (_end, _activeAt) = (_end + count, _time.GetTimestamp());
            HasAnswered |= count > 0;
            return count > 0;
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or System.Security.Authentication.AuthenticationException)
        {
            Failure ??= e.GetBaseException();
            return false;
        }
    }

    private void Watch()
    {
        lock (_closing)
        {
            if (_time.GetElapsedTime(_activeAt) >= ActivityTimeout)
            {
                Failure = new TimeoutException("nothing was sent for an hour");
            }
            else if (!_isClosed && TaskDialer.IsNodeSilent(_socket))
            {
                Failure = new SocketException((int)SocketError.TimedOut);
            }
            else
            {
                return;
            }
        }

        Dispose();
    }
}
