using System.Text.Json;
using System.Text.Json.Serialization;
using Swarm.Engine.Volumes.Transfer;
using Swarm.Images.Archives;
using Swarm.Lab.State;
using Swarm.Linux;

namespace Swarm.Lab.Snapshots;

/// <summary>A saved state of a whole lab.</summary>
public sealed record LabSnapshot(string Name, DateTimeOffset Created, IReadOnlyList<string> Nodes);

/// <summary>What a snapshot has beside the files of the nodes.</summary>
/// <param name="On">The nodes that were not switched off.</param>
/// <param name="Tasks">The number of running tasks of each service, or <c>null</c> if no cluster had a leader.</param>
internal sealed record SnapshotRecord(
    DateTimeOffset Created,
    LabRecord Lab,
    IReadOnlyList<string> On,
    IReadOnlyDictionary<string, int>? Tasks
);

/// <summary>Keeps the snapshots of a lab, each in a directory. One exists from when its record is written until that is deleted.</summary>
internal sealed class SnapshotStore(LabHost host, string lab)
{
    /// <summary>No node can have this name.</summary>
    private string Root => Path.Combine(host.LabData(lab), ".snapshots");

    /// <summary>Returns the names, sorted.</summary>
    public IReadOnlyList<string> Names() =>
        Directory.Exists(Root)
            ?
            [
                .. new DirectoryInfo(Root)
                    .EnumerateDirectories()
                    .Select(folder => folder.Name)
                    .Where(name => File.Exists(RecordFile(name)))
                    .Order(StringComparer.Ordinal),
            ]
            : [];

    /// <exception cref="LabException">There is no such snapshot, or its record is damaged.</exception>
    public SnapshotRecord Get(string name)
    {
        Require(name);
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes(RecordFile(name)), SnapshotJson.Default.SnapshotRecord)!;
        }
        catch (JsonException e)
        {
            throw new LabException($"cannot read {RecordFile(name)} ({e.Message}): remove it with 'swarm lab snapshot rm {name}'", e);
        }
    }

    /// <exception cref="LabException">There is no such snapshot.</exception>
    public void Require(string name)
    {
        if (Names() is var names && !names.Contains(name))
        {
            var hint = names.Count == 0 ? "create one with 'swarm lab snapshot create NAME'" : $"it has {string.Join(", ", names)}";
            throw new LabException($"lab {lab} has no snapshot '{name}': {hint}");
        }
    }

    /// <summary>Returns the copy of a node's directory.</summary>
    public TreeSnapshot FilesOf(string name, LabPaths node) => new(node.Home, Path.Combine(Root, name, Path.GetFileName(node.Home)));

    /// <summary>Completes a snapshot whose files are saved.</summary>
    public void Commit(string name, SnapshotRecord record)
    {
        using (var folder = DirectoryCalls.OpenRoot(Root))
        {
            DirectoryCalls.SyncFileSystem(folder);
        }

        DurableFile.Write(RecordFile(name), JsonSerializer.SerializeToUtf8Bytes(record, SnapshotJson.Default.SnapshotRecord));
    }

    /// <summary>Deletes a snapshot, and what interrupted commands have left of others.</summary>
    public void Delete(string name)
    {
        if (Names().Contains(name))
        {
            File.Delete(RecordFile(name));
            DurableFile.SyncDirectory(Path.Combine(Root, name));
        }

        foreach (var folder in Directory.CreateDirectory(Root).GetDirectories().ExceptBy(Names(), folder => folder.Name))
        {
            Tree.Delete(folder.FullName);
        }
    }

    private string RecordFile(string name) => Path.Combine(Root, name, "snapshot.json");
}

[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(SnapshotRecord))]
internal sealed partial class SnapshotJson : JsonSerializerContext;
