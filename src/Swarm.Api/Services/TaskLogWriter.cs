using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Swarm.Manager.Operations.Logs;

namespace Swarm.Api.Services;

/// <summary>
/// Encodes the log lines of tasks for a client: multiplexed, or raw for a terminal, with optional timestamps and details.
/// </summary>
internal sealed class TaskLogWriter(bool isRaw, bool timestamps, bool details)
{
    private const int FrameHeader = 8;
    private const byte Stdout = 1,
        Stderr = 2,
        SystemError = 3;
    private readonly Dictionary<(string Task, string Attributes), byte[]> _details = [];

    internal bool IsRaw => isRaw;

    internal void Write(IBufferWriter<byte> output, in TaskLogLine line)
    {
        var attributes = details ? DetailsOf(line) : [];
        var time = timestamps ? line.TimeText.Length + 1 : 0;
        var header = isRaw ? 0 : FrameHeader;
        var size = header + time + attributes.Length + line.Text.Length;
        var span = output.GetSpan(size);
        WriteHeader(span, line.IsStderr ? Stderr : Stdout, size - header);
        if (time > 0)
        {
            line.TimeText.Span.CopyTo(span[header..]);
            span[header + time - 1] = (byte)' ';
        }

        attributes.CopyTo(span[(header + time)..]);
        line.Text.Span.CopyTo(span[(header + time + attributes.Length)..]);
        output.Advance(size);
    }

    internal void WriteFailure(IBufferWriter<byte> output, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var header = isRaw ? 0 : FrameHeader;
        var span = output.GetSpan(header + bytes.Length);
        WriteHeader(span, SystemError, bytes.Length);
        bytes.CopyTo(span[header..]);
        output.Advance(header + bytes.Length);
    }

    private void WriteHeader(Span<byte> span, byte stream, int length)
    {
        if (!isRaw)
        {
            span[..FrameHeader].Clear();
            span[0] = stream;
            BinaryPrimitives.WriteInt32BigEndian(span[4..], length);
        }
    }

    /// <summary>
    /// Returns the attributes of the log, and those that the docker client uses to look up the names of the task and its
    /// node. They are sorted by name, as in Docker.
    /// </summary>
    private byte[] DetailsOf(in TaskLogLine line)
    {
        if (!_details.TryGetValue((line.Task.Id, line.Attributes), out var bytes))
        {
            const string prefix = "com.docker.swarm.";
            string[] own =
            [
                $"{prefix}node.id={line.Task.NodeId}",
                $"{prefix}service.id={line.Task.ServiceId}",
                $"{prefix}task.id={line.Task.Id}",
            ];
            var pairs = own.Concat(line.Attributes.Split(',', StringSplitOptions.RemoveEmptyEntries)).DistinctBy(NameOf);
            bytes = Encoding.UTF8.GetBytes(string.Join(',', pairs.OrderBy(NameOf, StringComparer.Ordinal)) + " ");
            _details[(line.Task.Id, line.Attributes)] = bytes;
        }

        return bytes;

        static string NameOf(string pair) => pair.Split('=', 2)[0];
    }
}
