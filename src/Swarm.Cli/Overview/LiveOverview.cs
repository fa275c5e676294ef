using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Threading.Channels;
using Swarm.Api.Wire;
using Swarm.Linux;

namespace Swarm.Cli.Overview;

/// <summary>Shows `swarm top` on a terminal until the user quits. One loop owns the screen, and others send it changes.</summary>
internal sealed class LiveOverview(Session session, int terminal)
{
    /// <summary>The alternate screen without a cursor and without wrapped lines, and back.</summary>
    private const string Enter = "\e[?1049h\e[?25l\e[?7l",
        Leave = "\e[?7h\e[?25h\e[?1049l";

    private const int MaxChanges = 64,
        DefaultRows = 24;

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromSeconds(1);

    /// <summary>A manager sends a picture at least every four seconds. One that has lost power does not close its connections.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(15);

    private readonly OverviewScreen _screen = new();

    /// <summary>A change returns false to end the command.</summary>
    private readonly Channel<Func<bool>> _changes = Channel.CreateBounded<Func<bool>>(MaxChanges);

    /// <summary>A failure before the first picture ends the command. Later ones are shown while it reconnects.</summary>
    internal async Task RunAsync(CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var following = FollowAsync(ending.Token);
        await _changes.Reader.WaitToReadAsync(cancellation);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Quit);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Quit);
        using var resize = PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => _changes.Writer.TryWrite(() => true));
        using var raw = session.Streams.InputTerminal is { } input ? Terminal.MakeRaw(input) : null;
        if (raw is not null)
        {
            // Reading stdin cannot be cancelled, so this task is not awaited.
            _ = ReadKeysAsync(ending.Token);
        }

        await session.RawOut.WriteAsync(Enter);
        try
        {
            while (await _changes.Reader.WaitToReadAsync(cancellation) && _changes.Reader.TryRead(out var change) && change())
            {
                var rows = Terminal.SizeOf(terminal) is { Rows: > 0 } size ? size.Rows : DefaultRows;
                await session.RawOut.WriteAsync(_screen.Draw(rows, session.Streams.Columns));
                await session.FlushAsync();
            }
        }
        finally
        {
            await session.RawOut.WriteAsync(Leave);
            await session.FlushAsync();
            await ending.CancelAsync();
            await following;
        }

        void Quit(PosixSignalContext signal)
        {
            signal.Cancel = true;
            _changes.Writer.TryComplete();
        }
    }

    /// <summary>Passes its failure to the loop, and so never fails itself.</summary>
    private async Task FollowAsync(CancellationToken cancellation)
    {
        var hasConnected = false;
        try
        {
            while (true)
            {
                var problem = "the manager has ended the stream";
                using var silence = new CancellationTokenSource(Timeout.InfiniteTimeSpan, session.Time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(silence.Token, cancellation);
                try
                {
                    await foreach (var json in session.Engine.JsonLinesAsync(HttpMethod.Get, "/swarm/top?stream=true", either.Token))
                    {
                        hasConnected = true;
                        silence.CancelAfter(MaxSilence);
                        await ShowAsync(json.Deserialize(OverviewJson.Default.ClusterOverview), null);
                    }
                }
                catch (OperationCanceledException) when (!cancellation.IsCancellationRequested && hasConnected)
                {
                    problem = $"the manager has sent nothing for {MaxSilence.Seconds} s";
                }
                catch (Exception e) when (hasConnected && Failures.Describe(e, session) is { } message)
                {
                    problem = message;
                }

                await ShowAsync(null, problem);
                await Task.Delay(ReconnectDelay, session.Time, cancellation);
            }
        }
        catch (Exception e)
        {
            _changes.Writer.TryComplete(e);
        }

        ValueTask ShowAsync(ClusterOverview? cluster, string? problem) =>
            _changes.Writer.WriteAsync(
                () =>
                {
                    (_screen.Cluster, _screen.Problem) = (cluster ?? _screen.Cluster, problem);
                    return true;
                },
                cancellation
            );
    }

    private async Task ReadKeysAsync(CancellationToken cancellation)
    {
        var buffer = new byte[256];
        while (await session.Streams.Input.ReadAsync(buffer, cancellation) is > 0 and var length)
        {
            var keys = Encoding.Latin1.GetString(buffer, 0, length);
            await _changes.Writer.WriteAsync(() => _screen.Press(keys), cancellation);
        }
    }
}
