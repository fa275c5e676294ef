using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Text;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Engine.Logs.Forwarding;

/// <summary>
/// Forwards a container's log to a driver's target without ever blocking the container. A slow or unreachable target
/// loses only lines that are rotated away in the meantime. The position is saved to a file, from which the next run or
/// daemon continues; after a crash, the lines of the last seconds may be sent twice.
/// </summary>
/// <param name="reportFailure">Called once per outage of the target, and if the position cannot be saved.</param>
internal sealed class LogForwarder(LogReader log, string positionFile, TimeProvider time, Action<Exception> reportFailure)
{
    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(100),
        MaxDelay = TimeSpan.FromSeconds(30),
        SaveInterval = TimeSpan.FromSeconds(5);

    /// <summary>Is told of every attempt that does not reach the target.</summary>
    public Action<Exception> AttemptFailed { private get; init; } = _ => { };

    /// <summary>Runs until the container has exited and all lines have been sent.</summary>
    public async Task RunAsync(ILogTarget target, CancellationToken cancellation)
    {
        var (last, count) = ReadPosition();
        var (alreadySent, saved) = (count, time.GetTimestamp());
        var start = last;
        var request = new LogRequest(Stdout: true, Stderr: true, Follow: true, Timestamps: false, Since: last, Until: null, Tail: null);
        var earlier = await CountEarlierAsync(request with { Follow = false }, cancellation);
        try
        {
            await foreach (var line in log.ReadAsync(request, cancellation))
            {
                if (earlier-- > 0 || (line.Time == start && alreadySent-- > 0))
                {
                    continue;
                }

                await SendAsync(target, line, cancellation);
                (last, count) = (line.Time, line.Time == last ? count + 1 : 1);
                if (time.GetElapsedTime(saved) >= SaveInterval)
                {
                    SavePosition(last.Value, count);
                    saved = time.GetTimestamp();
                }
            }
        }
        finally
        {
            if (last is { } reached)
            {
                SavePosition(reached, count);
            }
        }
    }

    /// <summary>Counts the requested lines before the last one that was sent. There are some only if the clock was set back.</summary>
    private async Task<long> CountEarlierAsync(LogRequest request, CancellationToken cancellation)
    {
        if (request.Since is null)
        {
            return 0;
        }

        var count = 0L;
        await foreach (var line in log.ReadAsync(request, cancellation))
        {
            if (line.Time == request.Since)
            {
                return count;
            }

            count++;
        }

        return 0;
    }

    private async Task SendAsync(ILogTarget target, LogLine line, CancellationToken cancellation)
    {
        for (var wait = InitialDelay; ; wait = Backoff.Next(wait, MaxDelay))
        {
            try
            {
                await target.SendAsync(line, cancellation);
                return;
            }
            catch (Exception e) when (e is SocketException or IOException or AuthenticationException or UnauthorizedAccessException)
            {
                AttemptFailed(e);
                if (wait == InitialDelay)
                {
                    reportFailure(e);
                }

                await Task.Delay(wait, time, cancellation);
            }
        }
    }

    /// <summary>Reads the timestamp of the last line that was sent, and the number of lines sent with that timestamp.</summary>
    private (DateTimeOffset? Time, int Count) ReadPosition()
    {
        if (!File.Exists(positionFile) || File.ReadAllText(positionFile).Split(' ') is not [var ticks, var count])
        {
            return (null, 0);
        }

        return (
            new DateTimeOffset(long.Parse(ticks, CultureInfo.InvariantCulture), TimeSpan.Zero),
            int.Parse(count, CultureInfo.InvariantCulture)
        );
    }

    private void SavePosition(DateTimeOffset reached, int count)
    {
        try
        {
            DurableFile.Write(
                positionFile,
                Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{reached.UtcTicks} {count}"))
            );
        }
        catch (IOException e)
        {
            reportFailure(e); // for example, the disk is full: lines may be sent twice
        }
    }
}
