using System.Globalization;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Swarm.Images;

namespace Swarm.Engine.Logs.Forwarding;

/// <summary>The gelf log driver: Graylog Extended Log Format 1.1, over TCP or in chunked UDP datagrams.</summary>
internal sealed class GelfTarget(LogSource source, LogConnection connection, GelfTarget.Settings settings) : ILogTarget
{
    public static readonly string[] Options =
    [
        "gelf-address",
        "gelf-compression-type",
        "gelf-compression-level",
        "gelf-tcp-max-reconnect",
        "gelf-tcp-reconnect-delay",
    ];
    private const int ChunkSize = 1420,
        ChunkHead = 12,
        IdBytes = 8,
        MaximumChunks = 128,
        FastestLevel = 1,
        BestLevel = 9;

    /// <exception cref="EngineException">400: invalid option or missing address.</exception>
    public static Func<LogSource, ILogTarget> Read(IReadOnlyDictionary<string, string> options)
    {
        var address = LogAddress.Parse(
            options.GetValueOrDefault("gelf-address", ""),
            defaultPort: 0,
            new Dictionary<string, LogProtocol> { ["udp"] = LogProtocol.Udp, ["tcp"] = LogProtocol.Tcp }
        );
        var type = options.GetValueOrDefault("gelf-compression-type", "gzip");
        if (type is not ("gzip" or "zlib" or "none"))
        {
            throw EngineException.BadRequest("gelf: invalid compression type: " + type);
        }

        var level = FastestLevel;
        if (
            options.GetValueOrDefault("gelf-compression-level") is { } text
            && !(
                int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out level)
                && level is >= -1 and <= BestLevel
            )
        )
        {
            throw EngineException.BadRequest("gelf: invalid compression level: " + text);
        }

        var settings = new Settings(
            address.IsStream,
            type,
            level switch
            {
                0 => CompressionLevel.NoCompression,
                FastestLevel => CompressionLevel.Fastest,
                BestLevel => CompressionLevel.SmallestSize,
                _ => CompressionLevel.Optimal,
            }
        );
        return source => new GelfTarget(source, new LogConnection(address), settings);
    }

    public async ValueTask SendAsync(LogLine line, CancellationToken cancellation)
    {
        if (LogSource.Message(line).IsEmpty)
        {
            return; // GELF does not allow empty messages
        }

        var message = Json(line);
        if (settings.IsStream)
        {
            await connection.SendAsync((byte[])[.. message, 0], cancellation);
            return;
        }

        message = Compress(message);
        if (message.Length <= ChunkSize)
        {
            await connection.SendAsync(message, cancellation);
            return;
        }

        var chunks = message.Chunk(ChunkSize - ChunkHead).Take(MaximumChunks).ToList();
        var id = RandomNumberGenerator.GetBytes(IdBytes);
        foreach (var (number, chunk) in chunks.Index())
        {
            await connection.SendAsync((byte[])[0x1e, 0x0f, .. id, (byte)number, (byte)chunks.Count, .. chunk], cancellation);
        }
    }

    public void Dispose() => connection.Dispose();

    private byte[] Json(LogLine line)
    {
        const double millisecondsPerSecond = 1000;
        var container = source.Container;
        var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            writer.WriteStartObject();
            writer.WriteString("version", "1.1");
            writer.WriteString("host", Environment.MachineName);
            writer.WriteString("short_message", LogSource.Text(line));
            writer.WriteNumber("timestamp", line.Time.ToUnixTimeMilliseconds() / millisecondsPerSecond);
            writer.WriteNumber("level", LogSource.SeverityOf(line));
            writer.WriteString("_container_id", container.Id);
            writer.WriteString("_container_name", container.Name);
            writer.WriteString("_image_id", container.ImageId);
            writer.WriteString("_image_name", container.Config.Image ?? "");
            writer.WriteString("_command", string.Join(' ', container.Command));
            writer.WriteString("_tag", source.Tag);
            writer.WriteString("_created", container.Created);
            foreach (var (name, value) in source.Attributes)
            {
                writer.WriteString("_" + name, value);
            }

            writer.WriteEndObject();
        }

        return buffer.ToArray();
    }

    private byte[] Compress(byte[] message)
    {
        if (settings.Compression == "none")
        {
            return message;
        }

        var buffer = new MemoryStream();
        using (
            Stream packed = settings.Compression == "gzip" ? new GZipStream(buffer, settings.Level) : new ZLibStream(buffer, settings.Level)
        )
        {
            packed.Write(message);
        }

        return buffer.ToArray();
    }

    internal sealed record Settings(bool IsStream, string Compression, CompressionLevel Level);
}
