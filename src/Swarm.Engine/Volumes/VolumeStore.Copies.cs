using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Swarm.Images;
using Swarm.Linux;

namespace Swarm.Engine.Volumes;

/// <summary>A directory that has the data of a volume, or is getting it.</summary>
/// <param name="Record"><c>null</c> unless the copy is whole.</param>
/// <param name="IsLive">Whether containers get this copy by the volume's name.</param>
public sealed record StoredCopy(string Id, VolumeRecord? Record, string DataPath, bool IsLive, bool IsSetAside)
{
    internal string Folder => Path.GetDirectoryName(DataPath)!;

    public bool IsEmpty => !VolumeStore.HasFiles(DataPath);

    /// <summary>Returns the bytes on disk, and when a file was last written. Blocking.</summary>
    public static (long Size, DateTimeOffset ModifiedAt) Measure(string dataPath, CancellationToken cancellation) =>
        Transfer.TreeWalk.Measure(dataPath, cancellation);
}

/// <summary>
/// The copies that no container can mount: DataRoot/volumes/.incoming-ID and .aside-ID, each laid out like a volume. A copy changes
/// its state by one rename, which also works on a full disk.
/// </summary>
public sealed partial class VolumeStore
{
    /// <summary>The status of a call that a later switch has overtaken.</summary>
    public const int LateCall = 412;

    private const string IncomingPrefix = ".incoming-",
        AsidePrefix = ".aside-";
    private const int CopyIdLength = 24;

    private readonly ConcurrentDictionary<string, long> _uses = new(StringComparer.Ordinal);

    /// <summary>Returns a number that grows whenever a container starts with the volume, or files are copied to or from it.</summary>
    public long UsesOf(string name) => _uses.GetOrAdd(name, 0);

    /// <summary>Only volumes that were asked for are counted, so that anonymous ones leave nothing behind.</summary>
    internal void CountUse(string name)
    {
        if (_uses.ContainsKey(name))
        {
            _uses.AddOrUpdate(name, 1, static (_, uses) => uses + 1);
        }
    }

    /// <summary>Returns the named volumes and all other copies, at one moment.</summary>
    public IReadOnlyList<StoredCopy> Copies()
    {
        lock (_lock)
        {
            var folders = Directory.Exists(_root) ? Directory.GetDirectories(_root) : [];
            foreach (var name in folders.Select(folder => Path.GetFileName(folder)).Where(name => name[0] != '.' && Find(name) is null))
            {
                Reload(name);
            }

            var live = All.Where(volume => !volume.Anonymous)
                .Select(volume => new StoredCopy(CopyIdOf(volume), volume, DataPath(volume.Name), true, false));
            return [.. live, .. folders.Where(folder => OwnNames.IsVolumeCopy(folder) && !IsDamaged(folder)).Select(ReadCopy)];
        }
    }

    /// <summary>Makes a whole copy the live one of its volume, and sets the previous one aside. Idempotent.</summary>
    /// <param name="ensureIdle">Throws if a container runs with the named volume. Called while the creation of volumes is blocked.</param>
    /// <param name="data">The identity that the copy gets, unless it is live with a later one.</param>
    /// <exception cref="EngineException">
    /// 404: there is no such copy. 409: the previous one is in use, or unknown. 412: the copy has had this generation already, and was set
    /// aside since.
    /// </exception>
    public void Install(string copyId, (string Id, long Generation)? data, Action<string> ensureIdle)
    {
        Settle(copyId);
        lock (_lock)
        {
            if (FindCopy(copyId) is not { Record: { } record } copy)
            {
                throw EngineException.NotFound($"the node has no whole copy {copyId}");
            }

            if (!copy.IsLive)
            {
                RefuseLateCall(data?.Generation - 1, record);
                record = Activate(copy, record, ensureIdle);
            }

            // The generation is written last, so a copy that has it and is not live was set aside, and not just interrupted.
            DurableFile.SyncDirectory(_root);
            if (data?.Generation > DataOf(record).Generation)
            {
                record = Identify(Path.Combine(_root, record.Name), record, copyId, data.Value);
                _volumes = _volumes.SetItem(record.Name, record);
            }

            Ledger.Forget(record.Name);
            Ledger.Save();
        }
    }

