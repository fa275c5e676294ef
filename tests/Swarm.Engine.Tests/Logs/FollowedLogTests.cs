using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Swarm.Engine.Logs;
using Swarm.Engine.Shim;
using Swarm.Engine.Tests.Containers;

namespace Swarm.Engine.Tests.Logs;

public sealed class FollowedLogTests : IDisposable
{
    private const int Lines = 200;
    private static readonly LogRequest Following = new(true, true, Follow: true, Timestamps: false, null, null, null);
    private readonly string _folder = Directory.CreateTempSubdirectory("followed-log").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>The file being read may be renamed several times or compressed before a slow client continues.</summary>
    [Theory]
    [InlineData("")]
    [InlineData("/usr/bin/gzip")]
    public async Task Slow_follower_gets_every_line_once_despite_rotations_and_a_step_of_the_clock(string compressor)
    {
        using var shim = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        shim.Bind(new UnixDomainSocketEndPoint(Path.Combine(_folder, ShimLoop.SocketName)));
        shim.Listen();
        var compression = compressor.Length > 0 ? new LogCompression(compressor) : null;
        var path = Path.Combine(_folder, "c-json.log");
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMilliseconds(1) };
        var log = new JsonFileLog(path, maximumSize: 1000, maximumFiles: 100, time, [], compression);
        log.Open();
        Write(0);

        await using var lines = new LogReader(path, _folder).ReadAsync(Following, CancellationToken.None).GetAsyncEnumerator();
        var first = lines.MoveNextAsync().AsTask();
        using var announcements = await shim.AcceptAsync();
        Assert.True(await first.WaitAsync(EngineFixture.Deadline));
        List<string> read = [Encoding.UTF8.GetString(lines.Current.Text.Span)];
        for (var i = 1; i < Lines; i++)
        {
            if (i == Lines / 2)
            {
                time.AdjustTime(time.GetUtcNow().AddHours(-1));
            }

            Write(i);
        }

        await announcements.SendAsync(ShimFrame.Of(ShimFrameKind.Logged, []));
        announcements.Shutdown(SocketShutdown.Both);
        while (await lines.MoveNextAsync().AsTask().WaitAsync(EngineFixture.Deadline))
        {
            read.Add(Encoding.UTF8.GetString(lines.Current.Text.Span));
        }

        Assert.Equal(Enumerable.Range(0, Lines).Select(i => i.ToString(CultureInfo.InvariantCulture) + "\n"), read);

        void Write(int line)
        {
            log.Append(Encoding.UTF8.GetBytes(line.ToString(CultureInfo.InvariantCulture)), ended: true, ShimFrameKind.Stdout);
            log.Flush();
            Assert.True(SpinWait.SpinUntil(() => compression?.IsRunning != true, EngineFixture.Deadline));
        }
    }

    [Theory]
    [InlineData(1, "b\n")]
    [InlineData(null, "a\nb\n")]
    public async Task Reader_that_does_not_follow_gets_no_line_written_after_it_began(int? tail, string expected)
    {
        var path = Path.Combine(_folder, "c-json.log");
        var log = new JsonFileLog(path, maximumSize: 1000, maximumFiles: 1, new FakeTimeProvider(), [], null);
        log.Open();
        Write("a"u8);
        Write("b"u8);

        var read = "";
        var request = Following with { Follow = false, Tail = tail };
        await foreach (var line in new LogReader(path, _folder).ReadAsync(request, CancellationToken.None).Take(3))
        {
            read += Encoding.UTF8.GetString(line.Text.Span);
            Write("later"u8);
        }

        Assert.Equal(expected, read);

        void Write(ReadOnlySpan<byte> text)
        {
            log.Append(text, ended: true, ShimFrameKind.Stdout);
            log.Flush();
        }
    }
}
