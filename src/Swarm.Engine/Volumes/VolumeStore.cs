using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Swarm.Engine.Configuration;
using Swarm.Engine.Containers.Wire;
using Swarm.Images;
using Swarm.Images.Archives;
using Swarm.Images.Events;
using Swarm.Images.Layers;
using Swarm.Linux;

namespace Swarm.Engine.Volumes;

/// <summary>
/// The local volumes: DataRoot/volumes/NAME/{volume.json, _data}. A directory is a volume if its volume.json has its name.
/// Any other may hold the data of someone else, and is left alone.
/// </summary>
public sealed partial class VolumeStore
{
    private const string RecordName = "volume.json",
        DataName = "_data";

    /// <summary>Maximum length of a volume name (limit of most file systems), and length of truncated names in error messages.</summary>
    private const int MaxNameLength = 255,
        TruncatedNameLength = 32;
    private const UnixFileMode DataMode =
        UnixFileMode.UserRead
        | UnixFileMode.UserWrite
        | UnixFileMode.UserExecute
        | UnixFileMode.GroupRead
        | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead
        | UnixFileMode.OtherExecute;
    private readonly string _root;
    private readonly (uint, uint) _owner;
    private readonly TimeProvider _time;
    private readonly EventBus _events;
    private readonly Lock _lock = new();

    /// <summary>The volumes that are being exported or imported, once for each request.</summary>
    private readonly List<string> _held = [];
    private ImmutableSortedDictionary<string, VolumeRecord> _volumes = ImmutableSortedDictionary.Create<string, VolumeRecord>(
        StringComparer.Ordinal
    );

    public VolumeStore(EngineOptions options, TimeProvider time, EventBus events)
    {
        (_root, _owner, _time, _events) = (options.VolumesPath, options.Ids.Root, time, events);
        Ledger = new VolumeLedger(options.DataRoot);
        Directory.CreateDirectory(_root);
        foreach (var folder in Directory.GetDirectories(_root).Where(folder => !OwnNames.IsVolumeCopy(folder)))
        {
            if (OwnNames.IsUnfinishedVolume(folder))
            {
                DeleteFiles(folder);
            }
            else
            {
                RestoreRecord(Path.GetFileName(folder));
                Reload(Path.GetFileName(folder));
            }
        }
    }

    public IEnumerable<VolumeRecord> All => _volumes.Values;

    /// <summary>The volume of each folder that <see cref="TemporaryCopies"/> has. It can move, but cannot be removed.</summary>
    internal ConcurrentDictionary<string, string> BackupCopies { get; } = [];

    internal string Root => _root;

    public VolumeRecord? Find(string name) => _volumes.GetValueOrDefault(name);

    public string DataPath(string name) => Path.Combine(_root, name, DataName);