    /// <summary>Takes its name from a live copy, and keeps its files. Idempotent.</summary>
    /// <param name="ensureIdle">Throws if a container runs with the named volume. Called while the creation of volumes is blocked.</param>
    /// <inheritdoc cref="RefuseLateCall"/>
    public void SetAside(string copyId, long? known, Action<string> ensureIdle)
    {
        lock (_lock)
        {
            if (FindCopy(copyId) is { IsLive: true, Record: { } record })
            {
                RefuseLateCall(known, record);
                SetAside(record, ensureIdle);
            }

            DurableFile.SyncDirectory(_root);
        }
    }

    /// <summary>Deletes a copy that is not live. If this is interrupted, the rest counts as an incoming copy. Idempotent.</summary>
    public void Discard(string copyId) => Discard(copyId, known: null);

    /// <inheritdoc cref="RefuseLateCall"/>
    public void Discard(string copyId, long? known)
    {
        string folder;
        lock (_lock)
        {
            if (FindCopy(copyId) is not { IsLive: false } copy)
            {
                return;
            }

            RefuseLateCall(known, copy.Record);
            folder = copy.Folder;
            File.Delete(Path.Combine(folder, RecordName));
            File.Delete(Path.Combine(folder, IncomingCopy.ManifestName));
            DurableFile.SyncDirectory(folder);
        }

        DeleteFiles(folder);
    }

    /// <summary>Returns the incoming copy with this id, which is created if need be, or <c>null</c> if the copy is whole already.</summary>
    /// <exception cref="EngineException">400: the id or the name is invalid. 409: unknown files have the name.</exception>
    public IncomingCopy? OpenIncoming(string copyId, string name, IReadOnlyDictionary<string, string> labels)
    {
        CheckCopy(copyId, name);
        if (FindCopy(copyId)?.Record is not null)
        {
            return null;
        }

        // A move that cannot end must fail before it stops the tasks.
        lock (_lock)
        {
            RefuseUnknownData(name);
        }

        var folder = Path.Combine(_root, IncomingPrefix + copyId);
        if (!Directory.Exists(Path.Combine(folder, DataName)))
        {
            CreateData(folder);
        }

        var record = new VolumeRecord
        {
            Name = name,
            Created = _time.GetUtcNow(),
            Labels = new(labels),
            CopyId = copyId,
        };
        return new IncomingCopy(name, Path.Combine(folder, DataName), () => WriteRecord(folder, record));
    }

    /// <summary>Lets a copy that does not exist yet begin with the files of one that was set aside.</summary>
    /// <param name="staysWhole">Whether the new copy is a standby, which only whole passes change.</param>
    public void Reuse(string baseId, string copyId, string name, bool staysWhole)
    {
        CheckCopy(copyId, name);
        if (baseId.Length == 0 || FindCopy(copyId) is not null)
        {
            return;
        }

        Settle(baseId);
        lock (_lock)
        {
            if (FindCopy(baseId) is not { IsSetAside: true } old || old.Record!.Name != name)
            {
                return;
            }

            if (!staysWhole)
            {
                File.Delete(Path.Combine(old.Folder, RecordName));
                DurableFile.SyncDirectory(old.Folder);
            }

            Directory.Move(old.Folder, Path.Combine(_root, (staysWhole ? AsidePrefix : IncomingPrefix) + copyId));
            DurableFile.SyncDirectory(_root);
        }
    }

    public static bool IsId(string text) => text.Length == CopyIdLength && text.All(char.IsAsciiHexDigitLower);

    private static void CheckCopy(string copyId, string name)
    {
        if (!IsId(copyId) || name.Length > MaxNameLength || !NamePattern().IsMatch(name))
        {
            throw EngineException.BadRequest($"\"{name}\" is not a valid name of a volume, or \"{copyId}\" is no id of a copy");
        }
    }

