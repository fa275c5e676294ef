using System.Globalization;
using System.Net.Sockets;
using System.Text;

namespace Swarm.EndToEnd;

/// <summary>Log drivers that forward to an external receiver, here a syslog socket of the test.</summary>
public sealed class LogDriverTests : IAsyncLifetime
{
    private DaemonEnvironment _environment = null!;
    private readonly Socket _syslog = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);

    private string Address => Path.Combine(_environment.Folder, "log");

    public async ValueTask InitializeAsync()
    {
        _environment = await DaemonEnvironment.OpenAsync();
        _syslog.Bind(new UnixDomainSocketEndPoint(Address));
    }

    public async ValueTask DisposeAsync()
    {
        _syslog.Dispose();
        await _environment.DisposeAsync();
    }

    [Fact]
    public async Task Forwarded_log_has_no_gaps_after_the_daemon_is_killed()
    {
        string[] flags =
        [
            "--bridge=none",
            "--log-driver=syslog",
            $"--log-opt=syslog-address=unixgram://{Address}",
            "--log-opt=tag={{.Name}}",
        ];
        await using (var first = await DaemonProcess.RunAsync(_environment, "a", flags))
        {
            await first.DockerOkAsync("import", _environment.Image, "box");
            Assert.Equal("last words", await first.DockerOkAsync("run", "--rm", "--name", "brief", "box", "echo", "last words"));
            Assert.EndsWith("]: last words", await ReceiveAsync("brief"));
            await first.DockerOkAsync(
                "run",
                "-d",
                "--name",
                "talker",
                "box",
                "sh",
                "-c",
                "i=0; while :; do i=$((i+1)); echo $i; sleep 0.05; done"
            );
            Assert.EndsWith("]: 1", await ReceiveAsync("talker"));
            await first.SignalAsync("KILL");
            await first.ExitAsync();
        }

        await using var second = await DaemonProcess.RunAsync(_environment, "a", flags);
        var written = int.Parse(await second.DockerOkAsync("logs", "--tail", "1", "talker"), CultureInfo.InvariantCulture);
        for (var next = 2; next <= written + 1; )
        {
            var number = int.Parse((await ReceiveAsync("talker")).Split(' ')[^1], CultureInfo.InvariantCulture);
            Assert.InRange(number, 1, next); // duplicates are allowed, gaps are not
            next = Math.Max(next, number + 1);
        }

        await second.DockerOkAsync("rm", "-f", "talker");
    }

    /// <summary>Returns the next message with a tag.</summary>
    private async Task<string> ReceiveAsync(string tag)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var buffer = new byte[4096];
        while (true)
        {
            var message = Encoding.UTF8.GetString(buffer, 0, await _syslog.ReceiveAsync(buffer, deadline.Token));
            if (message.Contains($" {tag}[", StringComparison.Ordinal))
            {
                return message;
            }
        }
    }
}
