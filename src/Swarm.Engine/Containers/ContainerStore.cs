using System.Text.Json;
using Swarm.Engine.Configuration;
using Swarm.Engine.Records;
using Swarm.Engine.Shim;
using Swarm.Images.UserNamespaces;
using Swarm.Linux;

namespace Swarm.Engine.Containers;

/// <summary>
/// Stores containers in DataRoot/containers/ID/{config.json, state.json, exit, hosts, hostname, resolv.conf,
/// ID-json.log}. A container exists from the rename of .creating-ID to ID until the rename of ID to .removing-ID. The
/// next start of the daemon removes folders with these prefixes.
/// </summary>
internal sealed class ContainerStore
{
    private const string ConfigName = "config.json",
        SpareName = "record.json",
        StateName = "state.json",
        ExitName = "exit",
        VolumesToo = "volumes-too";
    private const string LocalLogs = "local-logs";
    private const string Creating = ".creating-",
        Removing = ".removing-";
    private const UnixFileMode PrivateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private readonly string _root;
    private readonly string _bundles;
    private readonly IdMap _ids;

    public ContainerStore(EngineOptions options)
    {
        (_root, _bundles, _ids) = (options.ContainersPath, options.BundlesPath, options.Ids);
        Directory.CreateDirectory(_root, PrivateMode | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute);
    }

    public string Folder(string id) => Path.Combine(_root, id);

    /// <summary>Returns the folder of a container's or exec's shim, which is lost with a reboot.</summary>
    public string Bundle(string id) => Path.Combine(_bundles, id);

    /// <summary>Returns the path at which the shim records the exit of a run.</summary>
    public string ExitFile(string id) => Path.Combine(Folder(id), ExitName);

    /// <summary>Returns the exit of the last run, or `null` if none is recorded.</summary>
    public ExitRecord? ReadExit(string id)
    {
        // The shim falls back to its bundle if the disk is full.
        var file = new[] { ExitFile(id), Path.Combine(Bundle(id), ShimLoop.ExitName) }.FirstOrDefault(File.Exists);
        try
        {
            return file is null ? null : ExitRecord.Parse(File.ReadAllBytes(file));
        }
        catch (Exception e) when (e is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            DamagedFile.Keep(file!);
            return null;
        }
    }

    /// <summary>
    /// Removes the bundles of execs and of removed containers, except those whose shim still listens and cleans up
    /// itself.
    /// </summary>
    /// <param name="isOrphan">Returns whether no container has the id.</param>
    public void RemoveBundles(Func<string, bool> isOrphan)
    {
        foreach (var bundle in Directory.EnumerateDirectories(_bundles).Where(OwnNames.IsHash))
        {
            if (isOrphan(Path.GetFileName(bundle)) && !File.Exists(Path.Combine(bundle, ShimLoop.SocketName)))
            {
                Directory.Delete(bundle, recursive: true);
            }
        }
    }

    /// <summary>Returns the log file of a driver. For json-file it has Docker's name, which scripts rely on.</summary>
    public string LogFile(string id, string driver) =>
        driver == LogOptions.JsonFile ? Path.Combine(Folder(id), id + "-json.log") : Path.Combine(Folder(id), LocalLogs, "container.log");

