using Swarm.Linux;

namespace Swarm.Engine.Shim;

/// <summary>
/// A connection from the daemon to the shim. It buffers what the socket does not accept at once. The shim reads no
/// further output while a client has pending data, so the buffer holds at most one read of each stream and the rest of
/// the pipes when the process ends.
/// </summary>
internal sealed class ShimClientConnection(int fd)
{
    /// <summary>Size for one read of each stream and the frames about the process itself.</summary>
    private const int InitialPending = 3 * (ShimFrame.MaximumPayload + ShimFrame.HeaderSize);
    private byte[]? _pending;
    private int _pendingStart,
        _pendingEnd;
    private byte[]? _input;
    private int _inputLength;

    public int Descriptor => fd;
    public ShimInterest Interest { get; set; }
    public bool SaidHello { get; set; }
    public bool HasPending => _pendingEnd > _pendingStart;

    /// <summary>Sends a frame. Returns `false` if the socket has failed.</summary>
    public bool Send(ReadOnlySpan<byte> frame)
    {
        var sent = HasPending ? 0 : Write(frame);
        if (sent >= 0 && sent < frame.Length)
        {
            Keep(frame[sent..]);
        }

        return sent >= 0;
    }

    /// <summary>Sends pending data. Returns `false` if the socket has failed.</summary>
    public bool Flush()
    {
        var sent = Write(_pending.AsSpan(_pendingStart, _pendingEnd - _pendingStart));
        if (sent < 0)
        {
            return false;
        }

        _pendingStart += sent;
        if (!HasPending)
        {
            (_pendingStart, _pendingEnd) = (0, 0);
        }

        return true;
    }

    /// <summary>
    /// Reads the available input, unless a frame still waits to be handled. Returns `false` if the client has disconnected
    /// or violates the protocol.
    /// </summary>
    public bool Receive()
    {
        if (TryPeek(out _, out _))
        {
            return true;
        }

        _input ??= new byte[ShimFrame.HeaderSize + ShimFrame.MaximumPayload];
        var count = FileDescriptors.Read(fd, _input.AsSpan(_inputLength));
        if (count <= 0)
        {
            return count is -LinuxError.Again or -LinuxError.Interrupted;
        }

        _inputLength += count;
        return _inputLength < ShimFrame.HeaderSize || ShimFrame.ReadHeader(_input).Length is >= 0 and <= ShimFrame.MaximumPayload;
    }

    /// <summary>Returns the first complete frame of the input without removing it, see <see cref="Consume"/>.</summary>
    public bool TryPeek(out ShimFrameKind kind, out ReadOnlySpan<byte> payload)
    {
        kind = default;
        payload = default;
        if (_inputLength < ShimFrame.HeaderSize)
        {
            return false;
        }

        (kind, var length) = ShimFrame.ReadHeader(_input);
        if (length is < 0 or > ShimFrame.MaximumPayload || _inputLength < ShimFrame.HeaderSize + length)
        {
            return false;
        }

        payload = _input.AsSpan(ShimFrame.HeaderSize, length);
        return true;
    }

    public void Consume(int payloadLength)
    {
        var size = ShimFrame.HeaderSize + payloadLength;
        _input.AsSpan(size, _inputLength - size).CopyTo(_input);
        _inputLength -= size;
    }

    /// <summary>
    /// Returns the number of bytes that are done with, or the negative errno. Output for a client that has left is discarded
    /// without an error, because its last input may still be unread. <see cref="Receive"/> reports the disconnection after that.
    /// </summary>
    private int Write(ReadOnlySpan<byte> data) =>
        LocalSocket.Send(fd, data) switch
        {
            -LinuxError.Again => 0,
            -LinuxError.BrokenPipe or -LinuxError.ConnectionReset => data.Length,
            var result => result,
        };

    private void Keep(ReadOnlySpan<byte> rest)
    {
        _pending ??= new byte[InitialPending];
        if (_pendingStart > 0)
        {
            _pending.AsSpan(_pendingStart, _pendingEnd - _pendingStart).CopyTo(_pending);
            (_pendingStart, _pendingEnd) = (0, _pendingEnd - _pendingStart);
        }

        if (_pending.Length - _pendingEnd < rest.Length)
        {
            Array.Resize(ref _pending, Math.Max(2 * _pending.Length, _pendingEnd + rest.Length));
        }

        rest.CopyTo(_pending.AsSpan(_pendingEnd));
        _pendingEnd += rest.Length;
    }
}
