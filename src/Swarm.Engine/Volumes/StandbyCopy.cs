using System.Buffers.Binary;
using Swarm.Engine.Volumes.Transfer;

namespace Swarm.Engine.Volumes;

/// <summary>
/// A standby during one pass. What arrives goes into a redo log, COPY/.pass-ID/ROUND, and changes the files only after the pass has
/// been committed. Blocking.
/// </summary>
/// <param name="record">What the copy's record will be.</param>
/// <param name="isWhole">False before the first pass, when there is nothing to protect.</param>
public sealed class StandbyCopy(IncomingCopy files, VolumeRecord record, string pass, bool isWhole)
{
    /// <summary>What a comparison has found, and the changes from while the containers ran and from while they were frozen.</summary>
    private const string Compared = "compared",
        Running = "0",
        Frozen = "1";

    internal static readonly string[] Rounds = [Compared, Running, Frozen];

    public IncomingCopy Files => files;

    public VolumeRecord Record => record;

    public bool IsWhole => isWhole;

    internal string Log => Path.Combine(files.Folder, pass);

    private string LogManifest => Path.Combine(Log, IncomingCopy.ManifestName);

    /// <summary>Describes the copy as it will be after the changes that have arrived.</summary>
    public Stream OpenManifest() => File.Exists(LogManifest) ? File.OpenRead(LogManifest) : files.OpenManifest();

    /// <summary>Describes the copy by its content. The stored manifest stays, so that a damaged copy is still refused.</summary>
    public Stream Scan(CancellationToken cancellation) => Spool(output => TreeSender.Scan(files.DataPath, output, cancellation));

    /// <summary>Takes the source's response to a <see cref="Scan"/>.</summary>
    public void TakeCompared(Stream changes) => Take(changes, Compared);

    /// <summary>Takes the changes that the source has read while its containers ran.</summary>
    public void TakeFirst(Stream changes) => Take(changes, Running);

    /// <summary>Returns a stream with a part for the manifest of each copy.</summary>
    public static Stream OpenManifests(IReadOnlyList<StandbyCopy> copies) =>
        copies[0]
            .Spool(all =>
            {
                foreach (var copy in copies)
                {
                    using var manifest = copy.OpenManifest();
                    StreamParts.Write(all, manifest.CopyTo);
                }
            });

    /// <summary>Takes the rest of all copies, and the part that confirms the freeze. Nothing is synced, since the source waits.</summary>
    /// <returns>The length of the freeze, or <c>null</c> from a node of 1.4.</returns>
    public static TimeSpan? TakeLast(IReadOnlyList<StandbyCopy> copies, Stream changes)
    {
        foreach (var copy in copies)
        {
            copy.Store(StreamParts.Read(changes), Frozen);
        }

        var confirmation = StreamParts.Read(changes);
        Span<byte> ticks = stackalloc byte[sizeof(long)];
        var hasLength = confirmation.ReadAtLeast(ticks, ticks.Length, throwOnEndOfStream: false) == ticks.Length;
        confirmation.CopyTo(Stream.Null);
        return hasLength ? new TimeSpan(BinaryPrimitives.ReadInt64LittleEndian(ticks)) : null;
    }

    private void Take(Stream changes, string round)
    {
        if (!isWhole)
        {
            files.Apply(changes);
            return;
        }

        Store(changes, round);
        using var stored = File.OpenRead(Path.Combine(Log, round));

        // The caller may still have the manifest of an earlier round open.
        File.Delete(LogManifest);
        using var output = File.Create(LogManifest);
        var (reader, manifest) = (new TreeReader(stored), new TreeWriter(output));
        while (reader.ReadEntry() is { } entry)
        {
            manifest.Write(entry);
            while (reader.ReadBlock(out _) is { } block)
            {
                manifest.Write(block, []);
            }
        }

        manifest.Finish();
    }

    /// <summary>Returns what was written, from a file that is already deleted.</summary>
    private FileStream Spool(Action<Stream> write)
    {
        var path = Path.Combine(Directory.CreateDirectory(Log).FullName, "manifests");
        using (var output = File.Create(path))
        {
            write(output);
        }

        var stream = File.OpenRead(path);
        File.Delete(path);
        return stream;
    }

    private void Store(Stream changes, string round)
    {
        Directory.CreateDirectory(Log);
        using var file = File.Create(Path.Combine(Log, round));
        var (reserve, buffer) = (files.NewReserve(), new byte[64 << 10]);
        while (changes.Read(buffer) is > 0 and var length)
        {
            reserve.Take(length);
            file.Write(buffer, 0, length);
        }
    }
}
