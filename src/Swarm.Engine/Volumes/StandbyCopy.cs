using Swarm.Engine.Volumes.Transfer;

namespace Swarm.Engine.Volumes;

/// <summary>
/// A standby during one pass. What arrives goes into a redo log, COPY/.pass-ID/{0, 1}, and changes the files only after the pass has
/// been committed. Blocking.
/// </summary>
/// <param name="record">What the copy's record will be.</param>
/// <param name="isWhole">False before the first pass, when there is nothing to protect.</param>
internal sealed class StandbyCopy(IncomingCopy files, VolumeRecord record, string pass, bool isWhole)
{
    /// <summary>The changes from while the containers ran, and from while they were frozen.</summary>
    internal static readonly string[] Rounds = ["0", "1"];

    internal IncomingCopy Files => files;

    internal VolumeRecord Record => record;

    internal string Log => Path.Combine(files.Folder, pass);

    private string LogManifest => Path.Combine(Log, IncomingCopy.ManifestName);

    /// <summary>Describes the copy as it will be after the changes that have arrived.</summary>
    internal Stream OpenManifest() => File.Exists(LogManifest) ? File.OpenRead(LogManifest) : files.OpenManifest();

    /// <summary>Takes the changes that the source has read while its containers ran.</summary>
    internal void TakeFirst(Stream changes)
    {
        if (!isWhole)
        {
            files.Apply(changes);
            return;
        }

        Store(changes, Rounds[0]);
        using var stored = File.OpenRead(Path.Combine(Log, Rounds[0]));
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

    /// <summary>Returns a stream with a part for the manifest of each copy.</summary>
    internal static Stream OpenManifests(IReadOnlyList<StandbyCopy> copies)
    {
        var path = Path.Combine(Directory.CreateDirectory(copies[0].Log).FullName, "manifests");
        using (var all = File.Create(path))
        {
            foreach (var copy in copies)
            {
                using var manifest = copy.OpenManifest();
                StreamParts.Write(all, manifest.CopyTo);
            }
        }

        var stream = File.OpenRead(path);
        File.Delete(path);
        return stream;
    }

    /// <summary>Takes the rest of all copies, and the part that confirms the freeze. Nothing is synced, since the source waits.</summary>
    internal static void TakeLast(IReadOnlyList<StandbyCopy> copies, Stream changes)
    {
        foreach (var copy in copies)
        {
            copy.Store(StreamParts.Read(changes), Rounds[1]);
        }

        StreamParts.Read(changes).CopyTo(Stream.Null);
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
