using System.Collections.Immutable;
using System.Text;
using MessagePack;
using Swarm.Linux;
using Swarm.Model;

namespace Swarm.Networking.Overlay;

/// <summary>
/// Keeps this node's network tables and its id in files, so that a restarted daemon can work before a manager sends new
/// tables. Tables are not synced: the exec root need not survive a power cut, and by default is in memory.
/// </summary>
internal sealed class TableFiles
{
    private readonly string _folder;
    private readonly string _node;

    /// <summary>Networks whose last table did not fit on the disk. Their files are outdated.</summary>
    private readonly HashSet<string> _outdated = new(StringComparer.Ordinal);

    public TableFiles(string folder)
    {
        (_folder, _node) = (Path.Combine(folder, "tables"), Path.Combine(folder, "node"));
        Directory.CreateDirectory(_folder);
    }

    /// <summary>
    /// Writes the tables that are not the same instance as before, and deletes the files of others. A full disk does
    /// not stop the node from following its networks: the next call writes the table again, and after a restart a
    /// manager sends it.
    /// </summary>
    public void Save(string nodeId, ImmutableDictionary<string, NetworkTable> before, ImmutableDictionary<string, NetworkTable> now)
    {
        if (now.IsEmpty)
        {
            File.Delete(_node);
        }
        else if (!File.Exists(_node) || File.ReadAllText(_node) != nodeId)
        {
            DurableFile.Write(_node, Encoding.ASCII.GetBytes(nodeId));
        }

        var changed = now.Where(pair => !ReferenceEquals(pair.Value, before.GetValueOrDefault(pair.Key)) || _outdated.Contains(pair.Key));
        foreach (var (id, table) in changed)
        {
            try
            {
                DurableFile.WriteUnsynced(Path.Combine(_folder, id), Codec.Serialize(table));
                _outdated.Remove(id);
            }
            catch (IOException full) when (LinuxError.IsNoSpace(full))
            {
                _outdated.Add(id);
            }
        }

        foreach (var id in before.Keys.Where(id => !now.ContainsKey(id)))
        {
            File.Delete(Path.Combine(_folder, id));
            _outdated.Remove(id);
        }
    }

    /// <summary>Deletes all files with their folder.</summary>
    public void Delete() => Directory.Delete(Path.GetDirectoryName(_folder)!, recursive: true);

    /// <summary>Loads all tables. Deletes files that cannot be read, such as those of other versions.</summary>
    public (string NodeId, ImmutableDictionary<string, NetworkTable> Tables) Load()
    {
        var tables = ImmutableDictionary.CreateBuilder<string, NetworkTable>();
        foreach (var path in Directory.GetFiles(_folder))
        {
            try
            {
                var table = Codec.Deserialize<NetworkTable>(File.ReadAllBytes(path));
                if (table.Network.Id == Path.GetFileName(path))
                {
                    tables[table.Network.Id] = table;
                    continue;
                }
            }
            catch (MessagePackSerializationException)
            {
                // Such as the temporary file of an interrupted write.
            }

            if (OwnNames.IsNetworkTable(path))
            {
                File.Delete(path);
            }
        }

        return (File.Exists(_node) ? File.ReadAllText(_node) : "", tables.ToImmutable());
    }
}
