using System.Collections.Immutable;
using System.Text.Json;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Engine.Volumes;

/// <summary>
/// What a node remembers about the volumes of services. The file lies outside the directory of the volumes, so that it tells a disk
/// that is not mounted from a volume that was removed. Thread-safe.
/// </summary>
public sealed class VolumeLedger
{
    private static readonly int MaxRemoved = Thresholds.Current.RemovedVolumeCopies;

    private readonly string _path;
    private readonly Lock _saving = new();
    private LedgerRecord _record;
    private LedgerRecord _saved;
    private volatile Func<bool> _hasLeader = () => false;

    internal VolumeLedger(string dataRoot)
    {
        _path = Path.Combine(dataRoot, "service-volumes.json");
        _record = _saved = Load(_path);
    }

    public LedgerRecord Current => _record;

    /// <summary>Whether the node is a member whose list of services may be old, because no leader keeps it current.</summary>
    public bool IsInDoubt => _record.IsMember && !_hasLeader();

    public bool HasLeft => _record is { IsMember: false, Services: not null };

    public void Follow(Func<bool> hasLeader) => _hasLeader = hasLeader;

    public void NoteUse(IEnumerable<string> names) => Change(record => record with { Used = (record.Used ?? []).Union(names) });

    internal void ForgetUse(string name) => Change(record => record with { Used = record.Used?.Remove(name) });

    /// <param name="services">A service for the name of each volume that one has.</param>
    public void SetServices(ImmutableDictionary<string, string> services) =>
        Change(record =>
            record is { IsMember: true, Services: { } old } && old.Count == services.Count && old.All(services.Contains)
                ? record
                : record with
                {
                    IsMember = true,
                    Services = services,
                }
        );

    /// <summary>Prunes go on sparing the volumes of the former cluster.</summary>
    public void Leave() => Change(record => record with { IsMember = false });

    internal void Expect(string name, ExpectedCopy copy) =>
        Change(record => record with { Expected = record.Expected.SetItem(name, copy) });

    public void Forget(string name) => Change(record => record with { Expected = record.Expected.Remove(name) });

    internal void NoteRemoval(string name, string copyId)
    {
        Forget(name);
        Change(record =>
            record.Services is null ? record : record with { Removed = [.. record.Removed.Append(copyId).TakeLast(MaxRemoved)] }
        );
    }

    /// <summary>Writes the file if something has changed. On a full disk, a later call does.</summary>
    public void Save()
    {
        lock (_saving)
        {
            var now = _record;
            try
            {
                if (now != _saved)
                {
                    DurableFile.Write(_path, JsonSerializer.SerializeToUtf8Bytes(now, VolumeJson.Default.LedgerRecord));
                    _saved = now;
                }
            }
            catch (IOException e) when (LinuxError.IsNoSpace(e))
            {
                // The disk's own condition reports it. Removing and moving volumes must work, since that makes room.
            }
        }
    }

    private static LedgerRecord Load(string path) =>
        DamagedFile.ReadOrKeep(path, VolumeJson.Default.LedgerRecord, record => record is { Expected: not null, Removed.IsDefault: false })
        ?? new LedgerRecord(false, null, ImmutableDictionary<string, ExpectedCopy>.Empty, []);

    private void Change(Func<LedgerRecord, LedgerRecord> change) => ImmutableInterlocked.Update(ref _record, change);
}

/// <param name="Services">The service of each volume by its name, or <c>null</c> if no leader has ever named them.</param>
/// <param name="Expected">The copies on which tasks have run, by the names of their volumes.</param>
/// <param name="Removed">The ids of the copies that operators have removed, oldest first.</param>
/// <param name="Used">The existing volumes that a task has ever mounted.</param>
public sealed record LedgerRecord(
    bool IsMember,
    ImmutableDictionary<string, string>? Services,
    ImmutableDictionary<string, ExpectedCopy> Expected,
    ImmutableArray<string> Removed,
    ImmutableHashSet<string>? Used = null
);

/// <param name="Directory">Identifies the data directory in which files were last seen. Empty if none ever were.</param>
/// <param name="Spare">The text of the volume's record.</param>
public sealed record ExpectedCopy(string CopyId, string Directory, string? Spare = null);
