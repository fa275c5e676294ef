using System.Text.Json;
using Swarm.Linux;

namespace Swarm.Networking.Networks;

/// <summary>Keeps a durable file for each user network. The network exists as long as its file.</summary>
internal sealed class NetworkFiles
{
    private const string Suffix = ".json";
    private readonly string _folder,
        _spares;

    /// <param name="spares">Has a second copy of each record until the machine restarts, so that damage cuts no container off.</param>
    public NetworkFiles(string folder, string spares) =>
        (_folder, _spares) = (Directory.CreateDirectory(folder).FullName, Directory.CreateDirectory(spares).FullName);

    public void Save(NetworkRecord record)
    {
        var content = JsonSerializer.SerializeToUtf8Bytes(record, NetworkJson.Default.NetworkRecord);
        File.WriteAllBytes(SpareOf(PathOf(record.Id)), content);
        DurableFile.Write(PathOf(record.Id), content);
    }

    public void Delete(string id)
    {
        File.Delete(PathOf(id));
        File.Delete(SpareOf(PathOf(id)));
        DurableFile.SyncDirectory(_folder);
    }

    /// <summary>Leaves out the files that are damaged or have the record of another name, unless they have a spare.</summary>
    public IReadOnlyList<NetworkRecord> Load() =>
        [.. Directory.GetFiles(_folder, "*" + Suffix).Order(StringComparer.Ordinal).Select(Read).OfType<NetworkRecord>()];

    private NetworkRecord? Read(string path)
    {
        var record = DamagedFile.ReadOrKeep(path, NetworkJson.Default.NetworkRecord, IsOwn);
        var spare = DamagedFile.Read(SpareOf(path), NetworkJson.Default.NetworkRecord, IsOwn);
        try
        {
            if ((record, spare) is (null, not null) or (not null, null))
            {
                Save(record ?? spare!);
            }
        }
        catch (IOException e) when (LinuxError.IsNoSpace(e))
        {
            // The daemon must start on a full disk, which has its own condition.
        }

        return record ?? spare;

        bool IsOwn(NetworkRecord found) => PathOf(found.Id) == path;
    }

    private string SpareOf(string path) => Path.Combine(_spares, Path.GetFileName(path));

    private string PathOf(string id) => Path.Combine(_folder, id + Suffix);
}
