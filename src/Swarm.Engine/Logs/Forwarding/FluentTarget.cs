using System.Buffers;
using System.Buffers.Binary;
using MessagePack;
using SerializerFoundation;
using Swarm.Images;

namespace Swarm.Engine.Logs.Forwarding;

/// <summary>The fluentd log driver: sends each line as a [tag, time, record] message of Fluentd's forward protocol.</summary>
internal sealed class FluentTarget(LogSource source, LogConnection connection, bool isPrecise) : ILogTarget
{
    public static readonly string[] Options =
    [
        "fluentd-address",
        "fluentd-sub-second-precision",
        // Accepted but ignored: containers never wait for the receiver.
        "fluentd-async",
        "fluentd-async-connect",
        "fluentd-async-reconnect-interval",
        "fluentd-buffer-limit",
        "fluentd-max-retries",
        "fluentd-request-ack",
        "fluentd-retry-wait",
        "fluentd-write-timeout",
    ];

    private const int DefaultPort = 24224,
        EventTime = 0;
    private static readonly Dictionary<string, LogProtocol> Protocols = new()
    {
        ["tcp"] = LogProtocol.Tcp,
        ["tls"] = LogProtocol.Tls,
        ["unix"] = LogProtocol.Unix,
    };

    /// <exception cref="EngineException">400: invalid option.</exception>
    public static Func<LogSource, ILogTarget> Read(IReadOnlyDictionary<string, string> options)
    {
        var text = options.GetValueOrDefault("fluentd-address") is { Length: > 0 } given ? given : "localhost";
        var address = LogAddress.Parse(text.Contains("://", StringComparison.Ordinal) ? text : "tcp://" + text, DefaultPort, Protocols);
        var isPrecise = options.GetValueOrDefault("fluentd-sub-second-precision") is "true" or "1";
        return source => new FluentTarget(source, new LogConnection(address, () => new() { TargetHost = address.Host }), isPrecise);
    }

    public ValueTask SendAsync(LogLine line, CancellationToken cancellation)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new BufferWriterWriteBuffer(buffer);
        var isPartial = LogSource.IsPartial(line);
        writer.WriteArrayHeader(3);
        writer.WriteString(source.Tag);
        WriteTime(ref writer, line.Time);
        writer.WriteMapHeader(4 + (isPartial ? 1 : 0) + source.Attributes.Count);
        Write(ref writer, "container_id", source.Container.Id);
        Write(ref writer, "container_name", "/" + source.Container.Name);
        Write(ref writer, "source", line.IsStderr ? "stderr" : "stdout");
        writer.WriteString("log");
        writer.WriteString(LogSource.Message(line).Span);
        if (isPartial)
        {
            Write(ref writer, "partial_message", "true");
        }

        foreach (var (name, value) in source.Attributes)
        {
            Write(ref writer, name, value);
        }

        writer.Flush();
        return connection.SendAsync(buffer.WrittenMemory, cancellation);
    }

    public void Dispose() => connection.Dispose();

    private static void Write(ref BufferWriterWriteBuffer writer, string name, string value)
    {
        writer.WriteString(name);
        writer.WriteString(value);
    }

    /// <summary>Writes seconds, or the protocol's EventTime with nanoseconds.</summary>
    private void WriteTime(ref BufferWriterWriteBuffer writer, DateTimeOffset time)
    {
        var seconds = time.ToUnixTimeSeconds();
        if (!isPrecise)
        {
            writer.WriteInt64(seconds);
            return;
        }

        var value = new byte[sizeof(uint) * 2];
        BinaryPrimitives.WriteUInt32BigEndian(value, (uint)seconds);
        BinaryPrimitives.WriteUInt32BigEndian(
            value.AsSpan(sizeof(uint)),
            (uint)(time.Ticks % TimeSpan.TicksPerSecond * TimeSpan.NanosecondsPerTick)
        );
        writer.WriteExtHeader(EventTime, value.Length);
        writer.WriteRaw(value);
    }
}
