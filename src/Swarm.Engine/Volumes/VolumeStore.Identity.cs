using System.Text;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Linux;

namespace Swarm.Engine.Volumes;

/// <summary>Checks that the data of services is really there.</summary>
public sealed partial class VolumeStore
{
    public VolumeLedger Ledger { get; }

    /// <summary>The first copy of some data lends it its id, so volumes of earlier versions have an identity without a write.</summary>
    public static (string Id, long Generation) DataOf(VolumeRecord volume) => (volume.DataId ?? CopyIdOf(volume), volume.Generation ?? 1);

    public static bool IsDamaged(string folder) => File.Exists(Path.Combine(folder, RecordName)) && ReadRecord(folder) is null;

    /// <summary>Returns the names of the volumes on which tasks have run, and whose data is not there.</summary>
    public List<string> Missing() => [.. Ledger.Current.Expected.Keys.Where(name => AbsenceOf(name) is not null)];

    /// <summary>Returns why the data of a volume is not there, or <c>null</c> if it is, or if the volume may be created.</summary>
    /// <param name="copyId">The copy that the managers have recorded, or empty.</param>
    public string? AbsenceOf(string name, string copyId = "")
    {
        lock (_lock)
        {
            var expected = Ledger.Current.Expected.GetValueOrDefault(name);
            if ((copyId.Length > 0 ? copyId : expected?.CopyId) is not { } wanted)
            {
                return null;
            }

            return ProblemOf(name, wanted, expected?.Directory ?? "") is { } problem
                ? $"the data of volume {name} is missing: {problem}"
                : null;
        }
    }

    /// <exception cref="EngineException">409: the data is not there.</exception>
    public void RequireData(string name, string copyId = "")
    {
        if (AbsenceOf(name, copyId) is { } absence)
        {
            throw EngineException.Conflict(absence);
        }
    }

    /// <summary>Remembers a volume as it is now, unless its data is missing already.</summary>
    public void Expect(string name)
    {
        lock (_lock)
        {
            if (AbsenceOf(name) is null && Find(name) is { Options.Count: 0 } volume)
            {
                var known = Ledger.Current.Expected.GetValueOrDefault(name)?.Directory ?? "";
                var directory = HasFiles(DataPath(name)) ? DirectoryOf(DataPath(name)) : known;
                Ledger.Expect(name, new ExpectedCopy(CopyIdOf(volume), directory, Encoding.UTF8.GetString(Encode(volume))));
            }
        }
    }

    /// <summary>Gives a volume the identity of the backup with which it was filled.</summary>
    public void MarkRestored(string name, string dataId)
    {
        lock (_lock)
        {
            var record = Get(name) with { DataId = dataId, Generation = 0 };
            WriteRecord(Path.Combine(_root, name), record);
            _volumes = _volumes.SetItem(name, record);
        }
    }

    public static bool HasFiles(string data) =>
        Directory.Exists(data) && Directory.EnumerateFileSystemEntries(data).Any(entry => Path.GetFileName(entry) != "lost+found");

    /// <summary>Tells a mount point from the disk that belongs on it. The number of a device may change with each boot.</summary>
    private static string DirectoryOf(string data)
    {
        using var folder = DirectoryCalls.OpenRoot(data);
        var stat = DirectoryCalls.StatOf(folder);
        return $"{stat.Inode} {stat.Born.Seconds}.{stat.Born.Nanoseconds}";
    }

    private string? ProblemOf(string name, string copyId, string directory)
    {
        var (folder, data) = (Path.Combine(_root, name), DataPath(name));
        try
        {
            var record = Reload(name);
            return record switch
            {
                null when IsDamaged(folder) => $"{Path.Combine(folder, RecordName)} is damaged",
                _ when record is null || !Directory.Exists(data) => $"there is no volume in {folder}",
                _ when CopyIdOf(record) != copyId => $"{data} is another volume with the same name",
                _ when directory.Length > 0 && !HasFiles(data) && DirectoryOf(data) != directory =>
                    $"{data} is empty, and not the directory that had the files",
                _ => null,
            };
        }
        catch (IOException e)
        {
            return e.Message;
        }
    }

    /// <summary>Replaces a damaged record by its spare, if the data is in the very directory that the ledger knows.</summary>
    private void RestoreRecord(string name)
    {
        var (data, path) = (DataPath(name), Path.Combine(_root, name, RecordName));
        if (Ledger.Current.Expected.GetValueOrDefault(name) is not { Spare: { } spare } expected || !IsDamaged(Path.Combine(_root, name)))
        {
            return;
        }

        try
        {
            if (DirectoryOf(data) == expected.Directory)
            {
                DamagedFile.Replace(path, Encoding.UTF8.GetBytes(spare));
            }
        }
        catch (IOException)
        {
            // The record stays damaged, and is reported as such.
        }
    }

    /// <summary>Reads the record of a volume, whose disk may have been mounted since the daemon's start.</summary>
    private VolumeRecord? Reload(string name)
    {
        if (ReadRecord(Path.Combine(_root, name)) is not { } record || record.Name != name)
        {
            return null;
        }

        _volumes = _volumes.SetItem(name, record);
        return record;
    }
}
