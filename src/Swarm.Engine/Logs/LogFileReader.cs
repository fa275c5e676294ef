using Microsoft.Win32.SafeHandles;

namespace Swarm.Engine.Logs;

/// <summary>Reads complete lines of one file from a given position. Incomplete lines are left for the next read.</summary>
/// <param name="limit">The position at which reading ends, even if the file has grown.</param>
internal sealed class LogFileReader(SafeFileHandle file, long position, long limit = long.MaxValue) : IDisposable
{
    private const int InitialBufferSize = 64 * 1024;

    // Escaping makes a record of 16 KB of control characters six times as long. Longer records are invalid.
    private const int MaxRecordSize = 256 * 1024;
    private byte[] _buffer = new byte[InitialBufferSize];
    private int _start,
        _end;
    private long _position = position;

    /// <summary>Returns false at the current end of the file, or at the limit.</summary>
    public bool TryRead(out LogLine line)
    {
        while (true)
        {
            var lineEnd = _buffer.AsSpan(_start, _end - _start).IndexOf((byte)'\n');
            if (lineEnd >= 0)
            {
                var parsed = JsonLogLine.Parse(_buffer.AsSpan(_start, lineEnd));
                _start += lineEnd + 1;
                if (parsed is { } whole)
                {
                    line = whole;
                    return true;
                }

                continue;
            }

            if (!Fill())
            {
                line = default;
                return false;
            }
        }
    }

    public void Dispose() => file.Dispose();

    private bool Fill()
    {
        if (_start > 0)
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            (_start, _end) = (0, _end - _start);
        }

        if (_end == _buffer.Length)
        {
            if (_buffer.Length >= MaxRecordSize)
            {
                _end = 0;
            }
            else
            {
                Array.Resize(ref _buffer, _buffer.Length * 2);
            }
        }

        var wanted = (int)Math.Min(_buffer.Length - _end, limit - _position);
        var count = RandomAccess.Read(file, _buffer.AsSpan(_end, wanted), _position);
        _position += count;
        _end += count;
        return count > 0;
    }
}
