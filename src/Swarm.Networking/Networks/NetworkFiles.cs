using System.Text.Json;
using Swarm.Linux;

namespace Swarm.Networking.Networks;

/// <summary>Keeps a durable file for each user network. The network exists as long as its file.</summary>
internal sealed class NetworkFiles
{
    private const string Suffix = ".json";
    private readonly string _folder;

    public NetworkFiles(string folder)
    {
        _folder = folder;
        Directory.CreateDirectory(folder);
    }

    public void Save(NetworkRecord record) =>
        DurableFile.Write(PathOf(record.Id), JsonSerializer.SerializeToUtf8Bytes(record, NetworkJson.Default.NetworkRecord));

    public void Delete(string id)
    {
        File.Delete(PathOf(id));
        DurableFile.SyncDirectory(_folder);
    }

    /// <summary>Leaves out the files that are damaged, or have the record of another name.</summary>
    public IReadOnlyList<NetworkRecord> Load() =>
        [
            .. Directory
                .GetFiles(_folder, "*" + Suffix)
                .Order(StringComparer.Ordinal)
                .Select(path => DamagedFile.ReadOrKeep(path, NetworkJson.Default.NetworkRecord, record => PathOf(record.Id) == path))
                .OfType<NetworkRecord>(),
        ];

    private string PathOf(string id) => Path.Combine(_folder, id + Suffix);
}
