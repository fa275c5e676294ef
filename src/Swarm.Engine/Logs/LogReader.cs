using System.Globalization;
using System.Runtime.CompilerServices;
using Swarm.Engine.Shim;
using Swarm.Linux;

namespace Swarm.Engine.Logs;

/// <summary>Reads a container's json-file log including rotated files. Follows it with notifications from the shim.</summary>
/// <param name="path">The current file. Older ones are path.1, path.2..., or path.1.gz, path.2.gz...</param>
/// <param name="bundle">Directory of the container's shim socket.</param>
public sealed class LogReader(string path, string bundle)
{
    private const int MaximumFiles = 1000,
        TailBlock = 64 * 1024;

    /// <summary>Returns the requested lines, oldest first. With Follow, continues until the container exits.</summary>
    public async IAsyncEnumerable<LogLine> ReadAsync(LogRequest request, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Connect before reading, so that lines written in between are announced.
        using var shim = request.Follow ? await ShimConnection.ConnectAsync(bundle, ShimInterest.Log, cancellation) : null;
        var (files, identity) = OpenAll();

        // The container writes meanwhile. Without fixed ends, a tail would have too many lines, and a slow reader would never finish.
        var ends = files.ConvertAll(file => RandomAccess.GetLength(file.Content));
        var skip = request.Tail is { } tail ? SkipTo(files, ends, tail) : (File: 0, Position: 0L);
        LogFileReader? current = null;
        var reading = files.LastOrDefault();
        var (last, hasBegun) = (DateTimeOffset.MinValue, request.Since is null);
        try
        {
            for (var i = skip.File; i < files.Count; i++)
            {
                current?.Dispose();
                current = new LogFileReader(files[i].Content, i == skip.File ? skip.Position : 0, request.Follow ? long.MaxValue : ends[i]);
                while (current.TryRead(out var line))
                {
                    if (IsPastEnd(line, request))
                    {
                        yield break;
                    }

                    last = line.Time;
                    if (Matches(line))
                    {
                        yield return line;
                    }
                }
            }

            for (var more = shim is not null; more; )
            {
                more = await shim!.ReadAsync(cancellation) is not null;
                LogFile? next;
                do
                {
                    // Check for rotation first: a rotated file is complete once it has been read to its end.
                    var isRotated = FileIdentity.Of(path) is { } now && now != identity;
                    while (current is not null && current.TryRead(out var line))
                    {
                        if (IsPastEnd(line, request))
                        {
                            yield break;
                        }

                        last = line.Time;
                        if (Matches(line))
                        {
                            yield return line;
                        }
                    }

                    next = isRotated ? OpenAfter(identity, reading, last) : null;
                    if (next is not null)
                    {
                        current?.Dispose();
                        (current, identity, reading) = (new LogFileReader(next.Content, 0), next.Identity, next);
                    }
                } while (next is not null);
            }
        }
        finally
        {
            current?.Dispose();
            files.ForEach(f => f.Dispose());
        }

        // As in Docker, Since selects only the first line. Later ones have earlier times if the clock was set back.
        bool Matches(LogLine line)
        {
            hasBegun |= line.Time >= request.Since;
            return hasBegun && (line.IsStderr ? request.Stderr : request.Stdout);
        }
    }

    private static bool IsPastEnd(LogLine line, LogRequest request) => request.Until is not null && line.Time > request.Until;

    /// <summary>
    /// Opens all files and returns them oldest first. Opens the newest first, so that a file rotated in the meantime is
    /// found twice and skipped, not missed.
    /// </summary>
    private (List<LogFile> Files, FileIdentity? Newest) OpenAll()
    {
        List<LogFile> files = [];
        HashSet<FileIdentity> seen = [];
        for (int number = 0, missing = 0; number < MaximumFiles && missing < 2; number++)
        {
            // During a rotation, one number is briefly unused.
            var file = LogFile.Open(number == 0 ? path : path + "." + number.ToString(CultureInfo.InvariantCulture));
            missing = file is null && number > 0 ? missing + 1 : 0;
            if (file is not null && seen.Add(file.Identity))
            {
                files.Insert(0, file);
            }
            else
            {
                file?.Dispose();
            }
        }

        return (files, files is [.., var newest] && newest.Path == path ? newest.Identity : null);
    }

    /// <summary>
    /// Returns the file that follows one that has been read to its end. If that one has been compressed, it is known by the time of its
    /// first line. Only if it has been deleted, the order of the timestamps determines where to continue.
    /// </summary>
    /// <param name="last">Timestamp of the last line that was read.</param>
    /// <returns><c>null</c> if there is no later file yet.</returns>
    private LogFile? OpenAfter(FileIdentity? read, LogFile? reading, DateTimeOffset last)
    {
        var (files, _) = OpenAll();
        var next = files.FindIndex(file => file.Identity == read) + 1;
        if (next == 0 && reading is not null)
        {
            var first = FirstTimestamp(reading);
            next = files.FindLastIndex(file => FirstTimestamp(file) == first) + 1;
        }

        if (next == 0)
        {
            for (next = files.Count; next > 0 && FirstTimestamp(files[next - 1]) > last; next--) { }
        }

        for (var i = 0; i < files.Count; i++)
        {
            if (i != next)
            {
                files[i].Dispose();
            }
        }

        return next < files.Count ? files[next] : null;
    }

    /// <summary>Returns the timestamp of the first line; the maximum value for an empty file.</summary>
    private static DateTimeOffset FirstTimestamp(LogFile file)
    {
        var reader = new LogFileReader(file.Content, 0); // not disposed: the file belongs to the caller
        return reader.TryRead(out var line) ? line.Time : DateTimeOffset.MaxValue;
    }

    /// <summary>Returns the start of the last <paramref name="lines"/> lines by searching backwards.</summary>
    private static (int File, long Position) SkipTo(List<LogFile> files, List<long> ends, int lines)
    {
        var block = new byte[TailBlock];
        var found = 0L;
        for (var i = files.Count - 1; i >= 0; i--)
        {
            var end = ends[i];
            while (end > 0)
            {
                var size = (int)Math.Min(TailBlock, end);
                var count = RandomAccess.Read(files[i].Content, block.AsSpan(0, size), end - size);
                for (var k = count - 1; k >= 0; k--)
                {
                    // Each line ends with a line break, so the wanted lines start after one more line break.
                    if (block[k] == '\n' && ++found > lines)
                    {
                        return (i, end - size + k + 1);
                    }
                }

                end -= size;
            }
        }

        return (0, 0);
    }
}