    /// <param name="known">The latest generation that the caller knows, if it names one.</param>
    /// <exception cref="EngineException">412: a switch has given the copy a later generation.</exception>
    private static void RefuseLateCall(long? known, VolumeRecord? record)
    {
        if (record is not null && known < DataOf(record).Generation)
        {
            throw new EngineException(LateCall, $"volume {record.Name} has switched to copy {CopyIdOf(record)} since the request was made");
        }
    }

    private static string CopyIdOf(VolumeRecord volume) =>
        volume.CopyId
        ?? Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{volume.Name} {volume.Created.UtcTicks}")))[..CopyIdLength];

    private static StoredCopy ReadCopy(string folder)
    {
        var record = ReadRecord(folder);
        return new StoredCopy(
            folder[^CopyIdLength..],
            record,
            Path.Combine(folder, DataName),
            false,
            record is not null && Path.GetFileName(folder).StartsWith(AsidePrefix, StringComparison.Ordinal)
        );
    }

    private StoredCopy? FindCopy(string id) => Copies().FirstOrDefault(copy => copy.Id == id);

    /// <summary>Gives a copy the name of its volume, and returns its record.</summary>
    private VolumeRecord Activate(StoredCopy copy, VolumeRecord record, Action<string> ensureIdle)
    {
        if (CopyIdOf(record) != copy.Id)
        {
            record = Identify(copy.Folder, record, copy.Id, DataOf(record));
        }

        if (Find(record.Name) is { } previous)
        {
            SetAside(previous, ensureIdle);
        }

        RefuseUnknownData(record.Name);
        DeleteFiles(Path.Combine(_root, record.Name));
        File.Delete(Path.Combine(copy.Folder, IncomingCopy.ManifestName));
        DurableFile.SyncDirectory(copy.Folder);
        Directory.Move(copy.Folder, Path.Combine(_root, record.Name));
        _volumes = _volumes.SetItem(record.Name, record);
        _events.Publish("volume", "create", record.Name, Driver);
        return record;
    }

    private VolumeRecord Identify(string folder, VolumeRecord record, string copyId, (string Id, long Generation) data)
    {
        record = record with { CopyId = copyId, DataId = data.Id, Generation = data.Generation, TakenAt = null };
        WriteRecord(folder, record);
        return record;
    }

    private void SetAside(VolumeRecord volume, Action<string> ensureIdle)
    {
        ensureIdle(volume.Name);
        if (_held.Contains(volume.Name))
        {
            throw EngineException.Conflict($"volume {volume.Name} is in use by an export or import");
        }

        // The directory may have been deleted manually.
        if (Path.Combine(_root, volume.Name) is var folder && Directory.Exists(folder))
        {
            Directory.Move(folder, Path.Combine(_root, AsidePrefix + CopyIdOf(volume)));
        }

        _volumes = _volumes.Remove(volume.Name);
        Ledger.Forget(volume.Name);
        Ledger.Save();
        _events.Publish("volume", "destroy", volume.Name, Driver);
    }

    /// <summary>Writes what the owner of a manifest lacks of a volume. Blocking.</summary>
    /// <param name="isFinal">Whether no pass follows. Otherwise the caller must know that no write is in progress.</param>
    public void Send(string name, Stream manifest, Stream changes, bool isFinal, CancellationToken cancellation) =>
        Send(name, manifest, changes, () => !isFinal, cancellation);

    /// <param name="tryAwaitWrites">See <see cref="Transfer.TreeSender.Send"/>.</param>
    internal void Send(
        string name,
        Stream manifest,
        Stream changes,
        Func<bool> tryAwaitWrites,
        CancellationToken cancellation,
        Transfer.BlockMemory? memory = null
    )
    {
        var writer = new Transfer.TreeWriter(changes);
        Hold(name, () => Transfer.TreeSender.Send(DataPath(name), manifest, writer, tryAwaitWrites, memory, cancellation));
        writer.Finish();
    }
}