    /// <summary>Like <see cref="LogFile"/>, but also creates the folder. Returns "" for the driver "none".</summary>
    public string PrepareLogFile(string id, string driver)
    {
        if (driver == LogOptions.None)
        {
            return "";
        }

        var path = LogFile(id, driver);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!, PrivateMode);
        return path;
    }

    /// <summary>
    /// Begins the creation of a container. The durable record lets the next daemon clean up after a crash.
    /// </summary>
    public void Begin(ContainerRecord record)
    {
        var folder = Path.Combine(_root, Creating + record.Id);
        Directory.CreateDirectory(folder, PrivateMode);
        if (!_ids.IsNone)
        {
            // The runtime mounts files of this folder as the container's root, which therefore needs search permission.
            FileOwner.SetGroup(folder, _ids.Root.Gid);
            File.SetUnixFileMode(folder, PrivateMode | UnixFileMode.GroupExecute);
        }

        WriteRecord(folder, record);
        DurableFile.SyncDirectory(_root);
    }

    /// <summary>Completes the creation of a container.</summary>
    public void Commit(string id)
    {
        Directory.Move(Path.Combine(_root, Creating + id), Folder(id));
        DurableFile.SyncDirectory(_root);
    }

    public void Save(ContainerRecord record)
    {
        WriteRecord(Folder(record.Id), record);
        SaveSpare(record.Id);
    }

    /// <summary>
    /// Copies the record into the bundle, if there is one. Otherwise damage to it would hide a running container from the next daemon,
    /// which would then start a second one on its volumes.
    /// </summary>
    public void SaveSpare(string id)
    {
        try
        {
            File.Copy(Path.Combine(Folder(id), ConfigName), Path.Combine(Bundle(id), SpareName), overwrite: true);
        }
        catch (IOException e) when (e is DirectoryNotFoundException or FileNotFoundException || LinuxError.IsNoSpace(e))
        {
            // The container does not run, or runs without this precaution.
        }
    }

    public void Save(string id, ContainerState state) =>
        DurableFile.Write(
            Path.Combine(Folder(id), StateName),
            JsonSerializer.SerializeToUtf8Bytes(state, RecordJson.Default.ContainerState)
        );

    /// <summary>
    /// Begins the removal of a container, which no longer exists from then on. <see cref="Forget"/> deletes the rest.
    /// Idempotent.
    /// </summary>
    public void BeginRemoval(string id, bool removeVolumes)
    {
        if (Directory.Exists(Folder(id)))
        {
            if (removeVolumes)
            {
                DurableFile.Write(Path.Combine(Folder(id), VolumesToo), []);
            }

            Directory.Move(Folder(id), Path.Combine(_root, Removing + id));
            DurableFile.SyncDirectory(_root);
        }
    }

    /// <summary>
    /// Returns whether an interrupted creation or removal also removes anonymous volumes. A creation always does.
    /// </summary>
    public bool RemovesVolumes(string id) =>
        Directory.Exists(Path.Combine(_root, Creating + id)) || File.Exists(Path.Combine(_root, Removing + id, VolumesToo));

    /// <summary>Deletes the last files of a container that is being created or removed. Idempotent.</summary>
    public void Forget(string id)
    {
        foreach (var folder in new[] { Path.Combine(_root, Removing + id), Path.Combine(_root, Creating + id) })
        {
            if (Directory.Exists(folder))
            {
                Directory.Delete(folder, recursive: true);
            }
        }
    }

    /// <summary>
    /// Returns the containers whose creation or removal was interrupted. The record is `null` if it was not yet
    /// durable.
    /// </summary>
    public IReadOnlyList<(string Id, ContainerRecord? Record)> Interrupted() =>
        [
            .. Directory
                .EnumerateDirectories(_root)
                .Where(OwnNames.IsUnfinishedContainer)
                .Select(folder => (folder[(folder.LastIndexOf('-') + 1)..], ReadRecord(folder))),
        ];

    public IReadOnlyList<(ContainerRecord Record, ContainerState State)> Load()
    {
        List<(ContainerRecord, ContainerState)> found = [];
        foreach (var folder in Directory.EnumerateDirectories(_root).Where(OwnNames.IsHash))
        {
            var id = Path.GetFileName(folder);
            if ((ReadRecord(folder) ?? RestoreRecord(id)) is { } record && record.Id == id)
            {
                // The adoption finds out again whether the container runs.
                var state = DamagedFile.ReadOrKeep(Path.Combine(folder, StateName), RecordJson.Default.ContainerState, static _ => true);
                found.Add((record, state ?? new ContainerState()));
            }
        }

        return found;
    }

    private static void WriteRecord(string folder, ContainerRecord record) =>
        DurableFile.Write(
            Path.Combine(folder, ConfigName),
            JsonSerializer.SerializeToUtf8Bytes(record, RecordJson.Default.ContainerRecord)
        );

    private static ContainerRecord? ReadRecord(string folder, string name = ConfigName) =>
        DamagedFile.Read(Path.Combine(folder, name), RecordJson.Default.ContainerRecord, record =>
            record is { Name: not null, Config: not null, HostConfig: not null }
        );

    private ContainerRecord? RestoreRecord(string id)
    {
        var damaged = Path.Combine(Folder(id), ConfigName);
        if (ReadRecord(Bundle(id), SpareName) is not { } spare)
        {
            return null;
        }

        if (File.Exists(damaged))
        {
            DamagedFile.Keep(damaged);
        }

        Save(spare);
        return spare;
    }
}
