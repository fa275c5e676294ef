using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using MessagePack;
using Swarm.Engine.Containers;
using Swarm.Engine.Containers.Wire;
using Swarm.Engine.Logs;
using Swarm.Engine.Logs.Forwarding;
using Swarm.Engine.Records;
using Swarm.Images;

namespace Swarm.Engine.Tests.Logs.Forwarding;

/// <summary>The messages that each log driver sends to a real socket.</summary>
public sealed class LogTargetTests : IDisposable
{
    private static readonly DateTimeOffset Time = new(2026, 3, 4, 5, 6, 7, 89, TimeSpan.Zero);
    private static readonly LogLine Line = new(IsStderr: false, Time, default, "hi there\n"u8.ToArray());
    private static readonly LogSource Source = new(
        new ContainerRecord
        {
            Id = new string('a', 64),
            Name = "web",
            Created = Time,
            ImageId = "sha256:1",
            HostConfig = new HostConfig(),
            Command = ["top", "-d"],
            Mounts = [],
            Config = new ContainerConfig { Image = "busybox" },
        },
        "aaaaaaaaaaaa",
        new Dictionary<string, string> { ["my.color"] = "red" }
    );

    private readonly string _folder = Directory.CreateTempSubdirectory("logs").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("", "<30>Mar  4 05:06:07 aaaaaaaaaaaa[PID]: hi there")]
    [InlineData("rfc3164", "<30>Mar  4 05:06:07 HOST aaaaaaaaaaaa[PID]: hi there")]
    [InlineData("rfc5424", "<30>1 2026-03-04T05:06:07+00:00 HOST aaaaaaaaaaaa PID aaaaaaaaaaaa - hi there")]
    [InlineData("rfc5424micro", "<30>1 2026-03-04T05:06:07.089000+00:00 HOST aaaaaaaaaaaa PID aaaaaaaaaaaa - hi there")]
    public async Task Syslog_uses_the_configured_format(string format, string expected)
    {
        using var receiver = Datagrams(out var port);
        using var target = Open("syslog", ("syslog-address", $"udp://127.0.0.1:{port}"), ("syslog-format", format));
        await target.SendAsync(Line, default);
        var local = Line.Time.ToLocalTime().ToString("HH:mm:ss", CultureInfo.InvariantCulture);
        Assert.Equal(
            expected
                .Replace("HOST", Environment.MachineName)
                .Replace("PID", Environment.ProcessId.ToString(CultureInfo.InvariantCulture))
                .Replace(format.StartsWith("rfc5424", StringComparison.Ordinal) ? "\0" : "05:06:07", local),
            Encoding.UTF8.GetString(await ReceiveAsync(receiver))
        );
    }

    [Fact]
    public async Task Syslog_over_tcp_terminates_messages_and_reconnects()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var target = Open(
            "syslog",
            ("syslog-address", $"tcp://127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}"),
            ("syslog-facility", "local1")
        );
        for (var i = 0; i < 2; i++)
        {
            await target.SendAsync(Line with { IsStderr = true }, default);
            using var client = await listener.AcceptTcpClientAsync();
            using var reader = new StreamReader(client.GetStream());
            var message = await reader.ReadLineAsync();
            Assert.StartsWith("<139>", message); // 17 * 8 + 3
            Assert.EndsWith("]: hi there", message);
        }
    }

    [Fact]
    public async Task Journal_receives_fields_with_and_without_line_breaks()
    {
        var path = Path.Combine(_folder, "journal");
        using var receiver = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        receiver.Bind(new UnixDomainSocketEndPoint(path));
        using var target = new JournalTarget(
            Source with
            {
                Attributes = new Dictionary<string, string> { ["my.color"] = "red\nblue" },
            },
            path
        );
        await target.SendAsync(Line, default);
        var message = Encoding.UTF8.GetString(await ReceiveAsync(receiver));
        Assert.StartsWith(
            "MESSAGE=hi there\nPRIORITY=6\nSYSLOG_TIMESTAMP=2026-03-04T05:06:07.0890000Z\nCONTAINER_ID=aaaaaaaaaaaa\n",
            message
        );
        Assert.EndsWith("\nMY_COLOR\n\b\0\0\0\0\0\0\0red\nblue\n", message);
        Assert.DoesNotContain("PARTIAL", message, StringComparison.Ordinal);
        await target.SendAsync(Line with { Text = "half"u8.ToArray() }, default);
        Assert.Contains("\nCONTAINER_PARTIAL_MESSAGE=true\n", Encoding.UTF8.GetString(await ReceiveAsync(receiver)));
    }

    [Fact]
    public async Task Gelf_messages_are_compressed_and_chunked()
    {
        using var receiver = Datagrams(out var port);
        using var target = Open("gelf", ("gelf-address", $"udp://127.0.0.1:{port}"));
        await target.SendAsync(Line with { Text = "\n"u8.ToArray() }, default); // empty, so not sent
        await target.SendAsync(Line, default);
        var message = Unpacked(await ReceiveAsync(receiver));
        Assert.Equal(
            ("1.1", "hi there", 6, "web", "red"),
            (
                Text(message, "version"),
                Text(message, "short_message"),
                message.GetProperty("level").GetInt32(),
                Text(message, "_container_name"),
                Text(message, "_my.color")
            )
        );
        Assert.Equal(1772600767.089, message.GetProperty("timestamp").GetDouble());

        var noise = Convert.ToHexString(Enumerable.Range(0, 4000).Select(i => (byte)(i * i * 31 % 251)).ToArray());
        using var plain = Open("gelf", ("gelf-address", $"udp://127.0.0.1:{port}"), ("gelf-compression-type", "none"));
        await plain.SendAsync(Line with { Text = Encoding.ASCII.GetBytes(noise + "\n") }, default);
        var whole = new List<byte>();
        for (int number = 0, count = 1; number < count; number++)
        {
            var chunk = await ReceiveAsync(receiver);
            Assert.Equal((0x1e, 0x0f, number), (chunk[0], chunk[1], chunk[10]));
            count = chunk[11];
            Assert.True(count > 1);
            whole.AddRange(chunk[12..]);
        }

        Assert.Equal(noise, Text(JsonDocument.Parse(whole.ToArray()).RootElement, "short_message"));

        static JsonElement Unpacked(byte[] message)
        {
            using var stream = new GZipStream(new MemoryStream(message), CompressionMode.Decompress);
            return JsonDocument.Parse(stream).RootElement;
        }

        static string? Text(JsonElement message, string name) => message.GetProperty(name).GetString();
    }

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public async Task Fluentd_receives_tag_time_and_record(string precise)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var target = Open(
            "fluentd",
            ("fluentd-address", $"127.0.0.1:{((IPEndPoint)listener.LocalEndpoint).Port}"),
            ("fluentd-sub-second-precision", precise)
        );
        await target.SendAsync(Line, default);
        using var client = await listener.AcceptTcpClientAsync();
        target.Dispose();
        using var all = new MemoryStream();
        await client.GetStream().CopyToAsync(all);
        Assert.Equal(
            $$"""["aaaaaaaaaaaa",{{(precise == "true" ? "[0,\"69A7BDBF054E0840\"]" : "1772600767")}},{"container_id":"{{new string('a', 64)}}","container_name":"/web","source":"stdout","log":"hi there","my.color":"red"}]""",
            Json(all.ToArray(), precise == "true")
        );
    }

    [Theory]
    [InlineData("syslog", "syslog-address", "localhost", "expected a URL starting with udp://, tcp://, tcp+tls://, unix://, unixgram://")]
    [InlineData("syslog", "syslog-address", "tcp://host:0", "invalid port")]
    [InlineData("syslog", "syslog-address", "unix://run/log", "the path of a unix socket must be absolute")]
    [InlineData("syslog", "syslog-facility", "local9", "invalid syslog facility")]
    [InlineData("syslog", "syslog-format", "xml", "Invalid syslog format")]
    [InlineData("syslog", "max-size", "1m", "unknown log opt 'max-size' for syslog log driver")]
    [InlineData("gelf", "gelf-address", "udp://graylog", "missing port")]
    [InlineData("gelf", "tag", "x", "expected a URL starting with udp://, tcp://")]
    [InlineData("fluentd", "fluentd-address", "udp://fluent", "expected a URL starting with tcp://, tls://, unix://")]
    [InlineData("journald", "syslog-address", "x", "unknown log opt 'syslog-address' for journald log driver")]
    public void Invalid_options_are_rejected(string driver, string option, string value, string message) =>
        Assert.Contains(
            message,
            Assert.Throws<EngineException>(() => LogOptions.Check(driver, new Dictionary<string, string> { [option] = value })).Message
        );

    private static ILogTarget Open(string driver, params (string Name, string Value)[] options)
    {
        var all = options.ToDictionary(option => option.Name, option => option.Value);
        LogOptions.Check(driver, all);
        return ForwardingDrivers.Read(driver, all)(Source);
    }

    private static Socket Datagrams(out int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        return socket;
    }

    private static async Task<byte[]> ReceiveAsync(Socket socket)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        var buffer = new byte[64 * 1024];
        return buffer[..await socket.ReceiveAsync(buffer, deadline.Token)];
    }

    private static string Json(byte[] message, bool hasExtension)
    {
        if (!hasExtension)
        {
            return MessagePackSerializer.ConvertToJson(message);
        }

        using var reader = new MessagePackReader(message);
        Assert.Equal(3, reader.ReadArrayHeader());
        var tag = reader.ReadString();
        var (type, length) = reader.ReadExtHeader();
        var time = reader.ReadRaw(length);
        var record = MessagePackSerializer.ConvertToJson(reader.ReadRaw());
        return $"""["{tag}",[{type},"{Convert.ToHexString(time)}"],{record}]""";
    }
}
