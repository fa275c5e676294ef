using System.Buffers;
using System.Text;

namespace Swarm.Engine.Shim;

/// <summary>Splits an output stream into log records: lines, and pieces of 16 KB of longer lines.</summary>
internal sealed class LineSplitter(JsonFileLog log, ShimFrameKind stream)
{
    /// <summary>Docker's maximum length of a record.</summary>
    public const int MaximumLine = 16 * 1024;
    private byte[]? _partial;
    private int _length;

    public void Write(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            var end = data.IndexOf((byte)'\n');
            var take = Math.Min(end < 0 ? data.Length : end, MaximumLine - _length);
            var ended = take == end;
            if (!ended && _length + take < MaximumLine)
            {
                Keep(data);
                return;
            }

            if (_length == 0)
            {
                Append(data[..take], ended);
            }
            else
            {
                Keep(data[..take]);
                Append(_partial.AsSpan(0, _length), ended);
            }

            data = data[(ended ? take + 1 : take)..];
        }
    }

    /// <summary>Logs the rest of a stream that ended without a line break.</summary>
    public void Finish()
    {
        if (_length > 0)
        {
            log.Append(_partial.AsSpan(0, _length), ended: false, stream);
            _length = 0;
        }
    }

    /// <summary>A record holds only whole characters, so the first bytes of one are kept for the next record.</summary>
    private void Append(ReadOnlySpan<byte> piece, bool ended)
    {
        var rest = !ended && Rune.DecodeLastFromUtf8(piece, out _, out var size) == OperationStatus.NeedMoreData ? size : 0;
        log.Append(piece[..^rest], ended, stream);
        _length = 0;
        if (rest > 0)
        {
            Keep(piece[^rest..]);
        }
    }

    private void Keep(ReadOnlySpan<byte> data)
    {
        _partial ??= new byte[MaximumLine];
        data.CopyTo(_partial.AsSpan(_length));
        _length += data.Length;
    }
}