    public static string AnonymousName() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));

    /// <summary>Returns the volume with this name and creates it if it does not exist.</summary>
    /// <exception cref="EngineException">400: invalid name or option. 404: unknown driver. 409: unknown files have the name.</exception>
    public VolumeRecord Create(VolumeCreateRequest request, bool anonymous)
    {
        request = request with { Labels = GoNulls.Texts(request.Labels), DriverOpts = GoNulls.Texts(request.DriverOpts) };
        var name = string.IsNullOrEmpty(request.Name) ? AnonymousName() : request.Name;
        if (request.Driver is not (null or "" or "local"))
        {
            throw EngineException.NotFound($"error looking up volume plugin {request.Driver}: plugin \"{request.Driver}\" not found");
        }

        LocalVolumeOptions.Check(name, request.DriverOpts);
        if (request.ClusterVolumeSpec is { ValueKind: JsonValueKind.Object })
        {
            throw EngineException.NotImplemented("cluster volumes are not supported");
        }

        if (!NamePattern().IsMatch(name))
        {
            throw EngineException.BadRequest(
                $"create {name}: \"{name}\" includes invalid characters for a local volume name, only "
                    + "\"[a-zA-Z0-9][a-zA-Z0-9_.-]\" are allowed. If you intended to pass a host directory, use absolute path"
            );
        }

        if (name.Length > MaxNameLength)
        {
            throw EngineException.BadRequest($"create {name[..TruncatedNameLength]}...: file name too long");
        }

        lock (_lock)
        {
            if (_volumes.TryGetValue(name, out var existing))
            {
                return existing;
            }

            var record = new VolumeRecord
            {
                Name = name,
                Created = _time.GetUtcNow(),
                Anonymous = anonymous || string.IsNullOrEmpty(request.Name),
                Labels = request.Labels ?? [],
                Options = request.DriverOpts ?? [],
            };
            CreateFolder(record);
            _volumes = _volumes.Add(name, record);
            DurableFile.SyncDirectory(_root);
            _events.Publish("volume", "create", name, Driver);
            return record;
        }
    }

    /// <summary>Adds a label that a volume lacks. An anonymous volume becomes a named one, so that it outlives its container.</summary>
    public void Keep(string name, string label, string value)
    {
        lock (_lock)
        {
            if (Find(name) is { } volume && !volume.Labels.ContainsKey(label))
            {
                var kept = volume with
                {
                    Anonymous = false,
                    Labels = new(volume.Labels) { [label] = value },
                };
                WriteRecord(Path.Combine(_root, name), kept);
                _volumes = _volumes.SetItem(name, kept);
            }
        }
    }

    /// <summary>Deletes a volume. The caller ensures that no container uses it. Idempotent.</summary>
    public void Remove(string name) => TryRemove(name, static () => true);

    /// <summary>Deletes a volume unless it is in use. Idempotent.</summary>
    /// <param name="isUnused">Called while the creation of volumes is blocked.</param>
    /// <returns>False if the volume is in use.</returns>
    internal bool TryRemove(string name, Func<bool> isUnused)
    {
        lock (_lock)
        {
            if (Find(name) is not { } volume)
            {
                return true;
            }

            if (!isUnused() || _held.Contains(name) || BackupCopies.Values.Contains(name))
            {
                return false;
            }

            // The directory may have been deleted manually.
            var folder = Path.Combine(_root, name);
            var rest = Directory.Exists(folder) ? BeginRemoval(folder) : null;
            _volumes = _volumes.Remove(name);
            Ledger.ForgetUse(name);

            // An empty stand-in for missing data is not what the operator has given up.
            if (!volume.Anonymous && (Ledger.Current.Expected.GetValueOrDefault(name)?.CopyId ?? CopyIdOf(volume)) == CopyIdOf(volume))
            {
                Ledger.NoteRemoval(name, CopyIdOf(volume));
            }

            if (rest is not null)
            {
                DurableFile.SyncDirectory(_root);
                DeleteFiles(rest);
            }

            Ledger.Save();
            _events.Publish("volume", "destroy", name, Driver);
            return true;
        }
    }

    /// <summary>Deletes the copies of backups that have ended: with their daemon, or because their volume was set aside.</summary>
    internal void DeleteOldBackupCopies()
    {
        List<string> copies;
        lock (_lock)
        {
            var folders = Directory.GetDirectories(_root, $"{AsidePrefix}*").Concat(All.Select(volume => Path.Combine(_root, volume.Name)));
            copies = [.. folders.Append(_root).Where(Directory.Exists).SelectMany(Directory.GetDirectories).Where(OwnNames.IsBackupCopy)];
        }

        copies.FindAll(folder => !BackupCopies.ContainsKey(folder)).ForEach(Tree.Delete);
    }

    /// <summary>Protects a volume from removal while <paramref name="use"/> runs.</summary>
    /// <exception cref="EngineException">404: no such volume.</exception>
    internal void Hold(string name, Action use) => Hold([name], use);

    /// <inheritdoc cref="Hold(string, Action)"/>
    internal void Hold(IReadOnlyList<string> names, Action use)
    {
        lock (_lock)
        {
            _held.AddRange(names.Select(name => Get(name).Name).ToList());
        }

        try
        {
            use();
        }
        finally
        {
            lock (_lock)
            {
                foreach (var name in names)
                {
                    _held.Remove(name);
                }
            }
        }
    }

    public VolumeView View(VolumeRecord volume) =>
        new()
        {
            Name = volume.Name,
            Mountpoint = DataPath(volume.Name),
            CreatedAt = volume.Created.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ssZ", System.Globalization.CultureInfo.InvariantCulture),
            Options = volume.Options.Count > 0 ? volume.Options : null,
            Labels = volume.Anonymous && volume.Labels.Count == 0 ? AnonymousLabel : volume.Labels,
        };

    private void CreateData(string folder)
    {
        var data = Directory.CreateDirectory(Path.Combine(folder, DataName)).FullName;
        File.SetUnixFileMode(data, DataMode);
        FileOwner.Set(data, _owner);
    }

    private void WriteRecord(string folder, VolumeRecord record)
    {
        DurableFile.Write(Path.Combine(folder, RecordName), Encode(record));
        DurableFile.SyncDirectory(_root);
    }

    private static byte[] Encode(VolumeRecord record) => JsonSerializer.SerializeToUtf8Bytes(record, VolumeJson.Default.VolumeRecord);

    /// <summary>A directory whose record is damaged counts as an unknown one.</summary>
    private static VolumeRecord? ReadRecord(string folder) =>
        DamagedFile.Read(Path.Combine(folder, RecordName), VolumeJson.Default.VolumeRecord, record =>
            record is { Name: not null, Options: not null }
        );

    public VolumeRecord Get(string name) => Find(name) ?? throw EngineException.NotFound($"get {name}: no such volume");

    /// <summary>A volume with driver options may still be mounted. The files of its device are not deleted.</summary>
    private static void DeleteFiles(string folder)
    {
        var data = Path.Combine(folder, DataName);
        if (Directory.Exists(data) && OverlayMount.IsMountPoint(data))
        {
            OverlayMount.Unmount(data);
        }

        Tree.Delete(folder);
    }

    private static readonly ImmutableDictionary<string, string> Driver = ImmutableDictionary<string, string>.Empty.Add("driver", "local");
    private static readonly ImmutableDictionary<string, string> AnonymousLabel = ImmutableDictionary<string, string>.Empty.Add(
        "com.docker.volume.anonymous",
        ""
    );

    [GeneratedRegex(@"^[a-zA-Z0-9][a-zA-Z0-9_.-]+\z")]
    private static partial Regex NamePattern();
}
