using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Linux;

namespace Swarm.Engine.Volumes;

/// <summary>
/// A standby is a copy that is set aside, and has a manifest. The empty file DataRoot/volumes/.pass-ID commits the redo logs with that
/// name in all copies of a pass at once. Applying a log can be repeated, and precedes every use of its copy. Blocking, and for one
/// caller for each copy.
/// </summary>
public sealed partial class VolumeStore
{
    /// <summary>Begins a pass. It must end with <see cref="Settle"/> for each copy, whether it was committed or not.</summary>
    /// <param name="records">What the record of each copy will be.</param>
    /// <exception cref="EngineException">409: a copy is in use, or has later data than the source.</exception>
    public List<StandbyCopy> OpenStandby(IEnumerable<VolumeRecord> records)
    {
        var pass = $".pass-{Guid.NewGuid():N}";
        return [.. records.Select(Open)];

        StandbyCopy Open(VolumeRecord record)
        {
            Settle(record.CopyId!);
            if (OpenIncoming(record.CopyId!, record.Name, record.Labels) is { } first)
            {
                return new StandbyCopy(first, record, pass, isWhole: false);
            }

            if (FindCopy(record.CopyId!) is not { IsSetAside: true } copy || DataOf(copy.Record!).Generation > record.Generation)
            {
                throw EngineException.Conflict($"the standby of volume {record.Name} is in use, or has later data than its source");
            }

            return new StandbyCopy(FilesOf(copy, record), record, pass, isWhole: true);
        }
    }

    /// <summary>Makes the logs of a pass count.</summary>
    /// <exception cref="IOException">The disk may have no room to apply them.</exception>
    public void Commit(IReadOnlyList<StandbyCopy> copies)
    {
        copies[0].Files.NewReserve().Take(copies.Sum(copy => new DirectoryInfo(copy.Log).GetFiles().Sum(file => file.Length)));
        foreach (var copy in copies)
        {
            File.WriteAllBytes(Path.Combine(copy.Log, RecordName), Encode(copy.Record));
        }

        using (var root = DirectoryCalls.OpenRoot(_root))
        {
            DirectoryCalls.SyncFileSystem(root);
        }

        File.Create(CommitOf(copies[0].Log)).Dispose();
        DurableFile.SyncDirectory(_root);
    }

    /// <summary>Applies the log of a copy if it was committed, and deletes it. Idempotent.</summary>
    public void Settle(string copyId)
    {
        if (
            FindCopy(copyId) is not { IsLive: false } copy
            || Directory.GetDirectories(copy.Folder).FirstOrDefault(OwnNames.IsStandbyCommit) is not { } log
        )
        {
            return;
        }

        var (pass, folder) = (Path.GetFileName(log), copy.Folder);
        if (File.Exists(CommitOf(log)) && ReadRecord(log) is { } record)
        {
            Apply(log, FilesOf(copy, record));
            WriteRecord(folder, record);
            folder = Path.Combine(_root, AsidePrefix + copyId);
            lock (_lock)
            {
                if (folder != copy.Folder)
                {
                    Directory.Move(copy.Folder, folder);
                    DurableFile.SyncDirectory(_root);
                }
            }
        }

        Tree.Delete(Path.Combine(folder, pass));
        lock (_lock)
        {
            if (!Copies().Any(other => Directory.Exists(Path.Combine(other.Folder, pass))))
            {
                File.Delete(CommitOf(log));
            }
        }
    }

    /// <summary>Compares a standby that has been settled with what its source has described.</summary>
    public void Verify(StandbyCopy standby, CancellationToken cancellation) =>
        FilesOf(FindCopy(standby.Record.CopyId!)!, standby.Record).Verify(cancellation);

    /// <summary>Returns how a standby differs from its manifest. It only reads, and finds nothing while a pass changes the copy.</summary>
    public static string DamageOf(StoredCopy copy, CancellationToken cancellation)
    {
        var path = Path.Combine(copy.Folder, IncomingCopy.ManifestName);
        if (!copy.IsSetAside || !File.Exists(path))
        {
            return "";
        }

        var written = File.GetLastWriteTimeUtc(path);
        try
        {
            using var root = DirectoryCalls.OpenRoot(copy.DataPath);
            using var manifest = File.OpenRead(path);
            Transfer.TreeReceiver.Verify(root, manifest, cancellation);
            return "";
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // A pass deletes the manifest before its first change.
            return File.GetLastWriteTimeUtc(path) == written ? e.Message : "";
        }
    }

    private static void Apply(string log, IncomingCopy files)
    {
        foreach (var round in StandbyCopy.Rounds.Select(name => Path.Combine(log, name)).Where(File.Exists))
        {
            using (var changes = File.OpenRead(round))
            {
                files.Apply(changes);
            }

            // An earlier round must not be repeated over a later one.
            File.Delete(round);
            DurableFile.SyncDirectory(log);
        }
    }

    private IncomingCopy FilesOf(StoredCopy copy, VolumeRecord record) =>
        new(record.Name, copy.DataPath, () => WriteRecord(copy.Folder, record));

    private string CommitOf(string log) => Path.Combine(_root, Path.GetFileName(log));
}
